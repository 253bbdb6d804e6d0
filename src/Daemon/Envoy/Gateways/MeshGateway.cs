using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Envoy.Common;
using Consul.Fast.Daemon.Envoy.Peers;
using Consul.Fast.Daemon.Envoy.Snapshot;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Envoy.Gateways;

/// <summary>A mesh gateway forwards TLS connections by SNI to local services, to other datacenters and to cluster peers.</summary>
internal sealed class MeshGateway(ProxyContext proxy)
{
    private readonly ProxyLayoutBuilder _layout = new();
    private readonly List<SniRoute> _routes = [];

    public static ProxyLayout? Generate(ProxyContext proxy)
    {
        IMeshSnapshot snapshot = proxy.Snapshot;
        bool exposesServers = proxy.Service.Meta is { } meta && meta.TryGetValue("consul-wan-federation", out string flag) && flag == "1";
        IReadOnlyList<ServiceName>? services = snapshot.Get(new ServiceNamesQuery());
        IReadOnlyList<IConfigEntry>? resolvers = snapshot.Get(new ConfigEntriesQuery(ConfigEntryKinds.ServiceResolver));
        IReadOnlyList<string>? datacenters = snapshot.Get(new DatacentersQuery());
        IReadOnlyList<CheckServiceNode>? servers = exposesServers ? snapshot.Get(ServerTarget.QueryServers(snapshot)) : [];
        IEnumerable<string>? federated =
            exposesServers ? snapshot.Get(new FederatedGatewaysQuery())?.DatacenterNodes?.Select(static state => state.Key) : null;
        if (services is null || resolvers is null || datacenters is null || servers is null) return null;

        var gateway = new MeshGateway(proxy);
        ILookup<string, ServiceResolverConfigEntry> byName =
            resolvers.OfType<ServiceResolverConfigEntry>().ToLookup(static entry => entry.Name);
        foreach (ServiceName service in services) gateway.AddService(service.Name, byName[service.Name].FirstOrDefault() ?? new());
        foreach (string datacenter in datacenters.Union(federated ?? []).Except([proxy.Datacenter]).Order(StringComparer.Ordinal))
            gateway.AddDatacenter(datacenter, exposesServers);
        if (exposesServers) gateway.AddServers(servers);
        var peerings = new GatewayPeerings(gateway._layout, proxy);
        peerings.AddBackends();

        // A listener that lacks a filter chain would replace the complete one, and close that chain's connections.
        gateway._layout.IsPartial |= peerings.IsLoading;
        foreach ((string name, ServiceAddress address) in peerings.IsLoading ? [] : GatewayListeners.FindAddresses(proxy))
            gateway.AddListener(name, address, peerings.CreateFilterChains(name));
        return gateway._layout.Build();
    }

    private void AddService(string service, ServiceResolverConfigEntry resolver)
    {
        var instances = new InstancesQuery(service, proxy.Datacenter, Connect: true);
        TargetSummary? summary = proxy.Snapshot.Get(new ServiceTarget(instances));
        _layout.IsPartial |= summary is null && proxy.Snapshot.IsLoading(instances);
        if (summary is not { IsEmpty: false }) return;
        // Hash policies need the requests, which a mesh gateway cannot read.
        LoadBalancer? balancer = resolver.LoadBalancer is { Policy: "ring_hash" or "maglev" } ? null : resolver.LoadBalancer;
        foreach ((string name, _, ServiceTarget target) in GatewayClusters.ForService(proxy, service, resolver, connect: true))
        {
            GatewayClusters.Add(
                _layout, proxy, name, target, resolver.ConnectTimeoutNs, cluster => Clusters.SetLoadBalancer(cluster, balancer));
        }
    }

    private void AddDatacenter(string datacenter, bool exposesServers)
    {
        var target = new DatacenterTarget(datacenter, UsesFederationStates: exposesServers);
        if (proxy.Snapshot.Get(target) is not { IsEmpty: false }) return;
        Add($"{datacenter}.internal.{proxy.Roots.TrustDomain}");
        if (exposesServers) Add(NameServers(datacenter));

        void Add(string cluster)
        {
            GatewayClusters.Add(_layout, proxy, cluster, target);
            _routes.Add(new($"*.{cluster}", cluster, "mesh_gateway_remote", datacenter));
        }
    }

    private void AddServers(IEnumerable<CheckServiceNode> servers)
    {
        string all = NameServers(proxy.Datacenter);
        GatewayClusters.Add(_layout, proxy, all, new ServerTarget());
        foreach (string node in servers.Select(static server => server.Node.Name).Distinct())
        {
            string cluster = $"{node}.{all}";
            GatewayClusters.Add(_layout, proxy, cluster, new ServerTarget(node));
            _routes.Add(new(cluster, cluster, "mesh_gateway_local_server", proxy.Datacenter));
        }
    }

    private void AddListener(string name, ServiceAddress address, IEnumerable<JsonObject> peeringChains)
    {
        IEnumerable<JsonObject> chains = _routes.Select(route => Listeners
            .FilterChain(Listeners.TcpProxy($"{route.Stats}.{name}.{route.Datacenter}", route.Cluster)).ForServerNames(route.ServerName));
        // Every other connection goes to the cluster that its SNI names.
        JsonObject local = Listeners.FilterChain(
            Listeners.Filter("network.sni_cluster", "SniCluster"), Listeners.TcpProxy($"mesh_gateway_local.{name}", cluster: ""));
        JsonObject listener = Listeners.Create(name, address.Address, address.Port, direction: null, [.. peeringChains, .. chains, local]);
        _layout.AddListener(listener.WithTlsInspector().WithAccessLogs(proxy));
    }

    private string NameServers(string datacenter) => $"server.{datacenter}.{proxy.Snapshot.Agent.Domain.TrimEnd('.')}";

    /// <param name="Stats">The start of the stat prefix.</param>
    private sealed record SniRoute(string ServerName, string Cluster, string Stats, string Datacenter);
}
