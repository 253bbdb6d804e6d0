using System.Globalization;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Audit;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Grpc;
using Consul.Fast.Daemon.Pools;
using Consul.Fast.Daemon.Role;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Overload;
using Consul.Fast.Daemon.Telemetry;
using Consul.Fast.Daemon.Telemetry.Load;
using Consul.Fast.Daemon.Telemetry.Metrics;
using Consul.Fast.Net.Timers;
using Consul.Fast.Net.Transport;
using Consul.Fast.Net.Yamux;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Client;

/// <summary>The client-only parts of an agent: its server connections and the RPC services that use them.</summary>
internal sealed class ClientNode : IAgentRole
{
    /// <summary>Detects a partitioned server within seconds, while one server can still handle the pings of thousands of clients.</summary>
    private static readonly YamuxSettings PoolYamux =
        new() { KeepAliveInterval = TimeSpan.FromSeconds(10), PingTimeout = TimeSpan.FromSeconds(5) };

    private readonly RpcPool _pool;
    private readonly RpcLimiter _limiter;
    private readonly ServerCaller _caller;
    private readonly ServerProber _prober;
    private readonly OutdatedServers _outdated = new();
    private readonly WriteIdSupport _writeIds;
    private readonly AgentConfig _config;
    private readonly MetricsRegistry _metrics;

    /// <param name="masterToken">The agent master token, empty for none.</param>
    /// <param name="clusterSize">Returns the number of members in the LAN pool.</param>
    public ClientNode(
        AgentConfig config, Func<string> masterToken, Func<int> clusterSize, TcpDialer tcp, TimerWheel timers, TimeProvider time,
        MetricsRegistry metrics, ILoggerFactory loggers, AuditLog? audit, ReplyBudget replies)
    {
        _config = config;
        _metrics = metrics;
        Servers = new ServerList(config.Node.Name, time);
        Dialer = tcp;
        var dialer = new RpcDialer(tcp);
        var settings = new RpcPoolSettings { Datacenter = config.Node.Datacenter, Yamux = PoolYamux, Replies = replies };
        _pool = new RpcPool(dialer, settings, timers, loggers.CreateLogger("agent.client.rpc"));
        _limiter = new RpcLimiter(new RateLimiter(config.Limits.RpcRate, config.Limits.RpcMaxBurst, time), metrics);
        _writeIds = new WriteIdSupport(_outdated, config.Node.Datacenter, time);
        ILogger logger = loggers.CreateLogger("agent.client");
        Finder = new ServerFinder(Servers, config.Node.Datacenter, logger);
        _caller = new ServerCaller(_pool, Servers, _limiter, config.Server.RpcHoldTimeout, timers, time, () => HasOutdatedServers)
        {
            Timeout = config.Limits.RpcClientTimeout,
            WriteIds = _writeIds,
        };
        _prober = new ServerProber(Servers, server => ServerLag.ProbeAsync(_pool, server), clusterSize, time, metrics, logger);
        var methods = new RemoteMethods(_caller, _outdated, config.Node.Datacenter, time);
        var services = new RpcServices(
            new GrpcLeaderTransfer(methods, Servers, tcp, time),
            new RemoteSnapshots(new SnapshotCaller(dialer, config.Node.Datacenter), Servers, _limiter));
        if (config.Acl.Enabled)
        {
            var source = new ServerTokenSource(() => services, config.Node.Datacenter, config.Node.Datacenter);
            var remote = new RemoteTokenResolver(config, source, masterToken, time, metrics, loggers.CreateLogger("agent.client.acl"));
            Tokens = new TimedTokenResolver(remote, metrics);
        }

        Services = AuditedServices.Wrap(services, audit, Tokens);
        Overload = OverloadGuard.Create(config, Tokens, time, metrics, loggers);
        Grpc = new GrpcHost(config, timers, metrics, loggers.CreateLogger("agent.grpc"));
    }

    /// <summary>The servers of the local datacenter; empty until they are discovered.</summary>
    public ServerList Servers { get; }

    public ServerFinder Finder { get; }

    public TcpDialer Dialer { get; }

    public RpcServices Services { get; }

    public ITokenResolver Tokens { get; } = OpenAccess.Instance;

    public OverloadGuard Overload { get; }

    public GrpcHost Grpc { get; }

    /// <summary>Whether gossip shows a live local server that runs Consul, or a release that is too old for any recent extension.</summary>
    public bool HasOutdatedServers => !_outdated.AllAccept(OutdatedServers.HighestSentLevel, _config.Node.Datacenter);

    public ulong VersionToRead(bool allowStale) => 0;

    public IEnumerable<StatGroup> GetStats()
    {
        yield return new StatGroup("consul",
        [
            new("acl", _config.Acl.Enabled ? "enabled" : "disabled"),
            new("known_servers", Servers.Count.ToString(CultureInfo.InvariantCulture)),
            new("server", "false"),
        ]);
        if (LoadReader.ReadRejections(_metrics) is not [_, ..] rejections) yield break;
        yield return new StatGroup(
            "recent_rejections",
            [.. rejections.Select(static each => KeyValuePair.Create(each.Limit, each.Count.ToString(CultureInfo.InvariantCulture)))]);
    }

    public void Subscribe(GossipPools pools)
    {
        pools.LanEvents.MemberChanged += _outdated.OnMemberEvent;
        pools.LanEvents.MemberChanged += _writeIds.OnMemberEvent;
        pools.LanEvents.MemberChanged += Finder.OnMemberEvent;
    }

    public Task<(int RpcPort, string RestoreChecksum)> ListenAsync(CancellationToken cancellation) => Task.FromResult((0, ""));

    public void Reload(AgentConfig config)
    {
        _limiter.Reload(config.Limits.RpcRate, config.Limits.RpcMaxBurst);
        _caller.Timeout = config.Limits.RpcClientTimeout;
    }

    /// <summary>Starts probing the servers.</summary>
    public Task StartAsync(Task firstJoin)
    {
        _prober.Start();
        return Task.CompletedTask;
    }

    public Task LeaveAsync(GossipPools pools) => pools.LeaveAsync();

    public async ValueTask DisposeAsync()
    {
        await _prober.DisposeAsync();
        await _pool.DisposeAsync();
    }
}
