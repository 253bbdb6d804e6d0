using System.Globalization;
using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Envoy.Common;
using Consul.Fast.Daemon.Envoy.Peers;
using Consul.Fast.Daemon.Envoy.Snapshot;
using Consul.Fast.Daemon.Pki.Mesh;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Envoy.Gateways;

/// <summary>An ingress gateway accepts connections from outside the mesh, and forwards them to services under its own identity.</summary>
internal sealed class IngressGateway(ProxyContext proxy, IngressGatewayConfigEntry entry, IssuedCert leaf)
{
    private readonly ProxyLayoutBuilder _layout = new();

    public static ProxyLayout? Generate(ProxyContext proxy)
    {
        (IMeshSnapshot snapshot, string name) = (proxy.Snapshot, proxy.Service.Service);
        IReadOnlyList<IConfigEntry>? entries = snapshot.Get(new ConfigEntriesQuery(ConfigEntryKinds.IngressGateway, name));
        IReadOnlyList<GatewayService>? links = snapshot.Get(new GatewayServicesQuery(name));
        if (entries is null || links is null) return null;

        IngressGatewayConfigEntry entry = entries is [IngressGatewayConfigEntry found] ? found : new();
        // The CA would reject the whole certificate for one such host, which no client can request anyway.
        IEnumerable<string> hosts = IngressTls.FindDnsNames(entry, snapshot.Agent).Where(static host => !ReservedNames.ResemblesUri(host));
        IssuedCert? leaf = snapshot.Get(new LeafQuery(name, string.Join(',', hosts)));
        // Without a chain that is still loading, a reconnecting Envoy would lose the service's listener.
        int loading = links.Select(link => new ChainQuery(link.Service, proxy.Datacenter))
            .Count(chain => PeerService.LoadChain(snapshot, chain) is null && !snapshot.IsRejected(chain));
        if (leaf is null || loading > 0) return null;

        var gateway = new IngressGateway(proxy, entry, leaf);
        foreach (IngressListener listener in entry.Listeners ?? [])
            gateway.AddListener(listener, [.. gateway.FindBackends(listener, links)]);
        return gateway._layout.Build();
    }

    private IEnumerable<Backend> FindBackends(IngressListener listener, IEnumerable<GatewayService> links)
    {
        foreach (GatewayService link in links.Where(link => link.Port == listener.Port && link.Protocol == listener.Protocol))
        {
            if (GatewayLinks.FindSettings(listener.Services ?? [], static service => service.Name, link) is { } settings
                && PeerService.LoadChain(proxy.Snapshot, new ChainQuery(link.Service, proxy.Datacenter)) is { } chain)
            {
                yield return new Backend(settings with { Name = link.Service }, chain);
            }
        }
    }

    private void AddListener(IngressListener listener, Backend[] backends)
    {
        var tls = IngressTls.Merge(entry.Tls, listener.Tls);
        if (tls.LacksCertificate && backends.Any(static backend => !backend.HasCertificate))
        {
            proxy.Warn($"port {listener.Port} omits the services without a certificate; set TLS.SDS.CertResource or TLS.Enabled");
            backends = [.. backends.Where(static backend => backend.HasCertificate)];
        }

        if (backends.Length == 0) return;
        foreach ((IngressService service, CompiledDiscoveryChain chain) in backends)
            new ChainClusters(_layout, proxy, leaf, chain, IngressLimits.Merge(service, entry.Defaults ?? new())).AddAll();
        bool isHttp = AppProtocols.IsHttp(listener.Protocol);
        JsonObject[] chains = isHttp ? [.. CreateHttpChains(listener, tls, backends)] : [CreateTcpChain(tls, backends[0].Chain)];
        foreach (string address in GatewayListeners.FindAddresses(proxy).Select(static bind => bind.Value.Address).Distinct())
        {
            JsonObject json = Listeners.Create(
                isHttp ? listener.Protocol : backends[0].Service.Name, address, listener.Port, Listeners.Outbound,
                chains.Select(static chain => chain.DeepClone().AsObject())).WithAccessLogs(proxy);
            _layout.AddListener(backends.Any(static backend => backend.HasCertificate) ? json.WithTlsInspector() : json);
        }
    }

    private JsonObject CreateTcpChain(IngressTls tls, CompiledDiscoveryChain chain) =>
        CreateChain(Listeners.TcpProxy(chain.GetStatPrefix(), chain.GetClusterName()), tls, protocol: "");

    /// <summary>A service with its own certificate gets its own filter chain and routes. The other services share the last chain.</summary>
    private IEnumerable<JsonObject> CreateHttpChains(IngressListener listener, IngressTls tls, Backend[] backends)
    {
        string port = listener.Port.ToString(CultureInfo.InvariantCulture);
        foreach (Backend backend in backends.Where(static backend => backend.HasCertificate))
        {
            yield return Create($"{port}_{backend.Service.Name}", tls.WithSds(backend.Service.Tls?.Sds), [backend])
                .ForServerNames(backend.Hosts.Select(IngressTls.RemovePort).Distinct());
        }

        if (backends.Where(static backend => !backend.HasCertificate).ToArray() is [_, ..] shared) yield return Create(port, tls, shared);

        JsonObject Create(string routes, IngressTls settings, Backend[] served)
        {
            // Envoy rejects all routes if a domain occurs twice.
            var domains = new HashSet<string>(served.SelectMany(static backend => backend.Hosts), StringComparer.OrdinalIgnoreCase);
            _layout.AddRoutes(Routes.Configuration(proxy, routes, served.Select(backend => CreateVirtualHost(backend, port, domains))));
            JsonObject manager = ConnectionManagers.WithRds(proxy, $"ingress_upstream_{routes}", listener.Protocol, routes);
            return CreateChain(manager.WithTracing(proxy).WithNormalization(proxy), settings, listener.Protocol);
        }
    }

    private JsonObject CreateVirtualHost(Backend backend, string port, HashSet<string> domains)
    {
        // Clients include the port in the Host header unless it is the default port.
        IEnumerable<string> withPort = backend.Hosts.Where(static host => !host.Contains(':', StringComparison.Ordinal))
            .Select(host => $"{host}:{port}").Where(domains.Add);
        JsonArray routes = new ChainRoutes(backend.Chain, proxy).CreateAll();
        JsonObject host = Routes.VirtualHost(backend.Service.Name, routes, backend.Hosts.Concat(withPort));
        HeaderModifiers.Apply(host, backend.Service.RequestHeaders, backend.Service.ResponseHeaders, proxy.Version);
        return host;
    }

    private JsonObject CreateChain(JsonObject filter, IngressTls tls, string protocol)
    {
        JsonObject chain = Listeners.FilterChain(filter);
        chain["transport_socket"] = tls.CreateSocket(proxy, leaf, protocol);
        return chain;
    }

    /// <summary>A service on one listener.</summary>
    private sealed record Backend(IngressService Service, CompiledDiscoveryChain Chain)
    {
        public bool HasCertificate => Service.Tls?.Sds is { CertResource.Length: > 0 };

        public IReadOnlyList<string> Hosts => Service.Hosts is { Count: > 0 } hosts ? hosts : [$"{Service.Name}.ingress.*"];
    }
}
