using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Telemetry;
using Consul.Fast.Net.Metrics;

namespace Consul.Fast.Daemon.Cache.Groups;

/// <summary>Decides whether a name means one of the agent's groups, which <see cref="GroupReader"/> then reads. Thread safe.</summary>
/// <param name="datacenter">The agent's datacenter.</param>
internal sealed class DatacenterGroups(KnownDatacenters known, string datacenter, IMetrics metrics, TimeProvider time)
{
    /// <summary>The names of the sections that <see cref="GetStats"/> returns. Each maps a group to a list of its members.</summary>
    public const string MembersStats = "datacenter_groups";
    public const string UnavailableStats = "datacenter_groups_unavailable";
    public const string DeniedStats = "datacenter_groups_denied";

    private volatile Dictionary<string, DatacenterGroup> _groups = [];

    public bool IsEmpty => _groups.Count == 0;

    /// <summary>Returns whether a name is configured as a group. A datacenter with the same name still takes precedence.</summary>
    public bool IsConfigured(string name) => Find(name) is not null;

    /// <summary>Returns the group that a name means, with its current members; null if it means a datacenter.</summary>
    public async ValueTask<RpcResult<ResolvedGroup?>> ResolveAsync(string name)
    {
        if (Find(name) is not { } group) return RpcResult<ResolvedGroup?>.Ok(null);
        RpcResult<string[]> datacenters = await known.GetAsync();
        if (datacenters.Error is { } error) return RpcResult<ResolvedGroup?>.Fail(error);
        return RpcResult<ResolvedGroup?>.Ok(
            datacenters.Value.Contains(name) ? null : new ResolvedGroup(group, group.GetMembers(datacenters.Value)));
    }

    /// <summary>Replaces the groups. An unchanged group keeps its state.</summary>
    public void Reload(IReadOnlyList<DatacenterGroupConfig> groups) => _groups = groups.ToDictionary(
        static config => config.Name,
        config => _groups.GetValueOrDefault(config.Name) is { } running && running.Config.Members.SequenceEqual(config.Members)
            ? running : new DatacenterGroup(config, metrics, time),
        StringComparer.Ordinal);

    public IEnumerable<StatGroup> GetStats()
    {
        DatacenterGroup[] groups = [.. _groups.Values.OrderBy(static group => group.Config.Name, StringComparer.Ordinal)];
        StatGroup[] sections =
        [
            List(MembersStats, static each => each.Config.Members),
            List(UnavailableStats, static each => from member in each.LastMembers where member.IsUnavailable select member.Name),
            List(DeniedStats, static each => from member in each.LastMembers where member.HasDenied select member.Name),
        ];
        return sections.Where(static section => section.Values.Count > 0);

        StatGroup List(string section, Func<DatacenterGroup, IEnumerable<string>> getNames) => new(
            section,
            [
                .. groups.Select(group => KeyValuePair.Create(group.Config.Name, string.Join(", ", getNames(group))))
                    .Where(static pair => pair.Value.Length > 0),
            ]);
    }

    private DatacenterGroup? Find(string name) =>
        name != datacenter && _groups.TryGetValue(name, out DatacenterGroup? group) ? group : null;
}

/// <summary>A group with its members at one time.</summary>
internal readonly record struct ResolvedGroup(DatacenterGroup Group, GroupMember[] Members);
