using System.Collections.Concurrent;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Net.Metrics;

namespace Consul.Fast.Daemon.Cache.Groups;

/// <summary>A configured group, with the state that all its lookups share. Thread safe.</summary>
internal sealed class DatacenterGroup(DatacenterGroupConfig config, IMetrics metrics, TimeProvider time)
{
    private readonly ConcurrentDictionary<string, GroupMember> _byName = new(StringComparer.Ordinal);
    private readonly IMetricSeries _lookups =
        metrics.Series(MetricKind.Counter, "datacenter_group.lookups", new MetricLabel("group", config.Name));

    private volatile Expansion? _expansion;

    public DatacenterGroupConfig Config => config;

    /// <summary>Separate from the agent cache's count, so that a local blocking query causes no RPC to another datacenter.</summary>
    public Wakeups Wakeups { get; } = new();

    /// <summary>The members at the time of the last lookup.</summary>
    public IReadOnlyList<GroupMember> LastMembers => _expansion?.Members ?? [];

    /// <summary>Returns the members sorted by name, as the same array until the known datacenters change.</summary>
    /// <param name="known">The result of <see cref="KnownDatacenters.GetAsync"/>.</param>
    public GroupMember[] GetMembers(string[] known)
    {
        if (_expansion is { } last && ReferenceEquals(last.Known, known)) return last.Members;
        IEnumerable<string> names = config.NamedMembers.Union(config.HasWildcard ? known : []).Order(StringComparer.Ordinal);
        GroupMember[] members = [.. names.Select(name => _byName.GetOrAdd(name, CreateMember))];
        _expansion = new Expansion(known, members);
        return members;
    }

    public void CountLookup() => _lookups.Record(1);

    private GroupMember CreateMember(string name) => new(
        name,
        metrics.Series(
            MetricKind.Counter, "datacenter_group.missing", new MetricLabel("group", config.Name), new MetricLabel("member", name)),
        time);

    private sealed record Expansion(string[] Known, GroupMember[] Members);
}
