using Consul.Fast.Daemon.Audit;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Net.Tasks;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Forwarding;

/// <summary>Wraps a server's local RPC handlers with forwarding. Thread safe. Must be disposed before the connection pool.</summary>
internal sealed class ServerRoutes : IAsyncDisposable
{
    private readonly CancellationTokenSource _stopping = new();
    private readonly RpcLimiter _limiter;
    private readonly LeaderRoute _route;
    private readonly RpcTimings _timings;
    private readonly ReadIndexLoop _rounds;
    private readonly Task _roundsTask;

    /// <param name="servers">Looks up the leader by address.</param>
    /// <param name="local">The local RPC handlers.</param>
    /// <param name="snapshots">Saves and restores snapshots locally.</param>
    /// <param name="pool">Connections to the other servers.</param>
    /// <param name="dialer">Opens connections for snapshot transfers.</param>
    public ServerRoutes(
        AgentConfig config,
        RpcContext rpc,
        ServerLookup servers,
        MethodTable local,
        ISnapshots snapshots,
        RpcPool pool,
        RpcDialer dialer,
        ILogger logger,
        AuditLog? audit = null)
    {
        (ServerContext server, LeaderGate gate, DatacenterCaller others) = (rpc.Server, rpc.Gate, rpc.Others);
        LeaderRoute route = _route = new LeaderRoute(server, gate, rpc.Commands, servers.ByAddress, logger);
        LeaderCaller leader = Leader = new LeaderCaller(route, pool, server.Config.Server.RpcHoldTimeout, server.Time, _stopping.Token);
        var archives = new SnapshotCaller(dialer, server.Datacenter);
        var remoteArchives = new DatacenterSnapshots(others.Routes, archives, others.IsLocalToken);
        _limiter = new RpcLimiter(new RateLimiter(config.Limits.RpcRate, config.Limits.RpcMaxBurst, server.Time), server.Metrics);
        _timings = new RpcTimings(server);
        RequestLimiter requests = Requests = new RequestLimiter(() => gate.IsLeader, server.Metrics, server.Time);
        requests.Reload(config.Limits.Requests);
        var readIndex = new ReadIndexCaller(server, route, pool, server.Raft.Node.NextApplyAsync, logger);
        _rounds = new ReadIndexLoop(readIndex, route, server.Config.Server.RpcHoldTimeout, server.Time);
        _roundsTask = BackgroundTask.SuperviseAsync("read index", _rounds.RunAsync, server.Time, logger, _stopping.Token);
        var follower = new FollowerQueries(_rounds, gate, server.Time);
        var relay = new EmptyServerRelay(server, servers, pool);
        Own = AuditedServices.Wrap(Services(_limiter), audit, server.Tokens);
        Others = AuditedServices.Wrap(Services(limiter: null), audit, server.Tokens);

        RpcServices Services(RpcLimiter? limiter) =>
            new(_timings.Wrap(new RoutedMethods(local, leader, others, server.Acl, limiter, requests, follower, relay)),
                new RoutedSnapshots(route, archives, snapshots, remoteArchives, limiter));
    }

    public LeaderCaller Leader { get; }

    public RequestLimiter Requests { get; }

    /// <summary>The services for this agent's own RPCs.</summary>
    public RpcServices Own { get; }

    /// <summary>The services for RPCs received over the network.</summary>
    public RpcServices Others { get; }

    /// <inheritdoc cref="LeaderRoute.ServesReadNow"/>
    public bool ServesReadNow(bool allowStale) => _route.ServesReadNow(allowStale);

    /// <summary>
    /// Waits until this server has applied every write that was acknowledged before the call. Returns without that guarantee if no leader
    /// confirms it.
    /// </summary>
    public async Task CatchUpAsync(CancellationToken cancellation)
    {
        if (ServesReadNow(allowStale: false) || _rounds.MustForward) return;
        _rounds.AddQuery();
        try
        {
            await _rounds.ConfirmAsync(cancellation);
        }
        finally
        {
            _rounds.RemoveQuery();
        }
    }

    /// <summary>Applies the reloadable settings.</summary>
    public void Reload(AgentConfig config)
    {
        _limiter.Reload(config.Limits.RpcRate, config.Limits.RpcMaxBurst);
        _timings.Reload(config.Telemetry);
        Requests.Reload(config.Limits.Requests);
    }

    /// <summary>Fails the RPCs that wait for a leader, now and later.</summary>
    public async Task StopHoldingAsync()
    {
        if (!_stopping.IsCancellationRequested) await _stopping.CancelAsync();
        _route.Changes.Raise();
    }

    /// <summary>Fails the RPCs that are waiting for a leader, and the blocking queries that this server serves as a follower.</summary>
    public async ValueTask DisposeAsync()
    {
        await StopHoldingAsync();
        await _roundsTask;
        _rounds.Stop();
        _stopping.Dispose();
    }
}
