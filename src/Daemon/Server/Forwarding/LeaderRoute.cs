using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Pools;
using Consul.Fast.Net;
using Consul.Fast.Net.Timers;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Watches;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Forwarding;

/// <summary>
/// Decides whether an incoming RPC runs locally, is forwarded to the leader, or has to wait. The decision uses the current Raft and gossip
/// state, so callers repeat it for each attempt. Thread safe.
/// </summary>
/// <param name="findServer">Returns the local datacenter's server with the given Raft address (<c>ip:port</c>), or null.</param>
internal sealed class LeaderRoute(
    IServerContext server, LeaderGate gate, CommandProposer commands, Func<string, ServerTags?> findServer, ILogger logger)
{
    /// <summary>Rate limit for logging, because many RPCs may be waiting for the same reason.</summary>
    private readonly LogThrottle _untrackedLog = LogThrottle.OncePer(TimeSpan.FromSeconds(1), server.Time);

    private volatile Found? _found;

    public LeaderWrites Writes { get; } = new(server, gate, new WriteFences(server, commands));

    public TimerWheel Timers => server.Store.Watches.Timers;

    /// <summary>Raised when <see cref="Next"/> may return another step.</summary>
    public ChangeSignal Changes => gate.Changes;

    /// <summary>Whether the leader is known to run Consul, and therefore has none of this project's RPC methods.</summary>
    public bool IsLeaderConsul => findServer(server.Consensus.Status.LeaderAddress) is { IsConsulFast: false };

    /// <inheritdoc cref="Config.Runtime.ServerConfig.LimitQueryTime"/>
    public TimeSpan LimitQueryTime(TimeSpan requested) => server.Config.Server.LimitQueryTime(requested);

    /// <summary>Returns whether an RPC targets this server's datacenter.</summary>
    public bool IsOwn(string datacenter) => datacenter.Length == 0 || datacenter == server.Datacenter;

    /// <summary>Returns an error if forwarding a write to a datacenter's servers could drop a part of it.</summary>
    public string? CheckForwarding<TRequest>(TRequest request, RpcEncoder<TRequest> encode, string datacenter)
    {
        // The leader supports the cluster's level, whichever other servers are in the pool.
        int safeLevel = 0;
        if (IsOwn(datacenter)) (datacenter, safeLevel) = (server.Datacenter, server.Store.Current.Level);
        return server.FindOutdated(datacenter)?.Check(request, encode, datacenter, safeLevel);
    }

    /// <summary>Whether every leader of this cluster applies a write with an ID at most once.</summary>
    public bool RetainsWriteResults => server.Store.Current.Level >= WriteId.Level;

    /// <summary>Whether this server adds an ID to a write that has none.</summary>
    public bool AddsWriteIds => RetainsWriteResults && !server.Store.WriteResults.AreCrowded;

    /// <inheritdoc cref="IServerContext.FenceReason"/>
    public string? FenceReason => server.FenceReason;

    /// <summary>Returns whether a read can be served locally without waiting.</summary>
    /// <param name="allowStale">Whether any server that has caught up at least once since startup may serve the read.</param>
    public bool ServesReadNow(bool allowStale) => FenceReason is null && ((allowStale && gate.CanServeStale) || ServesWriteNow);

    /// <summary>
    /// Whether a write can be handled locally without waiting. It needs the lease too, because some writes, such as the renewal of a
    /// session or the signing of a certificate, succeed without a commit.
    /// </summary>
    public bool ServesWriteNow => gate.IsCurrent && !server.IsLeaving && server.Consensus.HasLease;

    /// <summary>
    /// Returns the next routing step for an RPC for which <see cref="ServesReadNow"/> or <see cref="ServesWriteNow"/> was false.
    /// Every RPC waits until a new leader has applied the entries of earlier terms, because a write is authorized against them too.
    /// </summary>
    /// <param name="isRead">Selects the error of that wait. A write gets the error that all agents retry.</param>
    public RouteStep Next(bool isRead)
    {
        if (server.IsLeaving) return RouteStep.Reject(RpcErrors.NoLeader);
        if (FenceReason is { } fenced) return RouteStep.Reject(fenced);
        if (gate.IsLeader) return gate.IsCurrent ? RouteStep.Here : RouteStep.Wait(isRead ? RpcErrors.NotReady : RpcErrors.NoLeader);
        RaftStatus status = server.Consensus.Status;
        if (status.LeaderAddress.Length == 0) return RouteStep.Wait(RpcErrors.NoLeader);
        if (findServer(status.LeaderAddress) is not { } leader)
        {
            if (_untrackedLog.ShouldLog()) ForwardingLog.LeaderNotTracked(logger, status.LeaderAddress);
            return RouteStep.Wait(RpcErrors.LeaderNotTracked);
        }

        // A server that has just lost leadership may still be listed as the leader. Forwarding to itself would loop.
        return leader.ShortName == server.NodeName ? RouteStep.Wait(RpcErrors.NoLeader) : RouteStep.To(GetAddress(leader));
    }

    /// <summary>
    /// Like <see cref="Next"/>, but a leader without a lease first confirms its leadership with a quorum. It may have been replaced while
    /// it was frozen, and would then serve old values and accept deleted tokens.
    /// </summary>
    public ValueTask<RouteStep> NextConfirmedAsync(bool isRead)
    {
        RouteStep step = Next(isRead);
        return step.IsHere && !server.Consensus.HasLease ? ConfirmAsync() : new(step);
    }

    /// <summary>
    /// Returns the routing step for a snapshot. A new leader only has to apply its log first, because a restore may be the remedy for a
    /// leader that cannot establish leadership.
    /// </summary>
    public async ValueTask<RouteStep> NextForSnapshotAsync()
    {
        RouteStep step = Next(isRead: false);
        if (step.Error is null || step.IsFinal || !gate.IsLeader) return step;
        return (await server.Consensus.BarrierAsync()).Error is { } error ? RouteStep.Reject(error) : RouteStep.Here;
    }

    /// <summary>Needs no timeout, because a leader that reaches no quorum steps down.</summary>
    private async ValueTask<RouteStep> ConfirmAsync() =>
        await server.Consensus.VerifyLeaderAsync() is null ? RouteStep.Here : RouteStep.Wait(RpcErrors.NoLeader);

    private RpcServerAddress GetAddress(ServerTags leader)
    {
        Found? found = _found;
        if (found is null || !ReferenceEquals(found.Tags, leader))
            _found = found = new Found(leader, leader.RpcAddress);
        return found.Address;
    }

    private sealed record Found(ServerTags Tags, RpcServerAddress Address);
}

/// <summary>The next routing step for an RPC: handle it locally, forward it to the leader, retry later, or fail.</summary>
/// <param name="Leader">The leader to forward the RPC to, or null.</param>
/// <param name="Error">Why the RPC can be neither handled nor forwarded, or null.</param>
/// <param name="IsFinal">Whether the error is not retryable.</param>
internal readonly record struct RouteStep(RpcServerAddress? Leader, string? Error, bool IsFinal)
{
    public static RouteStep Here => default;

    public bool IsHere => Leader is null && Error is null;

    public static RouteStep To(RpcServerAddress leader) => new(leader, null, false);

    public static RouteStep Wait(string error) => new(null, error, false);

    public static RouteStep Reject(string error) => new(null, error, true);
}
