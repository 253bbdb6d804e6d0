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
            upstreams.Overrides is { } overrides ? [.. overrides.Select(Normalize)] : null, Normalize(upstreams.Defaults)),
    };

    /// <returns>All errors in one message, or null. An invalid name is reported on its own.</returns>
    public static string? Check(ServiceConfigEntry entry)
    {
        if (entry.Name.Length == 0) return ConfigEntryRules.NameRequired;
        if (entry.Name == ConfigEntryKinds.Wildcard)
            return "service-defaults name must be the name of a service, and not a wildcard";
        List<string> faults = MetaRules.Faults(entry.Meta);
        foreach (UpstreamConfig? upstream in entry.UpstreamConfig?.Overrides ?? [])
        {
            // Consul servers crash on a null override.
            if (upstream is null) faults.Add("an upstream override is null");
            else if (CheckOverride(upstream) is { } fault) faults.Add($"error in upstream override for {upstream.Name}: {fault}");
        }

        if (entry.UpstreamConfig?.Defaults is { } defaults
            && (defaults.Name.Length > 0 ? "Name must be empty" : CheckLimits(defaults)) is { } wrong)
        {
            faults.Add($"error in upstream defaults: {wrong}");
        }

        return FaultList.Format(faults);
    }

    private static UpstreamConfig? Normalize(UpstreamConfig? upstream) => upstream is null ? null : upstream with
    {
        Protocol = upstream.Protocol.ToLowerInvariant(),
        ConnectTimeoutMs = Math.Max(upstream.ConnectTimeoutMs, 0),
    };

    private static string? CheckOverride(UpstreamConfig upstream) => upstream.Name switch
    {
        "" => ConfigEntryRules.NameRequired,
        ConfigEntryKinds.Wildcard => "Wildcard name is not supported",
        _ => CheckLimits(upstream),
    };

    private static string? CheckLimits(UpstreamConfig upstream)
    {
        var faults = new List<string>();
        if (upstream.PassiveHealthCheck is { IntervalNs: < 0 }) faults.Add("passive health check interval cannot be negative");
        string? limit = upstream.Limits switch
        {
            { MaxConnections: < 0 } => "max connections",
            { MaxPendingRequests: < 0 } => "max pending requests",
            { MaxConcurrentRequests: < 0 } => "max concurrent requests",
            _ => null,
        };
        if (limit is not null) faults.Add(limit + " cannot be negative");
        return FaultList.Format(faults);
    }
}
