using Consul.Fast.Net.Timers;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Agent.Local;

/// <param name="NodeName">The node that all checks belong to.</param>
/// <param name="CheckUpdateInterval">The average delay before an output-only change is synced; zero syncs it immediately.</param>
internal sealed record LocalStateOptions(string NodeName, TimeSpan CheckUpdateInterval);

/// <summary>
/// This agent's services and checks. The local state is authoritative, and the catalog is synced to match it. IDs are case-insensitive, as
/// in the catalog. Thread safe; uses one lock, which is never held during callbacks.
/// </summary>
internal sealed partial class LocalState(LocalStateOptions options, TimerWheel wheel)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<string, ServiceEntry> _services = new(StringComparer.OrdinalIgnoreCase);
    private readonly Dictionary<string, CheckEntry> _checks = new(StringComparer.OrdinalIgnoreCase);
    private readonly NodeEntry _node = new();
    private Action[] _healthWatchers = [];

    /// <summary>Called on the modifying thread when there is something new to sync. Set once, before the first change.</summary>
    public Action SyncWanted { get; set; } = static () => { };

    /// <summary>Whether check output is discarded. Reloadable.</summary>
    public bool DiscardCheckOutput { get; set; }

    public string NodeName => options.NodeName;

    /// <summary>The node's metadata; a change is synced with the node.</summary>
    public SortedMap<string> Metadata
    {
        get
        {
            lock (_gate) return _node.Metadata;
        }

        set
        {
            lock (_gate)
            {
                if (RecordComparison.Same(_node.Metadata, value)) return;
                _node.Metadata = value;
                _node.Revision++;
                _node.Unsettle();
            }

            SyncWanted();
        }
    }

    /// <summary>
    /// Adds or replaces a service and its checks atomically, so that no reader sees the service without them. Unchanged entries stay in
    /// sync.
    /// </summary>
    /// <param name="isNew">
    /// True for a new registration, whose tags take precedence; false when the service is restored after a restart or a reload.
    /// </param>
    public void AddService(NodeService service, string token, IReadOnlyList<HealthCheck>? checks = null, bool isNew = false)
    {
        TaskCompletionSource? waiting;
        lock (_gate)
        {
            _services.Remove(service.Id, out ServiceEntry? old);
            waiting = old?.Changed;
            var entry = new ServiceEntry
            {
                DefinedTags = service.Tags,
                HasNewTags = old?.Service is null ? isNew : old.HasNewTags || !(old.DefinedTags ?? []).SequenceEqual(service.Tags ?? []),
                Token = token,
                Revision = (old?.Revision ?? 0) + 1,
            };
            if (service.EnableTagOverride && !entry.HasNewTags && old?.Service is { } known) service = service with { Tags = known.Tags };
            entry.Service = service;
            if (old is { Service: not null } && RecordComparison.Same(service, old.Service)) entry.Continue(old);
            _services[service.Id] = entry;
            foreach (HealthCheck check in checks ?? []) Put(check with { ServiceTags = service.Tags }, token);
            foreach (CheckEntry check in _checks.Values) Follow(check, service);
        }

        waiting?.TrySetResult();
        NotifyHealthWatchers();
        SyncWanted();
    }

    /// <summary>Marks a service and its checks for removal.</summary>
    /// <returns>The IDs of the removed checks, or null if the service does not exist.</returns>
    public IReadOnlyList<string>? RemoveService(string id)
    {
        TaskCompletionSource? waiting;
        var removed = new List<string>();
        lock (_gate)
        {
            if (Live(id) is not { } entry) return null;
            foreach (CheckEntry check in _checks.Values)
            {
                if (check is not { Deleted: false, Check: { } record } || !IsOf(record, id)) continue;
                CancelDeferral(check);
                check.Delete();
                removed.Add(record.CheckId);
            }

            entry.Delete();
            waiting = entry.Changed;
            entry.Changed = null;
        }

        waiting?.TrySetResult();
        NotifyHealthWatchers();
        SyncWanted();
        return removed;
    }

    public NodeService? Service(string id)
    {
        lock (_gate) return Live(id)?.Service;
    }

    public bool ServiceExists(string serviceId) => Service(serviceId) is not null;

    /// <summary>
    /// Returns a service and a task that completes when it next changes or is removed. Returns null for an unknown service.
    /// </summary>
    public (NodeService Service, Task Changed)? WatchService(string id)
    {
        lock (_gate)
        {
            if (Live(id) is not { } entry) return null;
            entry.Changed ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            return (entry.Service!, entry.Changed.Task);
        }
    }

    /// <summary>Wakes the watchers of the services that have the token, after its meaning has changed.</summary>
    public void WakeServiceWatchers(string token)
    {
        lock (_gate)
        {
            foreach (ServiceEntry entry in _services.Values.Where(entry => entry.Token == token))
            {
                entry.Changed?.TrySetResult();
                entry.Changed = null;
            }
        }
    }

    /// <summary>Returns the token that a service was registered with; empty for none.</summary>
    public string ServiceToken(string id)
    {
        lock (_gate) return _services.TryGetValue(id, out ServiceEntry? entry) ? entry.Token : "";
    }

    /// <summary>Returns all services, sorted by ID.</summary>
    public IReadOnlyList<NodeService> Services()
    {
        lock (_gate)
        {
            var services = new List<NodeService>(_services.Count);
            foreach (ServiceEntry entry in _services.Values)
            {
                if (entry is { Deleted: false, Service: { } service }) services.Add(service);
            }

            services.Sort(static (a, b) => string.CompareOrdinal(a.Id, b.Id));
            return services;
        }
    }

    /// <summary>Registers a callback that runs whenever this agent's health state may have changed.</summary>
    public IDisposable OnHealthChanged(Action changed)
    {
        lock (_gate) _healthWatchers = [.. _healthWatchers, changed];
        return new HealthSubscription(this, changed);
    }

    /// <summary>Returns whether a check belongs to a service. An empty service ID never matches.</summary>
    private static bool IsOf(HealthCheck check, string serviceId) =>
        serviceId.Length > 0 && check.ServiceId.Equals(serviceId, StringComparison.OrdinalIgnoreCase);

    private ServiceEntry? Live(string id) =>
        _services.TryGetValue(id, out ServiceEntry? entry) && entry is { Deleted: false, Service: not null } ? entry : null;

    private void NotifyHealthWatchers()
    {
        foreach (Action watcher in Volatile.Read(ref _healthWatchers)) watcher();
    }

    private sealed class HealthSubscription(LocalState state, Action changed) : IDisposable
    {
        public void Dispose()
        {
            lock (state._gate) state._healthWatchers = [.. state._healthWatchers.Where(watcher => watcher != changed)];
        }
    }
}
