using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.ConfigEntries.Core;

/// <summary>The parameters of a proxy's request for its resolved settings.</summary>
/// <param name="Service">The service the proxy fronts, or a gateway's own service name.</param>
/// <param name="Mode">The proxy mode from the registration.</param>
/// <param name="MeshGateway">The mesh gateway mode from the registration.</param>
/// <param name="Upstreams">The names of the proxy's local upstream services.</param>
public sealed record ServiceSettingsQuery(string Service, string Mode, string MeshGateway, IReadOnlyCollection<string> Upstreams)
{
    /// <summary>The upstreams that are services of cluster peers.</summary>
    public IReadOnlyCollection<(string Peer, string Name)> PeerUpstreams { get; init; } = [];

    /// <summary>
    /// Whether every upstream, and <c>*</c>, inherits the mesh gateway mode of the proxy or of the config entries. Consul's agents take the
    /// mode of an upstream from nowhere else, from 1.14 on.
    /// </summary>
    public bool InheritsMeshGateway { get; init; }

    /// <summary>
    /// Whether the proxy may be a gateway. The mesh gateway mode alone then adds no <c>*</c>: if proxy-defaults selects the transparent
    /// mode, an agent would register that as an upstream, which gateways must not have.
    /// </summary>
    public bool MayBeGateway { get; init; }
}

/// <summary>The settings of a service's proxy, resolved from config entries.</summary>
public sealed record ServiceSettings
{
    private const string Transparent = "transparent";

    public FreeMap? ProxyConfig { get; private init; }

    public string Mode { get; private init; } = "";

    public TransparentProxyConfig TransparentProxy { get; private init; } = TransparentProxyConfig.None;

    public MeshGatewayConfig MeshGateway { get; private init; } = MeshGatewayConfig.None;

    public ExposeConfig Expose { get; private init; } = ExposeConfig.None;

    /// <summary>Keyed by upstream service name; <c>*</c> applies to upstreams without their own settings.</summary>
    public SortedMap<FreeMap> Upstreams { get; private init; } = SortedMap<FreeMap>.Empty;

    public IReadOnlyList<(string Peer, string Name, FreeMap Config)> PeerUpstreams { get; private init; } = [];

    public string MutualTlsMode { get; private init; } = "";

    public DestinationConfig? Destination { get; private init; }

    public AccessLogsConfig? AccessLogs { get; private init; }

    /// <summary>The extensions of proxy-defaults, followed by those of service-defaults.</summary>
    public IReadOnlyList<EnvoyExtension>? EnvoyExtensions { get; private init; }

    public SortedMap<string>? Meta { get; private init; }

    /// <returns>The settings, or the error.</returns>
    internal static (ServiceSettings? Settings, string? Error) Resolve(IConfigEntrySource entries, ServiceSettingsQuery query)
    {
        var proxies = entries.Find<ProxyConfigEntry>(ConfigEntryKinds.ProxyDefaults, ConfigEntryKinds.Global);
        object? protocol = null;
        if (proxies?.Config?.Pairs.TryGetValue("protocol", out protocol) == true && protocol is not (string or null))
            return (null, $"invalid protocol type {GoType(protocol)}");
        ServiceConfigEntry? service = Defaults(entries, query.Service);
        ServiceSettings settings = Merge(proxies, service);
        if (query.Upstreams.Count + query.PeerUpstreams.Count > 0 || query.Mode == Transparent || settings.Mode == Transparent)
        {
            string gateway = query.InheritsMeshGateway ? settings.MeshGateway.Mode : "";
            settings = settings with
            {
                Upstreams = UpstreamSettings.Get(entries, query, service?.UpstreamConfig, protocol as string ?? "", gateway),
                PeerUpstreams = UpstreamSettings.ForPeers(query, service?.UpstreamConfig, gateway),
            };
        }

        return (settings, null);
    }

    /// <summary>Returns the service-defaults entry with exactly this name (case-sensitive).</summary>
    internal static ServiceConfigEntry? Defaults(IConfigEntrySource entries, string service) =>
        entries.Find<ServiceConfigEntry>(ConfigEntryKinds.ServiceDefaults, service) is { } entry && entry.Name == service ? entry : null;

    /// <summary>Merges the two entries; service-defaults takes precedence over proxy-defaults.</summary>
    private static ServiceSettings Merge(ProxyConfigEntry? proxies, ServiceConfigEntry? service)
    {
        proxies ??= new ProxyConfigEntry();
        service ??= new ServiceConfigEntry();
        return new ServiceSettings
        {
            ProxyConfig = GetConfig(proxies.Config, service),
            MutualTlsMode = service.MutualTlsMode.Length == 0 ? proxies.MutualTlsMode : service.MutualTlsMode,
            Destination = service.Destination,
            AccessLogs = proxies.AccessLogs,
            EnvoyExtensions = OptionalBlock.OrNull<EnvoyExtension>([.. proxies.EnvoyExtensions ?? [], .. service.EnvoyExtensions ?? []]),
            Meta = service.Meta,
            Mode = service.Mode.Length == 0 ? proxies.Mode : service.Mode,
            TransparentProxy = new TransparentProxyConfig(
                service.TransparentProxy.OutboundListenerPort == 0
                    ? proxies.TransparentProxy.OutboundListenerPort : service.TransparentProxy.OutboundListenerPort,
                service.TransparentProxy.DialedDirectly || proxies.TransparentProxy.DialedDirectly),
            MeshGateway = service.MeshGateway.Mode.Length == 0 ? proxies.MeshGateway : service.MeshGateway,
            Expose = new ExposeConfig(
                service.Expose.Checks || proxies.Expose.Checks,
                service.Expose.Paths is { Count: > 0 } paths ? paths : proxies.Expose.Paths),
        };
    }

    /// <summary>Adds the service's settings that proxies read from their opaque configuration.</summary>
    private static FreeMap? GetConfig(FreeMap? global, ServiceConfigEntry service)
    {
        List<KeyValuePair<string, object?>> own = [];
        if (service.Protocol.Length > 0) own.Add(new("protocol", service.Protocol));
        if (service.BalanceInboundConnections.Length > 0) own.Add(new("balance_inbound_connections", service.BalanceInboundConnections));
        if (service.MaxInboundConnections > 0) own.Add(new("max_inbound_connections", service.MaxInboundConnections));
        if (service.LocalConnectTimeoutMs > 0) own.Add(new("local_connect_timeout_ms", service.LocalConnectTimeoutMs));
        if (service.LocalRequestTimeoutMs > 0) own.Add(new("local_request_timeout_ms", service.LocalRequestTimeoutMs));
        return own.Count == 0 ? global : new FreeMap([.. global?.Pairs ?? SortedMap<object?>.Empty, .. own]);
    }

    private static string GoType(object value) => value switch
    {
        bool => "bool",
        long => "int64",
        ulong => "uint64",
        double => "float64",
        FreeMap => "map[string]interface {}",
        _ => "[]interface {}",
    };
}
