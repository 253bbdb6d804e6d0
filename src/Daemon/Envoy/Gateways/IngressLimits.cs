using Consul.Fast.Storage.ConfigEntries;

namespace Consul.Fast.Daemon.Envoy.Gateways;

/// <summary>Merges the limits and passive health check of an ingress service with the gateway's defaults, field by field.</summary>
internal static class IngressLimits
{
    public static UpstreamConfig Merge(IngressService service, IngressServiceConfig defaults)
    {
        var limits = new UpstreamLimits(
            Choose(service.MaxConnections, defaults.MaxConnections),
            Choose(service.MaxPendingRequests, defaults.MaxPendingRequests),
            Choose(service.MaxConcurrentRequests, defaults.MaxConcurrentRequests));
        return new UpstreamConfig
        {
            Limits = limits is (null, null, null) ? null : limits,
            PassiveHealthCheck = Merge(service.PassiveHealthCheck, defaults.PassiveHealthCheck),
        };
    }

    private static PassiveHealthCheck? Merge(PassiveHealthCheck? own, PassiveHealthCheck? defaults) => own is null || defaults is null
        ? own ?? defaults
        : new(own.IntervalNs > 0 ? own.IntervalNs : defaults.IntervalNs, own.MaxFailures > 0 ? own.MaxFailures : defaults.MaxFailures)
        {
            EnforcingConsecutive5xx = own.EnforcingConsecutive5xx ?? defaults.EnforcingConsecutive5xx,
            MaxEjectionPercent = own.MaxEjectionPercent ?? defaults.MaxEjectionPercent,
            BaseEjectionTimeNs = own.BaseEjectionTimeNs ?? defaults.BaseEjectionTimeNs,
        };

    private static long? Choose(ulong own, ulong inherited) => own > 0 ? (long)own : inherited > 0 ? (long)inherited : null;
}
