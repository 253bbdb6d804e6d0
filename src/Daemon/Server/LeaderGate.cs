using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Daemon.Server;

/// <summary>Decides whether this server may currently serve an RPC, and supplies the leader metadata for replies. Thread safe.</summary>
internal sealed class LeaderGate(IServerContext server)
{
    /// <summary>The error of a read that finds a released state. Every agent retries this error on another server.</summary>
    public const string StateReleased = RpcErrors.NoLeader;

    private volatile bool _wasComplete;

    /// <summary>
    /// Wakes the RPCs that wait for a leader. Must be raised after every change to the leader, to this server's readiness or fence, and to
    /// the servers in the gossip pool.
    /// </summary>
    public ChangeSignal Changes { get; } = new(server.Store.Watches.Timers);

    public bool IsLeader => server.Consensus.Status.Role == RaftRole.Leader;

    /// <summary>
    /// Whether this server is the leader and has applied all entries from before its term. Until then, a read could miss acknowledged
    /// writes, or even see an empty state after a restart. False again while this server hands over before it stops.
    /// </summary>
    public bool IsCurrent
    {
        get
        {
            if (!IsLeader || !server.ConsistentReadReady) return false;
            if (!_wasComplete) _wasComplete = true;
            return !server.IsHandingOver;
        }
    }

    /// <summary>
    /// Whether this server may serve stale reads, which it may once it has caught up at least once since startup. Until then, it could
    /// return an empty state, or one older than it returned before the restart. False again while the state is released.
    /// </summary>
    public bool CanServeStale
    {
        get
        {
            if (!_wasComplete && !IsCurrent && server.Consensus.Status.CompleteAt is not null) _wasComplete = true;
            return _wasComplete && !server.Store.Current.IsReleased;
        }
    }

    /// <summary>Confirms leadership with a quorum, and waits until this server has established leadership.</summary>
    /// <returns>Null if a read is now linearizable; otherwise the error.</returns>
    public async ValueTask<string?> ConfirmAsync(CancellationToken cancellation = default) =>
        await server.Consensus.VerifyLeaderAsync(cancellation) ?? await AwaitReadyAsync(cancellation);

    /// <summary>Waits until this server has established leadership. This is the second step of <see cref="ConfirmAsync"/>.</summary>
    public ValueTask<string?> AwaitReadyAsync(CancellationToken cancellation) =>
        server.ConsistentReadReady ? default : AwaitCurrentAsync(cancellation);

    /// <summary>
    /// Waits while this server is establishing leadership or restoring a snapshot. Returns immediately if it is not the leader.
    /// </summary>
    /// <returns>Null if the state may be read; otherwise the error.</returns>
    public ValueTask<string?> AwaitSettledAsync(CancellationToken cancellation) =>
        IsLeader ? AwaitReadyAsync(cancellation) : default;

    /// <summary>Waits until a stale read may be served. A server that has just started would return badly outdated state.</summary>
    /// <returns>Null if the state may be read; otherwise the error.</returns>
    public async ValueTask<string?> AwaitStaleAsync(CancellationToken cancellation)
    {
        if (server.FenceReason is { } fenced) return fenced;
        var held = new HoldTimer(server.Config.Server.RpcHoldTimeout, server.Time);
        for (ulong seen = Changes.Version; !CanServeStale; seen = Changes.Version)
        {
            if (server.Store.Current.IsReleased) return StateReleased;
            if (server.IsLeaving || cancellation.IsCancellationRequested || held.IsOver) return RpcErrors.NoLeader;
            await Changes.WaitAsync(seen, held.Left, cancellation);
        }

        return null;
    }

    /// <summary>
    /// Builds the query metadata for a result with this index. The last contact is the age of the state, not of the last heartbeat.
    /// </summary>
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
        var held = new HoldTimer(server.Config.Server.RpcHoldTimeout, server.Time);
        for (ulong seen = Changes.Version; !IsCurrent; seen = Changes.Version)
        {
            if (server.IsLeaving || cancellation.IsCancellationRequested || held.IsOver) return RpcErrors.NotReady;
            await Changes.WaitAsync(seen, held.Left, cancellation);
        }

        return null;
    }
}
