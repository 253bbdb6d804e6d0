using System.Text.Json;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Json;

/// <summary>
/// Describes the mesh settings that are stored but not implemented. These are the kinds that Consul 1.10 lacks, and the fields with a state
/// level that are not listed as active. A new field is therefore reported by default.
/// </summary>
internal static class InactiveSettings
{
    private static readonly string[] s_active =
    [
        "AllowEnablingPermissiveMutualTLS", "ValidateClusters", "TLS", "HTTP",
        "MaxInboundConnections", "LocalConnectTimeoutMs", "LocalRequestTimeoutMs", "BalanceInboundConnections",
        "BalanceOutboundConnections", "EnforcingConsecutive5xx", "MaxEjectionPercent", "BaseEjectionTime",
        "RequestTimeout", "Targets", "CaseInsensitive", "Contains", "IgnoreCase", "IdleTimeout", "RetryOn",
        "RequestHeaders", "ResponseHeaders", "Defaults", "SDS", "TLSMinVersion", "TLSMaxVersion", "CipherSuites",
        "MaxConnections", "MaxPendingRequests", "MaxConcurrentRequests", "PassiveHealthCheck", "DisableAutoHostRewrite",
        "AccessLogs", "MutualTLSMode",
    ];

    /// <returns>A sentence that names the entry, or null if the entry has no such settings.</returns>
    public static string? Describe(IConfigEntry entry)
    {
        if (ConfigEntryLevels.IsNewerKind(entry.EntryKind)) return DescribeKind(entry.EntryKind, entry.Name);
        if (!ConfigEntryLevels.HasNewerContent(entry)) return null;
        using JsonDocument full = ToJson(entry), reduced = ToJson(ConfigEntryLevels.WithoutNewerFields(entry));
        return DescribeFields(
            $"config entry {entry.EntryKind}/{entry.Name}", FindMissing(full.RootElement, reduced.RootElement).Except(s_active));
    }

    public static string DescribeKind(string kind, string name) =>
        $"config entry {kind}/{name} is stored but has no effect, because its kind is not supported";

    /// <param name="owner">Names the registration.</param>
    /// <returns>A sentence, or null if the proxy has no such settings.</returns>
    public static string? DescribeProxy(string owner, ServiceProxy proxy)
    {
        List<string> fields = [];
        if (proxy.EnvoyExtensions is not null) fields.Add(nameof(proxy.EnvoyExtensions));
        if (proxy.Upstreams?.Any(static upstream => upstream.DestinationPeer.Length > 0) == true) fields.Add("DestinationPeer");
        return DescribeFields(owner, fields);
    }

    private static string? DescribeFields(string owner, IEnumerable<string> fields) =>
        string.Join(", ", fields.Order(StringComparer.Ordinal)) is { Length: > 0 } names
            ? $"{owner} has fields that are stored but have no effect, because they are not supported: {names}" : null;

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
