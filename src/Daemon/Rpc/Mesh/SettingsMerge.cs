using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc;

/// <summary>
/// Merges central configuration from config entries into a proxy or gateway registration. Registered values take precedence. Has no side
/// effects.
/// </summary>
internal static class SettingsMerge
{
    private const string Transparent = "transparent";
    private const string GatewayKey = "mesh_gateway";

    /// <summary>Maps nested deeper than this are kept as registered, without merging.</summary>
    private const int DepthMax = 64;

    /// <summary>
    /// Builds the service config request for a service, without a token. Returns null if config entries do not apply to its kind.
    /// </summary>
    public static ServiceConfigRequest? QueryFor(NodeService service)
    {
        ServiceProxy proxy = service.Proxy ?? ServiceProxy.None;
        bool isSidecar = service.Kind == ServiceKinds.ConnectProxy;
        if (!ServiceKinds.IsProxy(service.Kind)) return null;
        PeeredServiceName[] upstreams = [.. (proxy.Upstreams ?? []).Where(IsService).Select(GetName)];
        return new ServiceConfigRequest
        {
            Name = isSidecar ? proxy.DestinationServiceName : service.Service,
            Mode = proxy.Mode,
            MeshGateway = proxy.MeshGateway,
            UpstreamIds = isSidecar
                ? [.. from upstream in upstreams where upstream.Peer.Length == 0 select new ServiceReference(upstream.ServiceName.Name)]
                : null,
            UpstreamServiceNames = isSidecar ? new UpstreamNames(upstreams) : UpstreamNames.None,
        };
    }

    /// <summary>Returns whether two requests are equivalent.</summary>
    public static bool Same(ServiceConfigRequest left, ServiceConfigRequest right) =>
        left.Name == right.Name && left.Mode == right.Mode && left.MeshGateway == right.MeshGateway
        && left.UpstreamServiceNames.Items.SequenceEqual(right.UpstreamServiceNames.Items);

    /// <summary>Returns the merged service, as reported by the API and synced to the catalog.</summary>
    public static NodeService Merge(NodeService service, ServiceConfigResponse central)
    {
        ServiceProxy own = service.Proxy ?? ServiceProxy.None;
        string mode = own.Mode.Length > 0 ? own.Mode : central.Mode;
        var proxy = own with
        {
            Config = Fill(own.Config, central.ProxyConfig, 0),
            Expose = new ExposeConfig(
                own.Expose.Checks || central.Expose.Checks, own.Expose.Paths is { Count: > 0 } paths ? paths : central.Expose.Paths),
            MeshGateway = Fill(own.MeshGateway, central.MeshGateway.Mode),
            Mode = mode,
            MutualTlsMode = own.MutualTlsMode.Length > 0 ? own.MutualTlsMode : central.MutualTlsMode,
            AccessLogs = own.AccessLogs ?? central.AccessLogs,
            // Central extensions may restrict access, so a registration cannot replace them.
            EnvoyExtensions = central.EnvoyExtensions is { Count: > 0 } extensions ? extensions : own.EnvoyExtensions,
            TransparentProxy = new TransparentProxyConfig(
                own.TransparentProxy.OutboundListenerPort != 0
                    ? own.TransparentProxy.OutboundListenerPort : central.TransparentProxy.OutboundListenerPort,
                own.TransparentProxy.DialedDirectly || central.TransparentProxy.DialedDirectly),
            Upstreams = Upstreams(own.Upstreams, UpstreamFormats.ReadAll(central), mode == Transparent),
        };
        return service with { Proxy = proxy };
    }

    /// <param name="takesAll">True for a transparent proxy, which also gets upstreams that are only configured centrally.</param>
    private static IReadOnlyList<ProxyUpstream>? Upstreams(
        IReadOnlyList<ProxyUpstream>? own, IReadOnlyList<NamedUpstreamConfig> central, bool takesAll)
    {
        if (central.Count == 0) return own;
        var merged = new List<ProxyUpstream>((own ?? []).Select(upstream =>
            IsService(upstream) && central.FirstOrDefault(other => other.Upstream == GetName(upstream)) is { } its
                ? Merge(upstream, its.Config) : upstream));
        if (takesAll)
        {
            HashSet<PeeredServiceName> known = [.. merged.Where(IsService).Select(GetName)];
            merged.AddRange(central.Where(other => !known.Contains(other.Upstream)).Select(static other => new ProxyUpstream
            {
                DestinationNamespace = "default",
                DestinationName = other.Upstream.ServiceName.Name,
                DestinationPeer = other.Upstream.Peer,
                Config = other.Config,
                MeshGateway = new MeshGatewayConfig(GatewayMode(other.Config)),
                CentrallyConfigured = true,
            }));
        }

        return own is null && merged.Count == 0 ? null : merged;
    }

    /// <summary>Merges an upstream. The mesh gateway mode is a field of the upstream, so it is removed from the opaque config.</summary>
    private static ProxyUpstream Merge(ProxyUpstream own, FreeMap? central) => own with
    {
        MeshGateway = Fill(own.MeshGateway, GatewayMode(central)),
        Config = Fill(own.Config, central, 0) is { } filled ? new FreeMap(filled.Pairs.Where(static pair => pair.Key != GatewayKey)) : null,
    };

    private static MeshGatewayConfig Fill(MeshGatewayConfig own, string mode) =>
        own.Mode.Length > 0 || mode.Length == 0 ? own : new MeshGatewayConfig(mode);

    /// <summary>Fills in missing or empty values from the central map, recursively.</summary>
    private static FreeMap? Fill(FreeMap? own, FreeMap? central, int depth)
    {
        if (central is null || depth > DepthMax) return own;
        if (own is null) return central;
        Dictionary<string, object?> filled = own.Pairs.ToDictionary(StringComparer.Ordinal);
        foreach ((string key, object? value) in central.Pairs)
        {
            if (value is null) continue;
            object? known = filled.GetValueOrDefault(key);
            if (IsEmpty(known)) filled[key] = value;
            else if (known is FreeMap inner && value is FreeMap other) filled[key] = Fill(inner, other, depth + 1);
        }

        return new FreeMap(filled);
    }

    private static bool IsEmpty(object? value) =>
        value is null or false or 0L or 0UL or 0.0 or "" or FreeMap { Count: 0 } or IReadOnlyList<object?> { Count: 0 };

    private static string GatewayMode(FreeMap? config)
    {
        if (config?.Pairs.TryGetValue(GatewayKey, out object? gateway) != true || gateway is not FreeMap map) return "";
        return map.Pairs.TryGetValue("Mode", out object? mode) && mode is string text ? text : "";
    }

    /// <summary>Returns whether the upstream is a service, rather than a prepared query.</summary>
    private static bool IsService(ProxyUpstream upstream) => upstream.DestinationType is "" or "service";

    private static PeeredServiceName GetName(ProxyUpstream upstream) =>
        new(new ServiceName(upstream.DestinationName), upstream.DestinationPeer);
}
