using System.Net;
using Consul.Fast.Daemon.Datacenters;

namespace Consul.Fast.Daemon.Tests.Datacenters;

/// <summary>Routes configured by the test. Servers are tried in the order in which they were added.</summary>
internal sealed class FakeRoutes : IDatacenterRoutes
{
    private readonly Dictionary<string, List<RpcServerAddress>> _servers = [];

    /// <summary>Servers that failed, in order.</summary>
    public List<string> Failed { get; } = [];

    public List<string> Unable { get; } = [];

    /// <summary>Datacenters in which no server is reachable.</summary>
    public HashSet<string> Offline { get; } = [];

    public void Add(string datacenter, string node, IPEndPoint address)
    {
        if (!_servers.TryGetValue(datacenter, out List<RpcServerAddress>? servers)) _servers.Add(datacenter, servers = []);
        servers.Add(new RpcServerAddress(datacenter, node, address, 2));
    }

    public RouteChoice Next(string datacenter)
    {
        if (!_servers.TryGetValue(datacenter, out List<RpcServerAddress>? servers)) return new(null, 0, RpcErrors.NoPathToDatacenter);
        return Offline.Contains(datacenter)
            ? new(null, servers.Count, RpcErrors.DatacenterUnreachable)
            : new(servers[0], servers.Count, null);
    }

    /// <summary>Lists none, so that no RPC moves when a test runs slowly.</summary>
    public IReadOnlyList<RpcServerAddress> ListServers(string datacenter) => [];

    public void NotifyFailed(RpcServerAddress server)
    {
        Failed.Add(server.Node);
        Rotate(server);
    }

    public void NotifyUnable(RpcServerAddress server)
    {
        Unable.Add(server.Node);
        Rotate(server);
    }

    public ValueTask<IReadOnlyList<string>> ByDistanceAsync() => new(["dc1", .. _servers.Keys]);

    private void Rotate(RpcServerAddress server)
    {
        List<RpcServerAddress> servers = _servers[server.Datacenter];
        if (servers[0] != server) return;
        servers.RemoveAt(0);
        servers.Add(server);
    }
}
