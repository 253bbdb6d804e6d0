using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Envoy.Common;
using Consul.Fast.Daemon.Mesh;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.ConfigEntries;

namespace Consul.Fast.Daemon.Envoy.Sidecar;

/// <summary>
/// Builds the listener that receives the redirected connections of a transparent proxy, and selects an upstream by their original
/// destination. Each address belongs to one filter chain, because Envoy rejects a listener with overlapping matches.
/// </summary>
internal sealed class OutboundListener(ProxyContext proxy, IssuedCert leaf)
{
    public const int DefaultPort = 15001;

    private const string OriginalDestination = "original-destination";

    private readonly List<(string[] Addresses, JsonObject Filter)> _chains = [];
    private readonly HashSet<string> _virtualIps = [];
    private readonly Dictionary<string, (ulong Index, DiscoveryTarget Target)> _dialed = [];

    /// <summary>Sends the connections to a service's virtual IPs through its filter.</summary>
    public void AddVirtualIps(CompiledDiscoveryChain chain, JsonObject filter)
    {
        IEnumerable<string> assigned = [.. chain.AutoVirtualIps ?? [], .. chain.ManualVirtualIps ?? []];
        IEnumerable<string>? tagged = proxy.Snapshot.Get(new VirtualIpsQuery(chain.ServiceName, chain.Datacenter));
        List<string> addresses = [];
        foreach (string address in assigned.Union(tagged ?? []).Where(Addresses.IsIp))
        {
            if (_virtualIps.Add(address)) addresses.Add(address);
            else proxy.Warn($"ignoring the virtual IP {address} of upstream {chain.ServiceName}, because another upstream has it too");
        }

        if (addresses.Count > 0) AddChain(addresses, filter);
    }

    /// <summary>Wraps the connections to instances that are dialed directly in mutual TLS, without load balancing.</summary>
    public void AddDialedInstances(CompiledDiscoveryChain chain)
    {
        // A redirect or a subset may exclude instances of the service itself from the chain's targets.
        var own = new DiscoveryTarget { Service = chain.ServiceName, Namespace = chain.Namespace, Datacenter = chain.Datacenter };
        foreach (DiscoveryTarget target in chain.Targets.Select(static pair => pair.Value).Append(own))
        {
            if (target.Peer.Length > 0) continue;
            IEnumerable<DialedInstance>? instances = proxy.Snapshot.Get(new DialedInstancesQuery(ChainEndpoints.QueryInstances(target)));
            foreach ((string address, ulong index) in (instances ?? []).Where(static instance => Addresses.IsIp(instance.Address)))
            {
                // An address may be reused before its previous instance is deregistered, so the newest registration wins.
                if (!_dialed.TryGetValue(address, out (ulong Index, DiscoveryTarget) known) || index > known.Index)
                    _dialed[address] = (index, target);
            }
        }
    }

    /// <summary>Adds the listener and its clusters, unless the listener would have no filter chain.</summary>
    public void AddTo(ProxyLayoutBuilder layout)
    {
        foreach (var service in _dialed.Where(pair => !_virtualIps.Contains(pair.Key)).GroupBy(static pair => Name(pair.Value.Target)))
            AddPassthrough(layout, service.First().Value.Target, service.Select(static pair => pair.Key));

        List<JsonObject> chains = [.. _chains.OrderBy(static chain => chain.Addresses[0], StringComparer.Ordinal).Select(CreateChain)];
        if (!proxy.Mesh.TransparentProxy.MeshDestinationsOnly)
        {
            layout.AddCluster(CreateCluster(OriginalDestination, connectTimeoutNs: 0));
            chains.Add(Listeners.FilterChain(Listeners.TcpProxy($"upstream.{OriginalDestination}", OriginalDestination)));
        }

        if (chains.Count == 0) return;
        long port = proxy.Service.Proxy.TransparentProxy.OutboundListenerPort is > 0 and long configured ? configured : DefaultPort;
        JsonObject listener = Listeners.Create("outbound_listener", Addresses.Loopback, port, Listeners.Outbound, chains);
        listener["listener_filters"] = new JsonArray(Listeners.OriginalDestinationFilter());
        layout.AddListener(listener.WithAccessLogs(proxy));
    }

    private void AddPassthrough(ProxyLayoutBuilder layout, DiscoveryTarget target, IEnumerable<string> addresses)
    {
        string sni = $"{Name(target)}.internal.{proxy.Roots.TrustDomain}", name = $"passthrough~{sni}";
        var identity = new SpiffeService(proxy.Roots.TrustDomain, target.Namespace, target.Datacenter, target.Service);
        JsonObject cluster = CreateCluster(name, target.ConnectTimeoutNs);
        cluster["transport_socket"] = TlsContexts.MeshUpstream(proxy, leaf, sni, [identity.ToString()]);
        layout.AddCluster(cluster);
        AddChain(addresses, Listeners.TcpProxy($"upstream.{Name(target)}", name));
    }

    private void AddChain(IEnumerable<string> addresses, JsonObject filter) =>
        _chains.Add(([.. addresses.Order(StringComparer.Ordinal)], filter));

    private static string Name(DiscoveryTarget target) => $"{target.Service}.{target.Namespace}.{target.Datacenter}";

    private static JsonObject CreateChain((string[] Addresses, JsonObject Filter) definition)
    {
        JsonObject chain = Listeners.FilterChain(definition.Filter);
        JsonArray ranges = definition.Addresses.Select(static address => Addresses.Range(address)).ToJsonArray();
        chain["filter_chain_match"] = new JsonObject { ["prefix_ranges"] = ranges };
        return chain;
    }

    private static JsonObject CreateCluster(string name, long connectTimeoutNs)
    {
        JsonObject cluster = Clusters.Create(name, "ORIGINAL_DST", connectTimeoutNs);
        cluster["lb_policy"] = "CLUSTER_PROVIDED";
        return cluster;
    }
}
