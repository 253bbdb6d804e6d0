using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Storage.ConfigEntries.Core;

/// <summary>
/// Normalizes and validates service-defaults entries. Protocols and modes are not validated, because existing clusters contain arbitrary
/// values.
/// </summary>
internal static class ServiceDefaultsRules
{
    public static ServiceConfigEntry Normalize(ServiceConfigEntry entry) => entry with
    {
        Kind = ConfigEntryKinds.ServiceDefaults,
        Protocol = entry.Protocol.ToLowerInvariant(),
        UpstreamConfig = entry.UpstreamConfig is not { } upstreams ? null : new UpstreamConfiguration(
            EntryLists.Convert(upstreams.Overrides, Normalize), Normalize(upstreams.Defaults)),
    };

    /// <returns>All errors in one message, or null. An invalid name is reported on its own.</returns>
    public static string? Check(ServiceConfigEntry entry)
    {
        if (entry.Name.Length == 0) return ConfigEntryRules.NameRequired;
        if (entry.Name == ConfigEntryKinds.Wildcard)
            return "service-defaults name must be the name of a service, and not a wildcard";
        List<string> errors = MetaRules.FindErrors(entry.Meta);
        string? error = ProxySettingsRules.Check(entry.MutualTlsMode, logs: null, entry.EnvoyExtensions)
            ?? ProxySettingsRules.CheckBalance("BalanceInboundConnections", entry.BalanceInboundConnections) ?? CheckDestination(entry);
        if (error is not null) errors.Add(error);
        foreach (UpstreamConfig? upstream in entry.UpstreamConfig?.Overrides ?? [])
        {
            // Consul servers crash on a null override.
            if (upstream is null) errors.Add("an upstream override is null");
            else if (CheckOverride(upstream) is { } problem) errors.Add($"error in upstream override for {upstream.Name}: {problem}");
        }

        if (entry.UpstreamConfig?.Defaults is { } defaults
            && CheckDefaults(defaults) is { } wrong)
        {
            errors.Add($"error in upstream defaults: {wrong}");
        }

        return ErrorListText.Format(errors);
    }

    private static UpstreamConfig? Normalize(UpstreamConfig? upstream) => upstream is null ? null : upstream with
    {
        Protocol = upstream.Protocol.ToLowerInvariant(),
        ConnectTimeoutMs = Math.Max(upstream.ConnectTimeoutMs, 0),
    };

    private static string? CheckDestination(ServiceConfigEntry entry)
    {
        if (entry.Destination is not { } destination) return null;
        if (entry.UpstreamConfig is not null) return "Destination and UpstreamConfig cannot both be set";
        if (destination.Addresses is not { Count: > 0 } addresses) return "Destination.Addresses needs at least one address";
        var seen = new HashSet<string>(StringComparer.Ordinal);
        foreach (string address in addresses)
        {
            if (!seen.Add(address)) return $"Destination.Addresses contains {GoText.Quote(address)} more than once";
            if (address.Contains('*', StringComparison.Ordinal) || !GatewayRules.IsDomainName(address))
                return $"Destination.Addresses: {GoText.Quote(address)} is neither an IP address nor a host name";
        }

        return destination.Port is < 1 or > ushort.MaxValue ? "Destination.Port must be from 1 to 65535" : null;
    }

    private static string? CheckDefaults(UpstreamConfig defaults) =>
        defaults.Name.Length > 0 ? "Name must be empty" : CheckLimits(defaults);

    private static string? CheckOverride(UpstreamConfig upstream) => upstream.Name switch
    {
        "" => ConfigEntryRules.NameRequired,
        ConfigEntryKinds.Wildcard => "Wildcard name is not supported",
        _ when upstream.Peer == ConfigEntryKinds.Wildcard => ConfigEntryRules.WildcardPeer,
        _ => CheckLimits(upstream),
    };

    private static string? CheckLimits(UpstreamConfig upstream)
    {
        var errors = new List<string>();
        if (ProxySettingsRules.Check(upstream.PassiveHealthCheck) is { } health) errors.Add(health);
        if (ProxySettingsRules.CheckBalance("BalanceOutboundConnections", upstream.BalanceOutboundConnections) is { } balance)
            errors.Add(balance);
        string? limit = upstream.Limits switch
        {
            { MaxConnections: < 0 } => "max connections",
            { MaxPendingRequests: < 0 } => "max pending requests",
            { MaxConcurrentRequests: < 0 } => "max concurrent requests",
            _ => null,
        };
        if (limit is not null) errors.Add(limit + " cannot be negative");
        return ErrorListText.Format(errors);
    }
}
