using Consul.Fast.Consensus.Core;
using Consul.Fast.Consensus.Node;

namespace Consul.Fast.Consensus.Transport;

/// <summary>Holds the reply to a snapshot request, which is sent only after the rest of the state has been skipped.</summary>
internal sealed class SnapshotReply : IRaftReply
{
    private readonly TaskCompletionSource<(RaftResponse Response, string? Error)> _reply =
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    public Task<(RaftResponse Response, string? Error)> Task => _reply.Task;

    public void Reply(RaftResponse response, string? error = null) => _reply.TrySetResult((response, error));
}
