using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Envoy.Common;
using Consul.Fast.Daemon.Envoy.Peers;
using Consul.Fast.Daemon.Pki.Mesh;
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
    private readonly List<(long Port, string Host, JsonObject Filter)> _destinations = [];
    private readonly HashSet<string> _virtualIps = [];
    private readonly Dictionary<string, (ulong Index, DiscoveryTarget Target)> _dialed = [];

    /// <summary>Sends the connections to a service's virtual IPs through its filter.</summary>
    public void AddVirtualIps(CompiledDiscoveryChain chain, JsonObject filter)
    {
        IEnumerable<string> assigned = [.. chain.AutoVirtualIps ?? [], .. chain.ManualVirtualIps ?? []];
        IEnumerable<string>? tagged = proxy.Snapshot.Get(new VirtualIpsQuery(chain.ServiceName, chain.Datacenter));
        AddVirtualIps(chain.ServiceName, assigned.Union(tagged ?? []), filter);
    }

    /// <inheritdoc cref="AddVirtualIps(CompiledDiscoveryChain, JsonObject)"/>
    public void AddVirtualIps(PeerService service, JsonObject filter) =>
        AddVirtualIps(service.Label, proxy.Snapshot.Get(new PeerVirtualIpsQuery(service.Instances))!, filter);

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

    /// <summary>Sends connections to a port through a filter, unless their address belongs to a service in the mesh.</summary>
    /// <param name="host">An IP address, a TLS server name, or empty for all other connections to the port.</param>
    public void AddDestination(long port, string host, JsonObject filter) => _destinations.Add((port, host, filter));

    /// <summary>Adds the listener and its clusters, unless the listener would have no filter chain.</summary>
    public void AddTo(ProxyLayoutBuilder layout)
    {
        foreach (var service in _dialed.Where(pair => !_virtualIps.Contains(pair.Key)).GroupBy(static pair => Name(pair.Value.Target)))
            AddPassthrough(layout, service.First().Value.Target, service.Select(static pair => pair.Key));

        List<JsonObject> chains = [.. CreateMeshChains(port: null), .. CreateDestinationChains()];
        JsonObject? fallback = null;
        if (!proxy.Mesh.TransparentProxy.MeshDestinationsOnly)
        {
            layout.AddCluster(CreateCluster(OriginalDestination, connectTimeoutNs: 0));
            JsonObject unchanged = Listeners.FilterChain(Listeners.TcpProxy($"upstream.{OriginalDestination}", OriginalDestination));

            // On a port that any chain names, Envoy falls back only to the default chain.
            if (_destinations.Count > 0) fallback = unchanged;
            else chains.Add(unchanged);
        }

        if (chains.Count == 0) return;
        long port = proxy.Service.Proxy.TransparentProxy.OutboundListenerPort is > 0 and long configured ? configured : DefaultPort;
        JsonObject listener = Listeners.Create("outbound_listener", Addresses.Loopback, port, Listeners.Outbound, chains);
        listener["default_filter_chain"] = fallback;
        listener["listener_filters"] = new[] { Listeners.OriginalDestinationFilter(), CreateTlsInspector() }.ToJsonArray();
        layout.AddListener(listener.WithAccessLogs(proxy));
    }

    private void AddVirtualIps(string upstream, IEnumerable<string> virtualIps, JsonObject filter)
    {
        List<string> addresses = [];
        foreach (string address in virtualIps.Where(Addresses.IsIp))
        {
            if (_virtualIps.Add(address)) addresses.Add(address);
            else proxy.Warn($"ignoring the virtual IP {address} of upstream {upstream}, because another upstream has it too");
        }

        if (addresses.Count > 0) AddChain(addresses, filter);
    }

    /// <param name="port">Null for the ports that no chain names.</param>
    private IEnumerable<JsonObject> CreateMeshChains(long? port) =>
        _chains.OrderBy(static chain => chain.Addresses[0], StringComparer.Ordinal)
            .Select(chain => CreateChain(chain.Filter, port, chain.Addresses, serverName: null));

    private IEnumerable<JsonObject> CreateDestinationChains()
    {
        HashSet<string> meshAddresses = [.. _chains.SelectMany(static chain => chain.Addresses)];
        foreach ((long port, string host, JsonObject filter) in _destinations)
        {
            if (meshAddresses.Contains(host)) proxy.Warn($"ignoring the destination address {host}, which belongs to an upstream");
            else yield return CreateChain(filter, port, Addresses.IsIp(host) ? [host] : [], IsServerName(host) ? host : null);
        }

        // Envoy matches the port first and does not backtrack, so a destination would hide the upstreams on its port.
        foreach (JsonObject chain in _destinations.Select(static chain => chain.Port).Distinct().SelectMany(port => CreateMeshChains(port)))
            yield return chain;
    }

    /// <summary>
    /// Builds the filter that reads the server name, or null if no chain needs it. The filter waits for the client's first bytes, which
    /// stalls protocols in which the server speaks first, so it applies only to the ports of those chains.
    /// </summary>
    private JsonObject? CreateTlsInspector()
    {
        JsonObject[] ports =
        [
            .. from port in _destinations.Where(static chain => IsServerName(chain.Host)).Select(static chain => chain.Port).Distinct()
               select new JsonObject { ["destination_port_range"] = new JsonObject { ["start"] = port, ["end"] = port + 1 } },
        ];
        if (ports.Length == 0) return null;
        JsonObject filter = Listeners.Filter("listener.tls_inspector", "TlsInspector");
        JsonObject any = ports is [var only] ? only : new() { ["or_match"] = new JsonObject { ["rules"] = ports.ToJsonArray() } };
        filter["filter_disabled"] = new JsonObject { ["not_match"] = any };
        return filter;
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

    private static bool IsServerName(string host) => host.Length > 0 && !Addresses.IsIp(host);

    private static JsonObject CreateChain(JsonObject filter, long? port, string[] addresses, string? serverName)
    {
        JsonObject chain = Listeners.FilterChain(filter.DeepClone().AsObject());
        chain["filter_chain_match"] = new JsonObject
        {
            ["destination_port"] = port,
            ["prefix_ranges"] = addresses.Select(static address => Addresses.Range(address)).ToJsonArray(),
            ["server_names"] = serverName is null ? null : new JsonArray(serverName),
        };
        return chain;
    }

    private static JsonObject CreateCluster(string name, long connectTimeoutNs)
    {
        JsonObject cluster = Clusters.Create(name, "ORIGINAL_DST", connectTimeoutNs);
        cluster["lb_policy"] = "CLUSTER_PROVIDED";
        return cluster;
    }
}
