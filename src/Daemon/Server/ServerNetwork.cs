using Consul.Fast.Daemon.Datacenters;
using Consul.Fast.Daemon.Pools;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Server.Admission;
using Consul.Fast.Net.Transport;
using Consul.Fast.Net.Yamux;

namespace Consul.Fast.Daemon.Server;

/// <summary>How a server finds and connects to the other servers, in its own datacenter and in others.</summary>
internal sealed record ServerNetwork(
    TcpDialer Tcp, RpcDialer Dialer, RpcPool Pool, ServerProbe Probe, ServerLookup Servers, WanMap WanMap, DatacenterRoutes Datacenters)
{
    /// <summary>How long an idle connection to another server stays open, and how many idle streams it retains.</summary>
    private static readonly TimeSpan PoolIdleTime = TimeSpan.FromSeconds(120);
    private const int PoolIdleStreams = 64;

    /// <summary>
    /// RPCs to other servers have no timeout, and forwarded client RPCs wait on them. Keepalives must therefore detect a partitioned server
    /// before the clients time out.
    /// </summary>
    private static readonly YamuxSettings PoolYamux =
        new() { KeepAliveInterval = TimeSpan.FromSeconds(5), PingTimeout = TimeSpan.FromSeconds(5) };

    /// <summary>The servers of all datacenters that cannot receive every request.</summary>
    public OutdatedServers Outdated { get; } = new();

    public static ServerNetwork Create(ServerDependencies agent)
    {
        string datacenter = agent.Config.Node.Datacenter;
        TcpDialer tcp = ServerDialers.Create(agent.Config, agent.Tls, agent.Network);
        var dialer = new RpcDialer(tcp);
        var settings = new RpcPoolSettings
        {
            Datacenter = datacenter,
            IdleStreamsMax = PoolIdleStreams,
            IdleTime = PoolIdleTime,
            Yamux = PoolYamux,
            Replies = agent.Replies,
        };
        var pool = new RpcPool(dialer, settings, agent.Timers, agent.Loggers.CreateLogger("agent.server.rpc"));
        var wanMap = new WanMap(agent.Wan, datacenter);
        var datacenters = new DatacenterRoutes(datacenter, wanMap, PingAsync, agent.Time, agent.Metrics, agent.Loggers);
        return new ServerNetwork(tcp, dialer, pool, new ServerProbe(pool), new ServerLookup(datacenter), wanMap, datacenters);

        async ValueTask<string?> PingAsync(RpcServerAddress server, CancellationToken cancellation) =>
            (await pool.CallAsync(server, StatusMethods.Ping.Call, default(RpcNothing), cancellation)).Error;
    }
}
