using Consul.Fast.Daemon.Rpc.Messages;

namespace Consul.Fast.Daemon.Rpc;

/// <summary>The cluster's state as an archive. Thread safe.</summary>
public interface ISnapshots
{
    /// <summary>The archive, read to its end or disposed by the caller.</summary>
    ValueTask<RpcResult<Stream>> SaveAsync(DcSpecificRequest request);

    /// <returns>What was left out because this version does not know it, a sentence for each kind.</returns>
    ValueTask<RpcResult<IReadOnlyList<string>>> RestoreAsync(DcSpecificRequest request, Stream archive);
}
