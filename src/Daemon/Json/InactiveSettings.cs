using System.Text.Json;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Json;

/// <summary>
/// Describes the mesh settings that are stored but not implemented. These are the kinds that Consul 1.10 lacks and the fields with a state
/// level, unless they are listed as active. A new kind or field is therefore reported by default.
/// </summary>
internal static class InactiveSettings
{
    private const string Extensions = nameof(ServiceProxy.EnvoyExtensions);

    private static readonly string[] s_activeKinds =
    [
        ConfigEntryKinds.JwtProvider, ConfigEntryKinds.ApiGateway, ConfigEntryKinds.BoundApiGateway, ConfigEntryKinds.HttpRoute,
        ConfigEntryKinds.TcpRoute, ConfigEntryKinds.InlineCertificate, ConfigEntryKinds.FileSystemCertificate,
        ConfigEntryKinds.ExportedServices,
    ];

    private static readonly string[] s_active =
    [
        "AllowEnablingPermissiveMutualTLS", "ValidateClusters", "TLS", "HTTP",
        "MaxInboundConnections", "LocalConnectTimeoutMs", "LocalRequestTimeoutMs", "BalanceInboundConnections",
        "BalanceOutboundConnections", "EnforcingConsecutive5xx", "MaxEjectionPercent", "BaseEjectionTime",
        "RequestTimeout", "Targets", "CaseInsensitive", "Contains", "IgnoreCase", "IdleTimeout", "RetryOn",
        "RequestHeaders", "ResponseHeaders", "Defaults", "SDS", "TLSMinVersion", "TLSMaxVersion", "CipherSuites",
        "MaxConnections", "MaxPendingRequests", "MaxConcurrentRequests", "PassiveHealthCheck", "DisableAutoHostRewrite",
        "AccessLogs", "MutualTLSMode", "JWT", "Destination", "Peer", "Peering",
    ];

    /// <summary>The keys of a proxy's free-form configuration that Consul has added since 1.21.4.</summary>
    private static readonly string[] s_proxyKeys = ["max_request_headers_kb", "envoy_suppress_envoy_headers", "envoy_server_header_name"];

    /// <returns>A sentence that names the entry, or null if the entry has no such settings.</returns>
    public static string? Describe(IConfigEntry entry)
    {
        if (ConfigEntryLevels.IsNewerKind(entry.EntryKind)) return DescribeKind(entry.EntryKind, entry.Name);
        string owner = $"config entry {entry.EntryKind}/{entry.Name}";
        IEnumerable<string> keys = FindKeys((entry as ProxyConfigEntry)?.Config);
        if (!ConfigEntryLevels.HasNewerContent(entry)) return DescribeFields(owner, keys);
        using JsonDocument full = ToJson(entry), reduced = ToJson(ConfigEntryLevels.WithoutNewerFields(entry));
        return DescribeFields(owner, FindMissing(full.RootElement, reduced.RootElement).Except(s_active).Concat(keys));
    }

    /// <summary>Describes an entry of a kind that Consul 1.10 lacks. Null if the kind is implemented.</summary>
    public static string? DescribeKind(string kind, string name) =>
        s_activeKinds.Contains(kind) ? null : $"config entry {kind}/{name} is stored but has no effect, because its kind is not supported";

    /// <param name="owner">Names the registration.</param>
    /// <returns>A sentence, or null if the proxy has no such settings.</returns>
    public static string? DescribeProxy(string owner, ServiceProxy proxy) =>
        DescribeFields(owner, FindKeys(proxy.Config).Concat(proxy.EnvoyExtensions is null ? [] : [Extensions]));

    private static IEnumerable<string> FindKeys(FreeMap? config) =>
        config is null ? [] : s_proxyKeys.Intersect(config.Pairs.Select(static pair => pair.Key), StringComparer.OrdinalIgnoreCase);

    /// <summary>Extensions have their own clause, because they are not without effect: proxies fail closed.</summary>
    private static string? DescribeFields(string owner, IEnumerable<string> fields)
    {
        SortedSet<string> names = new(fields, StringComparer.Ordinal);
        List<string> clauses = [];
        if (names.Remove(Extensions))
            clauses.Add($"has {Extensions}, which are not supported: proxies omit the listeners that an extension might restrict");
        if (names.Count > 0)
            clauses.Add($"has fields that are stored but have no effect, because they are not supported: {string.Join(", ", names)}");
        return clauses.Count > 0 ? $"{owner} {string.Join("; it also ", clauses)}" : null;
    }

    /// <summary>Returns the names of the non-empty properties, at any depth, that the reduced value lacks.</summary>
    private static IEnumerable<string> FindMissing(JsonElement full, JsonElement reduced) => full.ValueKind switch
    {
        JsonValueKind.Object => full.EnumerateObject().Where(static property => IsSet(property.Value)).SelectMany(
            property => reduced.TryGetProperty(property.Name, out JsonElement retained)
                ? FindMissing(property.Value, retained)
                : [property.Name]),
        JsonValueKind.Array => full.EnumerateArray().Zip(reduced.EnumerateArray(), FindMissing).SelectMany(static names => names),
        _ => [],
    };

    private static bool IsSet(JsonElement value) => value.ValueKind != JsonValueKind.Object || value.GetPropertyCount() > 0;

    private static JsonDocument ToJson(IConfigEntry entry)
    {
        // The free-form map has no newer fields, and may be nested too deeply for recursion.
        if (entry is ProxyConfigEntry proxies) entry = proxies with { Config = null };
        return JsonDocument.Parse(ConfigEntryJson.Encode(entry), new JsonDocumentOptions { MaxDepth = int.MaxValue });
    }
}
