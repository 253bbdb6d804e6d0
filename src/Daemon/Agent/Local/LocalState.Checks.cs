using Consul.Fast.Daemon.Checks;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Agent.Local;

internal sealed partial class LocalState : ICheckNotifier, IAliasSource
{
    /// <summary>Adds or replaces a check. Returns an error if its service is not registered.</summary>
    public string? AddCheck(HealthCheck check, string token)
    {
        lock (_gate)
        {
            if (check.ServiceId.Length > 0 && Live(check.ServiceId) is null)
            {
                return $"Check ID \"{check.CheckId}\" refers to non-existent service ID \"{check.ServiceId}\"";
            }

            Put(check, token);
        }

        NotifyHealthWatchers();
        SyncWanted();
        return null;
    }

    /// <summary>Marks a check for removal. Returns false if the check does not exist.</summary>
    public bool RemoveCheck(string id)
    {
        lock (_gate)
        {
            if (!_checks.TryGetValue(id, out CheckEntry? entry) || entry.Deleted) return false;
            CancelDeferral(entry);
            entry.Delete();
        }

        NotifyHealthWatchers();
        SyncWanted();
        return true;
    }

    /// <summary>
    /// Records a check result. A status change is synced immediately, and so is the first result, which explains why a check starts out
    /// critical. An output-only change is deferred for the update interval, because outputs that contain timestamps or counters would
    /// otherwise cause constant catalog writes.
    /// </summary>
    public void UpdateCheck(string checkId, string status, string output)
    {
        if (DiscardCheckOutput) output = "";
        lock (_gate)
        {
            if (!_checks.TryGetValue(checkId, out CheckEntry? entry) || entry is not { Deleted: false, Check: { } check }) return;
            entry.CriticalSince = status == CheckStatus.Critical ? entry.CriticalSince ?? wheel.Time.GetTimestamp() : null;
            bool deferred = check.Status == status && entry.HasResult && options.CheckUpdateInterval > TimeSpan.Zero;
            (entry.HasResult, entry.IsRestored) = (true, false);
            if (check.Status == status && check.Output == output) return;
            entry.Check = check with { Status = status, Output = output };
            if (deferred)
            {
                // Don't increment the revision: an output-only change must not cause an in-flight sync to be retried early.
                Defer(entry, checkId);
                return;
            }

            entry.Revision++;
            entry.Unsettle();
        }

        NotifyHealthWatchers();
        SyncWanted();
    }

    /// <summary>Marks a check that has not run yet as having its status from the previous process.</summary>
    public void MarkRestored(string checkId, bool isTrusted)
    {
        lock (_gate)
        {
            if (_checks.TryGetValue(checkId, out CheckEntry? entry)) (entry.IsRestored, entry.IsTrusted) = (!entry.HasResult, isTrusted);
        }
    }

    public bool HasDoubtfulStatus(string checkId)
    {
        lock (_gate) return _checks.GetValueOrDefault(checkId) is { IsRestored: true, IsTrusted: false };
    }

    /// <summary>Sets the proxy port through which a check reaches its service; 0 for none.</summary>
    public void SetExposedPort(string checkId, long port)
    {
        lock (_gate)
        {
            if (!_checks.TryGetValue(checkId, out CheckEntry? entry) || entry is not { Deleted: false, Check: { } check }) return;
            if (check.ExposedPort == port) return;
            entry.Check = check with { ExposedPort = port };
            entry.Revision++;
            entry.Unsettle();
        }

        SyncWanted();
    }

    public HealthCheck? Check(string id)
    {
        lock (_gate) return _checks.TryGetValue(id, out CheckEntry? entry) && !entry.Deleted ? entry.Check : null;
    }

    /// <summary>Returns the token that a check was registered with; empty for none.</summary>
    public string CheckToken(string id)
    {
        lock (_gate) return _checks.TryGetValue(id, out CheckEntry? entry) ? entry.Token : "";
    }

    /// <summary>Returns all checks, sorted by ID.</summary>
    public IReadOnlyList<HealthCheck> Checks()
    {
        lock (_gate)
        {
            var checks = new List<HealthCheck>(_checks.Count);
            foreach (CheckEntry entry in _checks.Values)
            {
                if (entry is { Deleted: false, Check: { } check }) checks.Add(check);
            }

            checks.Sort(static (a, b) => string.CompareOrdinal(a.CheckId, b.CheckId));
            return checks;
        }
    }

    /// <summary>Returns the critical checks and how long each has been critical.</summary>
    public IReadOnlyList<(HealthCheck Check, TimeSpan Duration)> CriticalChecks()
    {
        lock (_gate)
        {
            var critical = new List<(HealthCheck, TimeSpan)>();
            foreach (CheckEntry entry in _checks.Values)
            {
                if (entry is not { Deleted: false, Check: { } check, CriticalSince: { } since }) continue;
                critical.Add((check, wheel.Time.GetElapsedTime(since)));
            }

            return critical;
        }
    }

    /// <summary>Marks a check for sync when its deferral expires.</summary>
    internal void EndDeferral(DeferredSync deferral)
    {
        lock (_gate)
        {
            // The check may have been replaced in the meantime; the new entry has its own deferral, or none.
            if (!_checks.TryGetValue(deferral.CheckId, out CheckEntry? entry) || entry.Deferred != deferral) return;
            entry.Deferred = null;
            if (entry.Deleted) return;
            entry.Unsettle();
        }

        SyncWanted();
    }

    private void Put(HealthCheck check, string token)
    {
        check = check with { Node = options.NodeName, Output = DiscardCheckOutput ? "" : check.Output };
        _checks.Remove(check.CheckId, out CheckEntry? old);
        if (old is not null) CancelDeferral(old);
        var entry = new CheckEntry
        {
            Check = check,
            Token = token,
            CriticalSince = check.Status == CheckStatus.Critical ? old?.CriticalSince : null,
            HasResult = old?.HasResult ?? false,
            IsRestored = old?.IsRestored ?? false,
            IsTrusted = old?.IsTrusted ?? false,
            IsCompared = old?.IsCompared ?? false,
            Revision = (old?.Revision ?? 0) + 1,
        };
        if (old is { Check: not null } && RecordComparison.Same(check, old.Check)) entry.Continue(old);
        _checks[check.CheckId] = entry;
    }

    /// <summary>Updates the service name and tags on a check, which is needed when only its service was registered again.</summary>
    private static void Follow(CheckEntry entry, NodeService service)
    {
        if (entry is not { Deleted: false, Check: { } check } || !IsOf(check, service.Id)) return;
        HealthCheck following = check with { ServiceId = service.Id, ServiceName = service.Service, ServiceTags = service.Tags };
        if (RecordComparison.Same(check, following)) return;
        entry.Check = following;
        entry.Revision++;
        entry.Unsettle();
    }

    private void Defer(CheckEntry entry, string checkId)
    {
        if (entry.Deferred is not null) return;
        entry.Deferred = new DeferredSync(this, checkId);
        wheel.Schedule(entry.Deferred, options.CheckUpdateInterval * (0.5 + Random.Shared.NextDouble()));
    }

    private void CancelDeferral(CheckEntry entry)
    {
        if (entry.Deferred is not { } deferral) return;
        wheel.Cancel(deferral);
        entry.Deferred = null;
    }
}
