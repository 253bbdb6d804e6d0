using Consul.Fast.Net.Timers;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Checks;

/// <summary>
/// All alias checks for local services. They are evaluated together, after every local change and at least once a minute, so that a change
/// costs one pass over the checks regardless of the number of aliases. Thread safe.
/// </summary>
/// <remarks>
/// An alias that is covered by another alias contributes the checks it refers to, not its own last result. Otherwise, aliases that cover
/// each other, as all node-level aliases do, would keep each other critical forever.
/// </remarks>
internal sealed class LocalAliases(TimerWheel wheel, IAliasSource source, ICheckNotifier notifier) : TimerEntry, IThreadPoolWorkItem
{
    private const string ServersOwn = "consul";
    private static readonly TimeSpan Reevaluation = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new();
    private readonly Dictionary<string, LocalAliasCheck> _aliases = new(StringComparer.Ordinal);
    private IDisposable? _subscription;
    private int _queued;

    public void Add(LocalAliasCheck alias)
    {
        lock (_gate)
        {
            _aliases[alias.Type.CheckId] = alias;
            _subscription ??= source.OnHealthChanged(Queue);
        }

        Queue();
    }

    /// <summary>Removes an alias. No result is published for it afterwards.</summary>
    public void Remove(LocalAliasCheck alias)
    {
        lock (_gate)
        {
            if (!IsCurrent(alias)) return;
            _aliases.Remove(alias.Type.CheckId);
            if (_aliases.Count > 0) return;
            _subscription?.Dispose();
            _subscription = null;
            wheel.Cancel(this);
        }
    }

    protected override void OnTimer() => Queue();

    void IThreadPoolWorkItem.Execute()
    {
        // Reset first: a change during the evaluation must queue another one.
        Volatile.Write(ref _queued, 0);
        Dictionary<string, LocalAliasCheck> aliases;
        lock (_gate) aliases = new(_aliases, StringComparer.Ordinal);
        ILookup<string, HealthCheck> checks = source.Checks().ToLookup(static check => check.ServiceId, StringComparer.Ordinal);
        foreach (LocalAliasCheck alias in aliases.Values)
        {
            (string status, string output) = Evaluate(alias, aliases, checks);
            lock (_gate)
            {
                if (IsCurrent(alias)) notifier.UpdateCheck(alias.Type.CheckId, status, output);
            }
        }

        lock (_gate)
        {
            if (_aliases.Count > 0) wheel.Schedule(this, Reevaluation);
        }
    }

    /// <param name="aliases">All aliases, by check ID.</param>
    /// <param name="checks">All checks, by service ID; node-level checks are under the empty ID.</param>
    private (string Status, string Output) Evaluate(
        LocalAliasCheck alias, Dictionary<string, LocalAliasCheck> aliases, ILookup<string, HealthCheck> checks)
    {
        if (Missing(alias) is { } missing) return (CheckStatus.Critical, missing);
        // An alias that names the node also depends on the node's Serf health, which is passing as long as this agent runs.
        var health = new AliasHealth(alias.Type.AliasNode.Length > 0 ? AliasHealth.AllPassing : AliasHealth.NoChecks);
        var services = new List<string> { "" };
        var seen = new HashSet<string>(StringComparer.Ordinal) { "" };
        if (seen.Add(alias.Type.AliasService)) services.Add(alias.Type.AliasService);
        for (int i = 0; i < services.Count; i++)
        {
            foreach (HealthCheck check in checks[services[i]])
            {
                if (!aliases.TryGetValue(check.CheckId, out LocalAliasCheck? other)) health.Add(check.Name, check.Status, check.Output);
                else if (Missing(other) is { } reason) health.Add(check.Name, CheckStatus.Critical, reason);
                else if (seen.Add(other.Type.AliasService)) services.Add(other.Type.AliasService);
            }
        }

        return (health.Status, health.Output);

        string? Missing(LocalAliasCheck of)
        {
            (string node, string service) = (of.Type.AliasNode, of.Type.AliasService);
            if (service.Length == 0 || checks.Contains(service) || source.ServiceExists(service)) return null;
            // The leader registers the "consul" service in the catalog only, so it is never in the local state.
            return node.Length > 0 && service == ServersOwn ? null : AliasHealth.Missing(service, node);
        }
    }

    private bool IsCurrent(LocalAliasCheck alias) =>
        _aliases.TryGetValue(alias.Type.CheckId, out LocalAliasCheck? current) && ReferenceEquals(current, alias);

    private void Queue()
    {
        if (Interlocked.Exchange(ref _queued, 1) == 0) ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
    }
}
