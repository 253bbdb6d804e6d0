using Consul.Fast.Daemon.Agent.Persistence;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Agent;

/// <content>Check results from the previous process.</content>
internal sealed partial class LocalAgent
{
    /// <summary>The checks that have got a saved result and are about to start, each with the end of its TTL, or 0.</summary>
    private readonly Dictionary<string, long> _resuming = new(StringComparer.Ordinal);

    /// <summary>Null if the agent has no data directory.</summary>
    public RecentResults? Recent { get; init; }

    /// <summary>
    /// Gives a check its result from the previous process, if that is still valid. A result known to this process is newer and takes
    /// precedence.
    /// </summary>
    private HealthCheck WithSavedResult(HealthCheck check, CheckType? definition)
    {
        if (definition is null || store is null || Previous(check.CheckId, check.ServiceId) is not null) return check;
        _resuming.Remove(check.CheckId);
        RecentResult? recent = Recent?.Find(check, definition);
        if (definition.TtlNs > 0 && store.LoadTtl(check.CheckId, check.ServiceId) is { } update)
        {
            _resuming[check.CheckId] = Math.Max(update.Expires, recent?.TtlExpires ?? 0);
            return check with { Status = update.Status, Output = update.Output };
        }

        if (recent is null) return check;
        _resuming[check.CheckId] = recent.TtlExpires;
        bool hasExpired = definition.TtlNs > 0 && store.GetTimeUntil(recent.TtlExpires) <= TimeSpan.Zero;
        return check with { Status = hasExpired ? CheckStatus.Critical : recent.Status };
    }

    /// <summary>Continues a check that has just started where the previous process left it, and records it for the next process.</summary>
    private void ResumeSavedResult(HealthCheck check, CheckType definition)
    {
        if (store is null) return;
        bool isResumed = _resuming.Remove(check.CheckId, out long ttlExpires);
        if (definition.TtlNs > 0 && isResumed) checks.Ttl(check.CheckId)?.ExpireWithin(store.GetTimeUntil(ttlExpires));
        else if (definition.TtlNs > 0) ttlExpires = store.ComputeExpiry(GoDuration.ToTimeSpan(definition.TtlNs));
        else if (isResumed) state.MarkRestored(check.CheckId, isTrusted: Recent?.Find(check, definition)?.IsTrusted == true);
        Recent?.Track(check, definition, ttlExpires);
    }
}
