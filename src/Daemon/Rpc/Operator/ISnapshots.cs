using Consul.Fast.Daemon.Rpc.Messages;

namespace Consul.Fast.Daemon.Rpc;

/// <summary>Saves and restores snapshots of the cluster state. Thread safe.</summary>
public interface ISnapshots
{
    /// <summary>Takes a snapshot. The caller must read the stream to its end or dispose it.</summary>
    ValueTask<RpcResult<Stream>> SaveAsync(DcSpecificRequest request);

    /// <returns>One message for each record type that was skipped because this version does not support it.</returns>
    ValueTask<RpcResult<IReadOnlyList<string>>> RestoreAsync(DcSpecificRequest request, Stream archive);
}
