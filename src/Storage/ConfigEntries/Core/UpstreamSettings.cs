using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.ConfigEntries.Core;

/// <summary>
/// Resolves a proxy's settings for each of its upstreams. The result contains only values that are set, because it overrides other
/// settings.
/// </summary>
internal static class UpstreamSettings
{
    /// <param name="upstreams">The upstream settings in the entry of the proxy's service.</param>
    /// <param name="protocol">The protocol from proxy-defaults.</param>
    /// <param name="gateway">The central mesh gateway mode, if the upstreams inherit it.</param>
    public static SortedMap<FreeMap> Get(
        IConfigEntrySource entries, ServiceSettingsQuery query, UpstreamConfiguration? upstreams, string protocol, string gateway)
    {
        var overrides = new Dictionary<string, UpstreamConfig>(StringComparer.Ordinal);
        foreach (UpstreamConfig? known in upstreams?.Overrides ?? [])
        {
            if (known is { Name.Length: > 0, Peer: "" }) overrides[known.Name] = known;
        }

        var all = new List<KeyValuePair<string, FreeMap>>();
        UpstreamConfig? defaults = upstreams?.Defaults;
        var wildcard = new FreeMap(query.InheritsMeshGateway ? Layers(gateway, defaults, query, specific: null) : GetPairs(defaults));
        if (defaults is not null || (wildcard.Count > 0 && !query.MayBeGateway)) all.Add(new(ConfigEntryKinds.Wildcard, wildcard));
        foreach (string name in query.Upstreams.Union(overrides.Keys))
        {
            // Later pairs replace earlier ones.
            List<KeyValuePair<string, object?>> pairs = [];
            string own = ServiceSettings.Defaults(entries, name) is { Protocol.Length: > 0 } service ? service.Protocol : protocol;
            if (own.Length > 0) pairs.Add(new("protocol", own));
            pairs.AddRange(Layers(gateway, defaults, query, overrides.GetValueOrDefault(name)));
            if (pairs.Count > 0) all.Add(new(name, new FreeMap(pairs)));
        }

        return SortedMap<FreeMap>.Create(all);
    }

    /// <summary>Resolves the upstreams of cluster peers. Local entries do not determine their protocol.</summary>
    public static IReadOnlyList<(string Peer, string Name, FreeMap Config)> ForPeers(
        ServiceSettingsQuery query, UpstreamConfiguration? upstreams, string gateway)
    {
        var overrides = new Dictionary<(string Peer, string Name), UpstreamConfig>();
        foreach (UpstreamConfig? known in upstreams?.Overrides ?? [])
        {
            if (known is { Peer.Length: > 0 }) overrides[(known.Peer, known.Name)] = known;
        }

        return
        [
            .. from upstream in query.PeerUpstreams.Union(overrides.Keys)
               let config = new FreeMap(Layers(gateway, upstreams?.Defaults, query, overrides.GetValueOrDefault(upstream)))
               where config.Count > 0
               select (upstream.Peer, upstream.Name, config),
        ];
    }

    /// <summary>Returns an upstream's settings in ascending order of precedence.</summary>
    private static IEnumerable<KeyValuePair<string, object?>> Layers(
        string gateway, UpstreamConfig? defaults, ServiceSettingsQuery query, UpstreamConfig? specific) =>
        GetGatewayPairs(gateway).Concat(GetPairs(defaults)).Concat(GetGatewayPairs(query.MeshGateway)).Concat(GetPairs(specific));

    private static IEnumerable<KeyValuePair<string, object?>> GetGatewayPairs(string mode) => mode.Length > 0 ? [GatewayPair(mode)] : [];

    private static IEnumerable<KeyValuePair<string, object?>> GetPairs(UpstreamConfig? config)
    {
        if (config is null) yield break;
        if (config.EnvoyListenerJson.Length > 0) yield return new("envoy_listener_json", config.EnvoyListenerJson);
        if (config.EnvoyClusterJson.Length > 0) yield return new("envoy_cluster_json", config.EnvoyClusterJson);
        if (config.Protocol.Length > 0) yield return new("protocol", config.Protocol);
        if (config.ConnectTimeoutMs != 0) yield return new("connect_timeout_ms", config.ConnectTimeoutMs);
        if (config.MeshGateway.Mode.Length > 0) yield return GatewayPair(config.MeshGateway.Mode);
        if (config.BalanceOutboundConnections.Length > 0)
            yield return new("balance_outbound_connections", config.BalanceOutboundConnections);
        if (config.Limits is { } limits)
        {
            yield return Pair(
                "limits", ("MaxConnections", limits.MaxConnections), ("MaxPendingRequests", limits.MaxPendingRequests),
                ("MaxConcurrentRequests", limits.MaxConcurrentRequests));
        }

        if (config.PassiveHealthCheck is { } check)
        {
            yield return Pair(
                "passive_health_check", ("Interval", check.IntervalNs), ("MaxFailures", check.MaxFailures),
                ("EnforcingConsecutive5xx", check.EnforcingConsecutive5xx), ("MaxEjectionPercent", check.MaxEjectionPercent),
                ("BaseEjectionTime", check.BaseEjectionTimeNs));
        }
    }

    private static KeyValuePair<string, object?> GatewayPair(string mode) => Pair("mesh_gateway", ("Mode", mode));

    /// <summary>Builds a nested map, omitting null fields because Consul agents cannot decode them.</summary>
    private static KeyValuePair<string, object?> Pair(string key, params (string Key, object? Value)[] fields) =>
        new(key, new FreeMap(from field in fields where field.Value is not null select KeyValuePair.Create(field.Key, field.Value)));
}
