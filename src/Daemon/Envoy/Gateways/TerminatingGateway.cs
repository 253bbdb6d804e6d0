using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Envoy.Common;
using Consul.Fast.Daemon.Envoy.Jwt;
using Consul.Fast.Daemon.Envoy.Peers;
using Consul.Fast.Daemon.Envoy.Rbac;
using Consul.Fast.Daemon.Envoy.Resources;
using Consul.Fast.Daemon.Envoy.Schema;
using Consul.Fast.Daemon.Envoy.Sidecar;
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
    private readonly Dictionary<string, ChainAccess> _access = [];
    private readonly List<string> _pending = [];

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
                gateway.AddService(settings with { Name = link.Service }, isInCatalog: link.ServiceKind != GatewayService.DestinationKind);
        }

        foreach ((string bind, ServiceAddress address) in GatewayListeners.FindAddresses(proxy)) gateway.AddListener(bind, address);
        return gateway._layout.Build();
    }

    /// <summary>Adds no filter chain until the token has loaded the service's certificate, intentions and settings.</summary>
    private void AddService(LinkedService service, bool isInCatalog)
    {
        IMeshSnapshot snapshot = proxy.Snapshot;
        var certificate = new LeafQuery(service.Name);
        var config = new CentralConfigQuery(service.Name);
        var routing = new ConfigEntriesQuery(ConfigEntryKinds.ServiceResolver, service.Name);
        IssuedCert? leaf = snapshot.Get(certificate);
        if (snapshot.IsRejected(certificate)) proxy.Warn(ExplainRejectedCertificate(service.Name));
        var access = InboundAccess.Load(snapshot, service.Name);
        ServiceConfigResponse? settings = snapshot.Get(config);
        IReadOnlyList<IConfigEntry>? resolvers = snapshot.Get(routing);
        if (snapshot.IsRejected(certificate) || snapshot.IsRejected(config) || snapshot.IsRejected(routing)) return;
        if (access is null && InboundAccess.IsRejected(snapshot, service.Name)) return;
        if (settings is not null && IsBlockedByExtension(service.Name, settings)) return;
        if (access is null || settings is null || resolvers is null || JwtProviders.AreLoading(snapshot, access.Intentions))
        {
            _pending.Add(service.Name);
            return;
        }

        if (service is { CaFile: "", Sni.Length: > 0 }) proxy.Warn($"ignoring the SNI of {service.Name}; TLS requires CAFile");
        var enforcer = new IntentionEnforcer(snapshot, access, proxy.Mesh, proxy.Version) { NormalizesOnDemand = true };
        var backend = new TerminatedService(service, AppProtocols.Read(proxy, service.Name, settings), leaf, enforcer, access.Peers);
        if (ExportedRedirects.FindServerNames(snapshot, service.Name, backend.IsHttp ? TrustedPeers.None : access.Peers) is not { } names)
        {
            if (snapshot.IsLoading(new ConfigEntriesQuery(ConfigEntryKinds.ServiceResolver))) _pending.Add(service.Name);
            return;
        }

        int chainCount = _access.Count;
        if (backend.IsHttp) JwksClusters.Add(_layout, proxy, enforcer.Providers);
        if (isInCatalog) AddInstances(backend, resolvers is [ServiceResolverConfigEntry resolver] ? resolver : new(), names);
        foreach (DestinationAddress address in DestinationAddress.FindAll(proxy, service.Name, settings.Destination))
        {
            JsonObject cluster = GatewayClusters.ForDestination(proxy, address);
            Connect(cluster, backend);
            _layout.AddCluster(cluster);
            AddChain(address.Sni, backend, action: []);
        }

        if (leaf is null && _access.Count > chainCount) _pending.Add(service.Name);
    }

    private static string ExplainRejectedCertificate(string service) => service.Contains('/', StringComparison.Ordinal)
        ? $"omitting {service}, because the CA signs no certificate for a name with a slash; rename the service"
        : $"omitting {service}; the gateway's token needs service:write on it";

    /// <summary>An extension of a linked service applies to the gateway only if it names the gateway's kind.</summary>
    private bool IsBlockedByExtension(string service, ServiceConfigResponse settings)
    {
        foreach (EnvoyExtension extension in settings.EnvoyExtensions ?? [])
        {
            bool blocks = UnsupportedSettings.MustFailClosed(extension)
                && new OpaqueConfig(extension.Arguments, proxy.Warn, extension.Name).Text("ProxyType") == proxy.Service.Kind;
            proxy.Warn(blocks
                ? $"omitting {service}, because the Envoy extension {extension.Name} is not supported; remove the extension"
                : $"ignoring the Envoy extension {extension.Name} of {service}, which is not supported");
            if (blocks) return true;
        }

        return false;
    }

    /// <param name="peerNames">The SNIs that a mesh gateway passes on for the TCP connections of peers, by subset.</param>
    private void AddInstances(TerminatedService backend, ServiceResolverConfigEntry resolver, ILookup<string, string> peerNames)
    {
        foreach ((string name, string subset, ServiceTarget target) in
            GatewayClusters.ForService(proxy, backend.Link.Name, resolver, connect: false))
        {
            GatewayClusters.Add(_layout, proxy, name, target, resolver.ConnectTimeoutNs, cluster =>
            {
                Clusters.SetLoadBalancer(cluster, resolver.LoadBalancer);
                Connect(cluster, backend);
            });
            var action = new JsonObject
            {
                ["auto_host_rewrite"] = backend.Link.DisableAutoHostRewrite ? null : true,
                ["hash_policy"] = ChainRoutes.HashPolicies(resolver.LoadBalancer),
                ["timeout"] = resolver.RequestTimeoutNs > 0 ? ProtoJson.Duration(resolver.RequestTimeoutNs) : null,
            };
            AddChain(name, backend, action, peerNames[subset]);
        }
    }

    /// <summary>Sets the protocol and the TLS settings with which a cluster connects to the service.</summary>
    private void Connect(JsonObject cluster, TerminatedService backend)
    {
        Clusters.SetProtocol(cluster, backend.Protocol);
        cluster["transport_socket"] = backend.Link.CaFile.Length > 0 ? OriginateTls(backend.Link) : null;
    }

    /// <summary>Adds the filter chain, and for HTTP the routes, that lead to the cluster with this name.</summary>
    /// <param name="action">The settings of the route's action, without the cluster.</param>
    private void AddChain(string name, TerminatedService backend, JsonObject action, params IEnumerable<string> otherServerNames)
    {
        (string protocol, string stats) = (backend.Protocol, $"upstream.{backend.Link.Name}.default.{proxy.Datacenter}");
        if (backend.IsHttp)
        {
            action["cluster"] = name;
            _layout.AddRoutes(Routes.Configuration(proxy, name, Routes.VirtualHost(name, new JsonArray(Routes.Route(action)))));
        }

        // Like the cluster, the chain belongs to the first service if a subset and a service with a dot have the same name.
        ChainAccess access = backend.Enforcer.Describe(proxy.Roots, backend.IsHttp) with { Service = backend.Link.Name };
        if (!_access.TryAdd(name, access) || backend.Leaf is null) return;
        JsonObject chain = Listeners.FilterChain(backend.IsHttp
            ? ConnectionManagers.WithRds(proxy, stats, protocol, name).WithTracing(proxy)
                .WithClientCertificate(proxy, protocol, backend.Peers)
            : Listeners.TcpProxy(stats, name));
        chain["transport_socket"] = TlsContexts.MeshDownstream(proxy, backend.Leaf, backend.Peers);
        backend.Enforcer.Protect(chain, backend.IsHttp);
        _chains.Add(name, chain.ForServerNames([name, .. otherServerNames]));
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
        var access = new ListenerAccess(_access) { Pending = _pending };
        _layout.AddListener(XdsResource.CreateListener(listener.WithTlsInspector().WithAccessLogs(proxy), access));
    }

    /// <summary>A linked service, with the identity and the intentions that all its filter chains share.</summary>
    /// <param name="Leaf">Null until the CA has signed it.</param>
    private sealed record TerminatedService(
        LinkedService Link, string Protocol, IssuedCert? Leaf, IntentionEnforcer Enforcer, TrustedPeers Peers)
    {
        public bool IsHttp => AppProtocols.IsHttp(Protocol);
    }
}
