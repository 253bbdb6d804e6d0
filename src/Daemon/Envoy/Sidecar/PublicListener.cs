using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Envoy.Common;
using Consul.Fast.Daemon.Envoy.EscapeHatches;
using Consul.Fast.Daemon.Envoy.Rbac;
using Consul.Fast.Daemon.Envoy.Resources;
using Consul.Fast.Daemon.Envoy.Schema;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Envoy.Sidecar;

/// <summary>Generates a sidecar's listener for other proxies, which requires mutual TLS and enforces the intentions.</summary>
internal sealed class PublicListener(ProxyContext proxy, IssuedCert leaf, InboundAccess access)
{
    public const string Name = "public_listener";

    private readonly string _protocol = proxy.Config.Text("protocol").ToLowerInvariant();
    private readonly IntentionEnforcer _enforcer = new(proxy.Snapshot, access, proxy.Mesh, proxy.Version);

    /// <summary>The JWT providers whose tokens the listener verifies.</summary>
    public IReadOnlyList<JwtProviderConfigEntry> Providers => IsHttp ? _enforcer.Providers : [];

    /// <summary>
    /// Whether the listener loads its certificates and rules separately. With peers, it does not: if a peer's roots arrived before the
    /// rules that name trust domains, its services would pass as the local ones. Nor with JWT providers: the rules would reach open
    /// connections whose filter chain cannot verify the tokens.
    /// </summary>
    public bool IsDynamic => access.Peers.IsEmpty && DynamicUpdates.IsEnabled(proxy) && Providers.Count == 0;

    private bool IsHttp => AppProtocols.IsHttp(_protocol);

    private bool IsPermissive => proxy.Service.Proxy.MutualTlsMode == "permissive";

    /// <summary>Describes the rules or the roots that a dynamic listener loads separately.</summary>
    public static ListenerAccess DescribePart(AccessSummary rules, params IReadOnlyList<string> roots) =>
        new(new Dictionary<string, ChainAccess> { [Name] = new(rules, roots, []) });

    /// <summary>Creates a listener that contains its certificates and rules.</summary>
    public XdsResource CreateInline()
    {
        JsonObject listener = proxy.Config.Text(EscapeHatch.PublicListenerKey) is { Length: > 0 } json
            ? CreateCustomListener(json) : CreateListener(CreateInlineChain());
        return XdsResource.CreateListener(listener, Describe(listener));
    }

    /// <summary>Creates a listener that loads its rules from a separate resource, and that resource.</summary>
    public DynamicIntentions CreateDynamic(string routeName)
    {
        JsonObject? manager = IsHttp ? ConnectionManagers.WithRds(proxy, Name, _protocol, routeName) : null;
        manager?["typed_config"]!["rds"]!["config_source"] = DynamicUpdates.CreateConfigSource();
        JsonObject chain = CreateChain(manager);
        _enforcer.ProtectDynamically(chain, DynamicUpdates.CreateConfigSource());
        JsonObject listener = CreateListener(chain);

        // A stream encodes the listener for each generation, and must not be the first to find an error.
        ProtoJson.Encode(ResourceType.Listener.Message, listener);
        ResourceType type = IsHttp ? ResourceType.Route : ResourceType.ExtensionConfig;
        ListenerAccess admitted = Describe(listener);
        return new DynamicIntentions(
            type, Encode(_enforcer.BuildRules(IsHttp), admitted.Chains[Name].Rules), Encode(rules: [], AccessSummary.DenyAll),
            listener.ToJsonString(), admitted);

        XdsResource Encode(JsonObject rules, AccessSummary summary) =>
            XdsResource.Create(type, IsHttp ? CreateRoutes(routeName, rules) : RbacFilters.CreateExtensionConfig(rules))
                .WithAccess(DescribePart(summary));
    }

    private ListenerAccess Describe(JsonObject listener)
    {
        var chains = new Dictionary<string, ChainAccess> { [Name] = _enforcer.Describe(proxy.Roots, IsHttp) };
        if (ListenerJson.GetFilterChains(listener).Any(static chain => chain["transport_socket"] is null))
            chains["plaintext"] = ChainAccess.Unchecked;
        return new ListenerAccess(chains);
    }

