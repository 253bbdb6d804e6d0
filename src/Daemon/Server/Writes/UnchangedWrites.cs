using Consul.Fast.Consensus;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Daemon.Server;

/// <summary>
/// Completes no-op writes without a log entry. <see cref="UnchangedCommands"/> explains why callers cannot observe the difference.
/// Thread safe.
/// </summary>
/// <remarks>
/// Writes take effect in the order in which they arrive, even if their callers have timed out. A write is therefore evaluated on
/// arrival, and only while no earlier write is pending. Once it is found to be a no-op, it never enters the log.
/// </remarks>
internal sealed class UnchangedWrites(IServerContext server, LeaderGate gate)
{
    /// <summary>The state after all writes that have arrived; null while one is pending or this server is not a ready leader.</summary>
    public ClusterState? State => gate.IsCurrent && !server.Consensus.HasPendingProposals ? server.Store.Current : null;

    /// <summary>Completes the command if it is a no-op, and proposes it otherwise.</summary>
    public ValueTask<ProposalResult> ProposeAsync(byte[] command)
    {
        ulong term = server.Consensus.Status.Term;
        return State is { } state && UnchangedCommands.TryGetResult(state, command, out object? result)
            ? ConfirmAsync(term, result)
            : server.Consensus.ProposeAsync(command);
    }

    /// <summary>
    /// Confirms leadership before returning a no-op result, which is valid only if no other leader could have committed a write before it
    /// was computed.
    /// </summary>
    private async ValueTask<ProposalResult> ConfirmAsync(ulong term, object? result)
    {
        string? error = await server.Consensus.VerifyLeaderAsync() ?? (server.Consensus.Status.Term == term ? null : RaftErrors.NotLeader);
        return new ProposalResult(0, error is null ? result : null, error);
    }
}
