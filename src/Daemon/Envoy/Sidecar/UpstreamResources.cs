using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Envoy.Common;
using Consul.Fast.Daemon.Envoy.EscapeHatches;
using Consul.Fast.Daemon.Envoy.Peers;
using Consul.Fast.Daemon.Envoy.Snapshot;
using Consul.Fast.Daemon.Pki.Mesh;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Envoy.Sidecar;

/// <summary>Generates the clusters, routes and listener of one upstream.</summary>
internal sealed class UpstreamResources(ProxyContext proxy, IssuedCert leaf, Upstream upstream)
{
    private const string ListenerJsonKey = "envoy_listener_json";
    private const int SocketModeMax = 0b111_111_111;

    private readonly ProxyLayoutBuilder _layout = new();
    private readonly UpstreamConfig _config = upstream.Config;

    /// <param name="outbound">The listener of a transparent proxy, or null.</param>
    /// <exception cref="ResourceException">The upstream is invalid. The outbound listener is unchanged.</exception>
    public ProxyLayoutBuilder Generate(OutboundListener? outbound)
    {
        JsonObject filter = upstream.Imported is not null ? AddPeerService(upstream.Imported)
            : upstream.Chain is null ? AddPreparedQuery() : AddChain(upstream.Chain);
        bool isCustom = _config.EnvoyListenerJson.Length > 0;
        if (isCustom && upstream.Chain?.IsDefault() == false)
        {
            proxy.Warn($"ignoring {ListenerJsonKey} of upstream {upstream.Id}, because config entries define its routing");
            isCustom = false;
        }

        if (isCustom) _layout.AddListener(EscapeHatch.Listener(ListenerJsonKey, _config.EnvoyListenerJson));
        else if (upstream.HasListener) _layout.AddListener(CreateListener(Listeners.FilterChain(filter)));

        if (upstream is { Imported: { } imported, HasListener: false } && !isCustom) outbound?.AddVirtualIps(imported, filter);
        if (upstream.Chain is { } chain)
        {
            if (!isCustom && !upstream.HasListener) outbound?.AddVirtualIps(chain, filter);
            outbound?.AddDialedInstances(chain);
        }

        return _layout;
    }

    /// <returns>The filter that forwards to the upstream.</returns>
    private JsonObject AddChain(CompiledDiscoveryChain chain)
    {
        new ChainClusters(_layout, proxy, leaf, chain, _config).AddAll();
        string prefix = chain.GetStatPrefix();
        if (!AppProtocols.IsHttp(chain.Protocol)) return Listeners.TcpProxy(prefix, chain.GetClusterName());

        // Even a single route arrives by RDS. Open connections would keep an inline one after a redirect has removed its cluster.
        JsonObject host = Routes.VirtualHost(upstream.Id, new ChainRoutes(chain, proxy.Version).CreateAll());
        _layout.AddRoutes(Routes.Configuration(proxy, upstream.Id, host));
        return ConnectionManagers.WithRds(proxy, prefix, chain.Protocol, upstream.Id).WithTracing(proxy);
    }

    /// <summary>The peer determines the protocol, because its gateway terminates HTTP and passes TCP through.</summary>
    /// <returns>The filter that forwards to the upstream.</returns>
    private JsonObject AddPeerService(PeerService service)
    {
        (string name, string protocol) = (service.ClusterName, service.Connect.Protocol);
        JsonObject cluster = _config.EnvoyClusterJson.Length > 0
            ? EscapeHatch.Cluster(ChainClusters.ClusterJsonKey, _config.EnvoyClusterJson)
            : PeerClusters.Create(proxy, name, protocol, _config.ConnectTimeoutMs * GoDuration.Millisecond, _config);
        PeerClusters.Add(_layout, proxy, leaf, service, upstream.Registration.MeshGateway.Mode, cluster);
        return CreateFilter($"upstream_peered.{service.Label}", protocol, name);
    }

    /// <returns>The filter that forwards to the upstream.</returns>
    private JsonObject AddPreparedQuery()
    {
        string domain = proxy.Roots.TrustDomain;
        var query = new PreparedInstancesQuery(upstream.Registration.DestinationName, upstream.Datacenter);
        string name = $"{query.Name}.{SpiffeService.DefaultNamespace}.{query.Datacenter}.query.{domain}";
        JsonObject cluster;
        if (_config.EnvoyClusterJson.Length > 0)
        {
            cluster = EscapeHatch.Cluster(ChainClusters.ClusterJsonKey, _config.EnvoyClusterJson);
        }
        else
        {
            cluster = Clusters.Eds(proxy, name, _config.ConnectTimeoutMs * GoDuration.Millisecond, _config.PassiveHealthCheck);
            cluster["circuit_breakers"] = Clusters.CircuitBreakers(_config.Limits);
            Clusters.SetProtocol(cluster, _config.Protocol);
        }

        IEnumerable<string>? identities = proxy.Snapshot.Get(new PreparedIdentitiesQuery(query, domain));
        cluster["transport_socket"] = TlsContexts.MeshUpstream(proxy, leaf, name, identities ?? []);
        _layout.AddCluster(cluster, assignment => new PreparedAssignmentQuery(assignment, query));
        return CreateFilter($"upstream.{upstream.Id}", _config.Protocol, name);
    }

    private JsonObject CreateFilter(string statPrefix, string protocol, string cluster)
    {
        if (!AppProtocols.IsHttp(protocol)) return Listeners.TcpProxy(statPrefix, cluster);
        JsonObject route = Routes.Route(new JsonObject { ["cluster"] = cluster });
        string host = statPrefix[(statPrefix.IndexOf('.', StringComparison.Ordinal) + 1)..];
        return ConnectionManagers.WithRoute(statPrefix, protocol, upstream.Id, host, route).WithTracing(proxy);
    }

    private JsonObject CreateListener(JsonObject chain)
    {
        ProxyUpstream bind = upstream.Registration;
        string address = bind.LocalBindAddress.Length > 0 ? bind.LocalBindAddress : Addresses.Loopback;
        JsonObject listener = bind.LocalBindPort != 0
            ? Listeners.Create(upstream.Id, address, bind.LocalBindPort, Listeners.Outbound, chain)
            : Listeners.Create(
                $"{upstream.Id}:{bind.LocalBindSocketPath}",
                Addresses.Pipe(bind.LocalBindSocketPath, ParseSocketMode(bind.LocalBindSocketMode)), Listeners.Outbound, chain);
        Listeners.SetBalancing(listener, _config.BalanceOutboundConnections);
        return listener.WithAccessLogs(proxy);
    }

    /// <summary>As in Go, the mode is octal if it starts with <c>0</c> or <c>0o</c>, and decimal otherwise.</summary>
    /// <exception cref="ResourceException">The mode is invalid. The default mode might admit more users.</exception>
    private static int ParseSocketMode(string text)
    {
        int radix = text.StartsWith('0') ? 8 : 10, mode = 0;
        foreach (char digit in text.StartsWith("0o", StringComparison.Ordinal) ? text[2..] : text)
        {
            mode = (mode * radix) + (digit - '0');
            if ((uint)(digit - '0') >= radix || mode > SocketModeMax)
                throw new ResourceException($"LocalBindSocketMode {GoText.Quote(text)} is not a file mode such as 0600");
        }

        return mode;
    }
}
