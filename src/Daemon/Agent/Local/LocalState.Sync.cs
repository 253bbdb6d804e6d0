using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Agent.Local;

/// <summary>The sync that one service or check needs.</summary>
internal enum SyncAction
{
    None,
    Register,
    Deregister,
}

/// <summary>A unit of sync work, captured from the local state at one point in time.</summary>
/// <param name="IsCheck">True for a check, false for a service.</param>
/// <param name="Service">The service to register; null for checks and deregistrations.</param>
/// <param name="Checks">The checks to register in the same request.</param>
internal sealed record SyncWork(
    SyncAction Action, bool IsCheck, string Id, string Token, long Revision, NodeService? Service, IReadOnlyList<PendingCheck> Checks);

internal readonly record struct PendingCheck(HealthCheck Check, long Revision);

/// <summary>The node metadata to sync, captured from the local state at one point in time.</summary>
/// <param name="InSync">True if the catalog's node entry is correct or cannot be changed, so no sync is needed.</param>
internal readonly record struct LocalNode(SortedMap<string> Metadata, bool InSync, long Revision);

/// <summary>The part of the local state that anti-entropy uses.</summary>
internal sealed partial class LocalState
{
    /// <summary>The IDs of the service and the check that the leader registers for a node.</summary>
    public const string ConsulServiceId = "consul";

    public const string SerfCheckId = "serfHealth";

    private bool _held;

    public LocalNode Node
    {
        get
        {
            lock (_gate) return new LocalNode(_node.Metadata, _node.InSync, _node.Revision);
        }
    }

    /// <summary>
    /// Reports nothing to sync until <see cref="Release"/>, so that a sync pass does not deregister entries that are about to be added
    /// again.
    /// </summary>
    public void Hold()
    {
        lock (_gate) _held = true;
    }

    public void Release()
    {
        lock (_gate) _held = false;
        SyncWanted();
    }

    /// <summary>Compares the local state with the catalog and marks every difference for the next partial sync.</summary>
    public void Compare(bool nodeIsSame, IReadOnlyList<NodeService> remoteServices, IReadOnlyList<HealthCheck> remoteChecks)
    {
        bool hasAdopted = false;
        lock (_gate)
        {
            if (_held) return;
            if (!nodeIsSame) _node.Unsettle();
            CompareServices(remoteServices);
            foreach (HealthCheck remote in remoteChecks) hasAdopted |= TryAdoptResult(remote);
            CompareChecks(remoteChecks);
        }

        if (hasAdopted) NotifyHealthWatchers();
    }

    /// <summary>
    /// Returns the IDs of the out-of-sync services, or of all services, sorted by ID. Removals come last, because a replacement must be
    /// registered first, especially a check of a service that remains.
    /// </summary>
    public IReadOnlyList<string> ServiceIdsToSync(bool all)
    {
        lock (_gate) return Ids(_services, all);
    }

    public IReadOnlyList<string> CheckIdsToSync(bool all)
    {
        lock (_gate) return Ids(_checks, all);
    }

    public bool IsCheckInSync(string id)
    {
        lock (_gate) return _checks.GetValueOrDefault(id) is { InSync: true };
    }

    /// <summary>Returns the pending sync work for a service. Checks that use the same token are sent in the same request.</summary>
    /// <param name="getToken">Selects an operation's token, given the token that the item was registered with.</param>
    public SyncWork? ServiceWork(string id, Func<SyncAction, string, string> getToken)
    {
        lock (_gate)
        {
            if (_held || !_services.TryGetValue(id, out ServiceEntry? entry)) return null;
            if (Settled(id, entry, getToken, isCheck: false) is { } work) return work;
            string token = getToken(SyncAction.Register, entry.Token);
            var checks = new List<PendingCheck>();
            foreach (CheckEntry check in _checks.Values)
            {
                if (check is not { Deleted: false, InSync: false, Check: { } record } || !IsOf(record, id)) continue;
                if (getToken(SyncAction.Register, check.Token) == token) checks.Add(new(record, check.Revision));
            }

            return new(SyncAction.Register, IsCheck: false, id, token, entry.Revision, entry.Service, checks);
        }
    }

    /// <summary>
    /// Returns the pending sync work for a check. The service is not included: the catalog may have different tags for it, or may reject it
    /// while keeping an earlier version, which must not stay healthy while its check fails.
    /// </summary>
    public SyncWork? CheckWork(string id, Func<SyncAction, string, string> getToken)
    {
        lock (_gate)
        {
            if (_held || !_checks.TryGetValue(id, out CheckEntry? entry)) return null;
            if (Settled(id, entry, getToken, isCheck: true) is { } work) return work;
            CancelDeferral(entry);
            return new(
                SyncAction.Register, IsCheck: true, id, getToken(SyncAction.Register, entry.Token), entry.Revision, null,
                [new(entry.Check!, entry.Revision)]);
        }
    }

