using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Rpc;

namespace Consul.Fast.Daemon.Server;

/// <summary>Decides whether this server may serve a call now, and gives the leader's data for its answers. Thread safe.</summary>
internal sealed class LeaderGate(IServerContext server)
{
    private volatile bool _wasComplete;

    public bool IsLeader => server.Consensus.Status.Role == RaftRole.Leader;

    /// <summary>
    /// Whether this server leads and has applied everything from before it led. Sooner a read could go back behind what was
    /// acknowledged, after a restart even to nothing.
    /// </summary>
    public bool IsCurrent
    {
        get
        {
            if (!IsLeader || !server.ConsistentReadReady) return false;
            if (!_wasComplete) _wasComplete = true;
            return true;
        }
    }

    /// <summary>
    /// Whether a stale read may be served: any server may that was up to date once since it started. Before, it could show a state
    /// older than the one it showed in its last life, or none at all.
    /// </summary>
    public bool CanServeStale
    {
        get
        {
            if (!_wasComplete && !IsCurrent) _wasComplete = server.Consensus.Status.CompleteAt is not null;
            return _wasComplete;
        }
    }

    /// <summary>Confirms leadership with a quorum and waits until this leader has taken over.</summary>
    /// <returns>Null when a read now is linearizable, otherwise the error text.</returns>
    public async ValueTask<string?> ConfirmAsync(CancellationToken cancellation = default) =>
        await server.Consensus.VerifyLeaderAsync(cancellation) ?? await AwaitReadyAsync(cancellation);

    /// <summary>The second half of <see cref="ConfirmAsync"/>.</summary>
    public ValueTask<string?> AwaitReadyAsync(CancellationToken cancellation) =>
        server.ConsistentReadReady ? default : AwaitCurrentAsync(cancellation);

    /// <summary>
    /// Waits while this leader takes over or its state is being replaced; a server that does not lead has nothing to settle.
    /// </summary>
    /// <returns>Null when the state may be read, otherwise the error text.</returns>
    public ValueTask<string?> AwaitSettledAsync(CancellationToken cancellation) =>
        IsLeader ? AwaitReadyAsync(cancellation) : default;

    /// <summary>Waits until a stale read may be served; a server that has just started would tell of a state long gone.</summary>
    /// <returns>Null when the state may be read, otherwise the error text.</returns>
    public async ValueTask<string?> AwaitStaleAsync(CancellationToken cancellation)
    {
        if (server.FenceReason is { } fenced) return fenced;
        var held = new HoldTimer(server.Options.RpcHoldTimeout, server.Time);
        while (!CanServeStale)
        {
            if (server.IsLeaving || cancellation.IsCancellationRequested || held.IsOver) return RpcErrors.NoLeader;
            await held.PauseAsync(cancellation);
        }

        return null;
    }

    /// <summary>Metadata of an answer with this index. Its last contact is the age of the state, not of the last heartbeat.</summary>
    public QueryMeta Meta(ulong index)
    {
        RaftStatus status = server.Consensus.Status;
        index = Math.Max(index, 1);
        bool isCurrent = status.Role == RaftRole.Leader && server.ConsistentReadReady;
        TimeSpan age = !isCurrent && status.CompleteAt is { } complete ? server.Time.GetElapsedTime(complete) : TimeSpan.Zero;
        return new QueryMeta(index, age > TimeSpan.Zero ? age : TimeSpan.Zero, status.LeaderAddress.Length > 0);
    }

    private async ValueTask<string?> AwaitCurrentAsync(CancellationToken cancellation)
    {
        var held = new HoldTimer(server.Options.RpcHoldTimeout, server.Time);
        while (!IsCurrent)
        {
            if (server.IsLeaving || cancellation.IsCancellationRequested || held.IsOver) return RpcErrors.NotReady;
            await held.PauseAsync(cancellation);
        }

        return null;
    }
}