    private JsonObject CreateCustomListener(string json)
    {
        if (IsPermissive) WarnOfStrictMode($"the proxy has {EscapeHatch.PublicListenerKey}");
        return EscapeHatch.PublicListener(json, CreateSocket(), _enforcer, IsHttp);
    }

    private JsonObject CreateInlineChain()
    {
        JsonObject chain = CreateChain(IsHttp ? ConnectionManagers.WithRoute(Name, _protocol, Name, Name, CreateRoute()) : null);
        _enforcer.Protect(chain, IsHttp);
        return chain;
    }

    private JsonObject CreateSocket() => IsDynamic
        ? TlsContexts.DynamicDownstream(proxy, _protocol) : TlsContexts.MeshDownstream(proxy, leaf, access.Peers, _protocol);

    /// <param name="manager">Null for TCP.</param>
    private JsonObject CreateChain(JsonObject? manager)
    {
        JsonObject chain = Listeners.FilterChain(
            CreateConnectionLimit(),
            manager?.WithTracing(proxy).WithClientCertificate(proxy, _protocol, access.Peers)
                ?? Listeners.TcpProxy(Name, InboundResources.LocalCluster));
        chain["transport_socket"] = CreateSocket();
        return chain;
    }

    private JsonObject CreateListener(JsonObject chain)
    {
        long port = proxy.Config.Number("bind_port", ushort.MaxValue) is > 0 and long bindPort ? bindPort : proxy.Service.Port;
        JsonObject listener = Listeners.Create(Name, InboundResources.GetBindAddress(proxy), port, Listeners.Inbound, chain);
        Listeners.SetBalancing(listener, proxy.Config.Text("balance_inbound_connections"));
        if (IsPermissive) AcceptPlaintext(listener, port);
        return listener.WithAccessLogs(proxy);
    }

    /// <summary>Passes the connections that were redirected from the application's port through, without TLS or intentions.</summary>
    private void AcceptPlaintext(JsonObject listener, long listenerPort)
    {
        ServiceProxy settings = proxy.Service.Proxy;
        string? blocker = settings.Mode != "transparent" ? "the proxy is not transparent"
            : settings.LocalServicePort is <= 0 or > ushort.MaxValue ? "the proxy has no LocalServicePort"
            : settings.LocalServicePort == listenerPort ? "the proxy and the application have the same port number"
            : null;
        if (blocker is not null)
        {
            WarnOfStrictMode(blocker);
            return;
        }

        JsonObject chain = Listeners.FilterChain(Listeners.TcpProxy($"permissive_{Name}", InboundResources.LocalCluster));
        chain["filter_chain_match"] = new JsonObject { ["destination_port"] = settings.LocalServicePort };
        listener["filter_chains"]!.AsArray().Add((JsonNode)chain);
        listener["listener_filters"] = new JsonArray(Listeners.OriginalDestinationFilter());
    }

    private void WarnOfStrictMode(string reason) => proxy.Warn($"requiring mutual TLS despite MutualTLSMode permissive, because {reason}");

    private JsonObject? CreateConnectionLimit() => proxy.Config.Number("max_inbound_connections") is > 0 and long limit
        ? Listeners.Filter(
            "network.connection_limit", "ConnectionLimit",
            new JsonObject { ["stat_prefix"] = "inbound_connection_limit", ["max_connections"] = limit })
        : null;

    private JsonObject CreateRoutes(string name, JsonObject rules)
    {
        JsonObject host = Routes.VirtualHost(Name, new JsonArray(CreateRoute()));
        host["typed_per_filter_config"] = RbacFilters.CreateOverride(rules);
        return new JsonObject { ["name"] = name, ["virtual_hosts"] = new JsonArray(host) };
    }

    private JsonObject CreateRoute() => Routes.Route(new JsonObject
    {
        ["cluster"] = InboundResources.LocalCluster,
        ["timeout"] = ReadTimeout("local_request_timeout_ms"),
        ["idle_timeout"] = ReadTimeout("local_idle_timeout_ms"),
    });

    private string? ReadTimeout(string key) => proxy.Config.Milliseconds(key) is { } timeout ? ProtoJson.Duration(timeout) : null;
}