    /// <summary>Marks a check's service for registration after the catalog reported it missing.</summary>
    /// <returns>The service ID, or null if there is nothing to register.</returns>
    public string? ServiceLost(SyncWork check)
    {
        lock (_gate)
        {
            if (Live(check.Checks[0].Check.ServiceId) is not { Rejection: null } entry) return null;
            entry.Unsettle();
            return entry.Service!.Id;
        }
    }

    /// <summary>Returns whether a check ID names the leader's check, which the agent must never write or remove.</summary>
    public static bool IsSerfCheck(string checkId) => checkId.Equals(SerfCheckId, StringComparison.OrdinalIgnoreCase);

    /// <summary>Whether a service that takes its tags from the catalog is waiting to be synced.</summary>
    public bool WantsTags
    {
        get
        {
            lock (_gate) return !_held && _services.Values.Any(static entry => entry is { InSync: false, TakesTags: true });
        }
    }

    /// <summary>Adopts the catalog's tags for services that have <c>EnableTagOverride</c> set.</summary>
    public void TakeTags(IReadOnlyList<NodeService> remoteServices)
    {
        lock (_gate)
        {
            foreach (NodeService remote in remoteServices)
            {
                if (_services.TryGetValue(remote.Id, out ServiceEntry? entry)) TakeTags(entry, remote);
            }
        }
    }

    /// <summary>Records that the servers accepted a registration with this node metadata.</summary>
    public void NodeSynced(in LocalNode node)
    {
        lock (_gate)
        {
            if (!node.InSync && _node.Revision == node.Revision) _node.Settle();
        }
    }

    /// <summary>Records that the servers rejected this node metadata. Returns false if the error is the same as before.</summary>
    public bool RecordNodeRejection(in LocalNode node, string error)
    {
        lock (_gate) return _node.Revision == node.Revision && _node.Reject(error);
    }

    /// <summary>
    /// Returns the items that the servers rejected, keyed as <c>node</c>, <c>service ID</c> or <c>check ID</c>, with their errors.
    /// </summary>
    public List<KeyValuePair<string, string>> Rejections()
    {
        List<KeyValuePair<string, string>> found = [];
        lock (_gate)
        {
            if (_node.Rejection is not null) found.Add(new("node", _node.Rejection));
            foreach ((string id, ServiceEntry entry) in _services)
            {
                if (entry.Rejection is not null) found.Add(new($"service {id}", entry.Rejection));
            }

            foreach ((string id, CheckEntry entry) in _checks)
            {
                if (entry.Rejection is not null) found.Add(new($"check {id}", entry.Rejection));
            }
        }

        return found;
    }

    /// <summary>Records that the servers accepted <paramref name="work"/>.</summary>
    public void Synced(SyncWork work)
    {
        lock (_gate)
        {
            if (!work.IsCheck) Unchanged(_services, work.Id, work.Revision)?.Settle();
            foreach ((HealthCheck check, long revision) in work.Checks) Unchanged(_checks, check.CheckId, revision)?.Settle();
        }
    }

    /// <summary>
    /// Records that the servers rejected <paramref name="work"/>. It is not sent again until it changes or the next full sync runs.
    /// </summary>
    /// <param name="withChecks">
    /// Whether to mark the checks sent with a service as rejected too, so that they are not retried individually.
    /// </param>
    /// <returns>False when the error is the same as before.</returns>
    public bool RecordRejection(SyncWork work, string error, bool withChecks)
    {
        lock (_gate)
        {
            if (work.IsCheck) return Unchanged(_checks, work.Id, work.Revision)?.Reject(error) ?? false;
            if (withChecks)
            {
                foreach ((HealthCheck check, long revision) in work.Checks) Unchanged(_checks, check.CheckId, revision)?.Reject(error);
            }

            return Unchanged(_services, work.Id, work.Revision)?.Reject(error) ?? false;
        }
    }

    /// <summary>Drops a deregistered entry. For a service, also drops its removed checks, which the servers delete with it.</summary>
    public void Deregistered(SyncWork work)
    {
        lock (_gate)
        {
            if (work.IsCheck)
            {
                if (Unchanged(_checks, work.Id, work.Revision) is not null) _checks.Remove(work.Id);
                return;
            }

            if (Unchanged(_services, work.Id, work.Revision) is null) return;
            _services.Remove(work.Id);
            foreach ((string id, CheckEntry check) in _checks)
            {
                if (check is { Deleted: true, Check: { } record } && IsOf(record, work.Id)) _checks.Remove(id);
            }
        }
    }

