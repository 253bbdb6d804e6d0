using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Envoy.Common;
using Consul.Fast.Daemon.Envoy.Rbac;
using Consul.Fast.Daemon.Envoy.Schema;
using Consul.Fast.Daemon.Envoy.Snapshot;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Envoy.Gateways;

/// <summary>
/// A terminating gateway is the sidecar of services outside the mesh: it presents their certificates and enforces their intentions.
/// </summary>
internal sealed class TerminatingGateway(ProxyContext proxy)
{
    private readonly ProxyLayoutBuilder _layout = new();
    private readonly SortedDictionary<string, JsonObject> _chains = new(StringComparer.Ordinal);

    public static ProxyLayout? Generate(ProxyContext proxy)
    {
        string name = proxy.Service.Service;
        IReadOnlyList<IConfigEntry>? entries = proxy.Snapshot.Get(new ConfigEntriesQuery(ConfigEntryKinds.TerminatingGateway, name));
        IReadOnlyList<GatewayService>? links = proxy.Snapshot.Get(new GatewayServicesQuery(name));
        if (entries is null || links is null) return null;

        var gateway = new TerminatingGateway(proxy);
        IReadOnlyList<LinkedService> configured = entries is [TerminatingGatewayConfigEntry { Services: { } services }] ? services : [];
        foreach (GatewayService link in links)
        {
            if (GatewayLinks.FindSettings(configured, static service => service.Name, link) is { } settings)
                gateway.AddService(settings with { Name = link.Service });
        }

        foreach ((string bind, ServiceAddress address) in GatewayListeners.FindAddresses(proxy)) gateway.AddListener(bind, address);
        return gateway._layout.Build();
    }

    /// <summary>Adds nothing unless the token can load the service's certificate, intentions and settings.</summary>
    private void AddService(LinkedService service)
    {
        IMeshSnapshot snapshot = proxy.Snapshot;
        var certificate = new LeafQuery(service.Name);
        IssuedCert? leaf = snapshot.Get(certificate);
        if (snapshot.IsRejected(certificate)) proxy.Warn($"omitting {service.Name}; the gateway's token needs service:write on it");
        IReadOnlyList<Intention>? intentions = snapshot.Get(new IntentionsQuery(service.Name));
        ServiceConfigResponse? settings = snapshot.Get(new CentralConfigQuery(service.Name));
        IReadOnlyList<IConfigEntry>? resolvers = snapshot.Get(new ConfigEntriesQuery(ConfigEntryKinds.ServiceResolver, service.Name));
        if (leaf is null || intentions is null || settings is null || resolvers is null) return;

        ServiceResolverConfigEntry resolver = resolvers is [ServiceResolverConfigEntry entry] ? entry : new();
        string protocol = new OpaqueConfig(settings.ProxyConfig, proxy.Warn, $"{service.Name}.Config").Text("protocol").ToLowerInvariant();
        bool isHttp = AppProtocols.IsHttp(protocol);
        string stats = $"upstream.{service.Name}.default.{proxy.Datacenter}";
        var enforcer = new IntentionEnforcer(snapshot, intentions, proxy.Mesh, proxy.Version);
        WarnOfIgnoredSettings(service, settings);
        foreach ((string name, ServiceTarget target) in GatewayClusters.ForService(proxy, service.Name, resolver, connect: false))
        {
            GatewayClusters.Add(_layout, proxy, name, target, resolver.ConnectTimeoutNs, cluster =>
            {
                Clusters.SetLoadBalancer(cluster, resolver.LoadBalancer);
                Clusters.SetProtocol(cluster, protocol);
                cluster["transport_socket"] = service.CaFile.Length > 0 ? OriginateTls(service) : null;
            });
            if (isHttp) AddRoutes(name, service, resolver);
            JsonObject chain = Listeners.FilterChain(isHttp
                ? ConnectionManagers.WithRds(proxy, stats, protocol, name).WithTracing(proxy).WithClientCertificate(proxy, protocol)
                : Listeners.TcpProxy(stats, name));
            chain["transport_socket"] = TlsContexts.MeshDownstream(proxy, leaf);
            enforcer.Protect(chain, isHttp);
            // Like the cluster, the chain belongs to the first service if a subset and a service with a dot have the same name.
            _chains.TryAdd(name, chain.ForServerNames(name));
        }
    }

    private void WarnOfIgnoredSettings(LinkedService service, ServiceConfigResponse settings)
    {
        if (service is { CaFile: "", Sni.Length: > 0 }) proxy.Warn($"ignoring the SNI of {service.Name}; TLS requires CAFile");
        if (settings.Destination is not null) proxy.Warn($"ignoring the Destination of {service.Name}; register its instances instead");
        if (settings.EnvoyExtensions is { Count: > 0 }) proxy.Warn($"ignoring the EnvoyExtensions of {service.Name}");
    }

    private void AddRoutes(string cluster, LinkedService service, ServiceResolverConfigEntry resolver)
    {
        JsonObject route = Routes.Route(new JsonObject
        {
            ["cluster"] = cluster,
            ["auto_host_rewrite"] = service.DisableAutoHostRewrite ? null : true,
            ["hash_policy"] = ChainRoutes.HashPolicies(resolver.LoadBalancer),
            ["timeout"] = resolver.RequestTimeoutNs > 0 ? ProtoJson.Duration(resolver.RequestTimeoutNs) : null,
        });
        _layout.AddRoutes(Routes.Configuration(proxy, cluster, Routes.VirtualHost(cluster, new JsonArray(route))));
    }

    private JsonObject OriginateTls(LinkedService service)
    {
        var common = new JsonObject
        {
            ["tls_params"] = new JsonObject(),
            ["validation_context"] = new JsonObject { ["trusted_ca"] = FromFile(service.CaFile) },
            ["tls_certificates"] = service.CertFile.Length == 0 ? null : new JsonArray(
                new JsonObject { ["certificate_chain"] = FromFile(service.CertFile), ["private_key"] = FromFile(service.KeyFile) }),
        };
        if (service.Sni.Length > 0)
            TlsContexts.MatchNames(proxy, common, Addresses.IsIp(service.Sni) ? "IP_ADDRESS" : "DNS", [service.Sni]);
        return TlsContexts.Upstream(common, service.Sni);

        static JsonObject FromFile(string path) => new() { ["filename"] = path };
    }

    private void AddListener(string name, ServiceAddress address)
    {
        // The last chain has no cluster, so it closes its connections. It keeps the port open for health checks. Consul selects a cluster
        // by SNI here, which would reach that cluster without a client certificate or intentions.
        IEnumerable<JsonObject> chains = _chains.Values.Select(static chain => chain.DeepClone().AsObject())
            .Append(Listeners.FilterChain(Listeners.TcpProxy($"terminating_gateway.{name}", cluster: "")));
        JsonObject listener = Listeners.Create(name, address.Address, address.Port, Listeners.Inbound, chains);
        _layout.AddListener(listener.WithTlsInspector().WithAccessLogs(proxy));
    }
}
