using Consul.Fast.Daemon.Envoy.Common;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Envoy.EscapeHatches;

/// <summary>A setting that passes configuration or code to Envoy unchecked, so that it can run beside the proxy's private key.</summary>
/// <param name="Name">The configuration key in its usual spelling, or the name of an extension.</param>
internal readonly record struct EscapeHatchUse(string Name, object? Value)
{
    private const string ListenerKey = "envoy_listener_json";

    public static readonly IReadOnlyList<string> Keys =
    [
        "envoy_bootstrap_json_tpl", "envoy_extra_static_clusters_json", "envoy_extra_static_listeners_json", "envoy_extra_stats_sinks_json",
        "envoy_stats_config_json", "envoy_tracing_json", "envoy_listener_tracing_json", "envoy_local_cluster_json",
        EscapeHatch.PublicListenerKey, ListenerKey, ChainClusters.ClusterJsonKey,
    ];

    /// <summary>Allocates nothing for a service that is not a proxy.</summary>
    public static bool HasAny(ServiceProxy proxy) =>
        proxy is not { Config: null, Upstreams: null, EnvoyExtensions: null } && Find(proxy).Any();

    public static IEnumerable<EscapeHatchUse> Find(ServiceProxy proxy) =>
        Find(proxy.Config).Concat((proxy.Upstreams ?? []).SelectMany(static upstream => Find(upstream.Config)))
            .Concat(Find(proxy.EnvoyExtensions));

    public static IEnumerable<EscapeHatchUse> Find(IConfigEntry? entry) => entry switch
    {
        ProxyConfigEntry proxies => Find(proxies.Config).Concat(Find(proxies.EnvoyExtensions)),
        ServiceConfigEntry defaults => (defaults.UpstreamConfig?.Overrides ?? []).Append(defaults.UpstreamConfig?.Defaults)
            .SelectMany(Find).Concat(Find(defaults.EnvoyExtensions)),
        _ => [],
    };

    /// <summary>Compares an extension's arguments by content, so that the copy in a registration equals its config entry's.</summary>
    public bool Equals(EscapeHatchUse other) =>
        Name == other.Name && (Value is FreeMap map ? FreeMap.Same(map, other.Value as FreeMap) : Equals(Value, other.Value));

    public override int GetHashCode() => Name.GetHashCode(StringComparison.Ordinal);

    /// <summary>Finds every spelling of a key, also one that another spelling hides, because a merge may remove the other.</summary>
    private static IEnumerable<EscapeHatchUse> Find(FreeMap? config) =>
        from pair in config?.Pairs ?? SortedMap<object?>.Empty
        where pair.Value is not (null or "")
        from key in Keys
        where OpaqueConfig.IsSameKey(pair.Key, key)
        select new EscapeHatchUse(key, pair.Value);

    private static IEnumerable<EscapeHatchUse> Find(UpstreamConfig? upstream)
    {
        if (upstream is { EnvoyListenerJson.Length: > 0 }) yield return new(ListenerKey, upstream.EnvoyListenerJson);
        if (upstream is { EnvoyClusterJson.Length: > 0 }) yield return new(ChainClusters.ClusterJsonKey, upstream.EnvoyClusterJson);
    }

    private static IEnumerable<EscapeHatchUse> Find(IReadOnlyList<EnvoyExtension>? extensions) =>
        from extension in extensions ?? []
        where extension.Name is "builtin/lua" or "builtin/wasm"
        select new EscapeHatchUse(extension.Name, extension.Arguments);
}