    /// <summary>Returns the work for an entry that is in sync or must be deregistered, or null if it must be registered.</summary>
    private static SyncWork? Settled(string id, LocalEntry entry, Func<SyncAction, string, string> getToken, bool isCheck)
    {
        if (entry.InSync) return new SyncWork(SyncAction.None, isCheck, id, "", entry.Revision, null, []);
        if (!entry.Deleted) return null;
        entry.IsRemovalPending = false;
        return new SyncWork(SyncAction.Deregister, isCheck, id, getToken(SyncAction.Deregister, entry.Token), entry.Revision, null, []);
    }

    private static T? Unchanged<T>(Dictionary<string, T> entries, string id, long revision)
        where T : LocalEntry => entries.TryGetValue(id, out T? entry) && entry.Revision == revision ? entry : null;

    private List<string> Ids<T>(Dictionary<string, T> entries, bool all)
        where T : LocalEntry
    {
        if (_held) return [];
        var ids = new List<string>();
        foreach ((string id, T entry) in entries)
        {
            if (all || !entry.InSync) ids.Add(id);
        }

        ids.Sort((a, b) =>
            entries[a].Deleted == entries[b].Deleted ? string.CompareOrdinal(a, b) : entries[a].Deleted ? 1 : -1);
        return ids;
    }

    private void CompareServices(IReadOnlyList<NodeService> remoteServices)
    {
        // Retry services that are missing from the catalog, and deregistrations that were rejected earlier.
        var remoteIds = remoteServices.Select(static service => service.Id).ToHashSet(StringComparer.OrdinalIgnoreCase);
        foreach ((string id, ServiceEntry entry) in _services)
        {
            if (entry.Deleted || !remoteIds.Contains(id)) entry.Unsettle();
        }

        foreach (NodeService remote in remoteServices)
        {
            if (!_services.TryGetValue(remote.Id, out ServiceEntry? entry))
            {
                if (remote.Id != ConsulServiceId) _services[remote.Id] = new ServiceEntry { Deleted = true };
                continue;
            }

            if (entry is not { Deleted: false, Service: not null }) continue;
            TakeTags(entry, remote);
            entry.Compared(RecordComparison.Same(VirtualIpTags.Remove(entry.Service), VirtualIpTags.Remove(remote)));
        }
    }

    private void TakeTags(ServiceEntry entry, NodeService remote)
    {
        if (!entry.TakesTags || (entry.Service!.Tags ?? []).SequenceEqual(remote.Tags ?? [])) return;
        entry.Service = entry.Service with { Tags = remote.Tags };
        foreach (CheckEntry check in _checks.Values) Follow(check, entry.Service);
    }

    /// <summary>
    /// Gives a restored check the catalog's result, unless that is better. The previous process may have been killed after it reported a
    /// failure, and before it persisted it. The output is not persisted at all.
    /// </summary>
    private bool TryAdoptResult(HealthCheck remote)
    {
        if (_checks.GetValueOrDefault(remote.CheckId) is not { IsRestored: true, Deleted: false, Check: { } local } entry) return false;
        if (entry.IsCompared) return false;
        entry.IsCompared = true;
        bool isWorse = remote.Status == CheckStatus.Critical || (remote.Status, local.Status) is (CheckStatus.Warning, CheckStatus.Passing);
        if (!isWorse && remote.Status != local.Status) return false;
        entry.Check = local with { Status = remote.Status, Output = DiscardCheckOutput ? "" : remote.Output };
        entry.Revision++;
        return true;
    }

    private void CompareChecks(IReadOnlyList<HealthCheck> remoteChecks)
    {
        var remoteIds = remoteChecks.Select(static check => check.CheckId).ToHashSet(StringComparer.OrdinalIgnoreCase);
        foreach ((string id, CheckEntry entry) in _checks)
        {
            if (entry.Deleted || !remoteIds.Contains(id)) entry.Unsettle();
        }

        foreach (HealthCheck remote in remoteChecks)
        {
            if (!_checks.TryGetValue(remote.CheckId, out CheckEntry? entry))
            {
                if (remote.CheckId != SerfCheckId) _checks[remote.CheckId] = new CheckEntry { Deleted = true };
                continue;
            }

            if (entry is not { Deleted: false, Check: { } local }) continue;
            // A deferred output has its own timer and must not be synced early by the full sync.
            entry.Compared(entry.Deferred is null
                ? RecordComparison.Same(local, remote)
                : RecordComparison.Same(local with { Output = "" }, remote with { Output = "" }));
        }
    }
}
