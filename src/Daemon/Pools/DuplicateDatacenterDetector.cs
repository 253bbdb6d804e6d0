using Consul.Fast.Gossip.Membership;

namespace Consul.Fast.Daemon.Pools;

/// <summary>
/// Detects servers that claim this datacenter in the WAN pool but never join its LAN pool. They belong to another cluster with the same
/// datacenter name; other datacenters treat the two as one, and get replies from either. Pure; not thread safe.
/// </summary>
internal sealed class DuplicateDatacenterDetector(string datacenter)
{
    /// <summary>A grace period, because a starting server joins one pool before the other.</summary>
    private static readonly TimeSpan ReportDelay = TimeSpan.FromMinutes(3);

    private readonly Dictionary<string, TimeSpan> _since = new(StringComparer.Ordinal);
    private readonly HashSet<string> _reported = new(StringComparer.Ordinal);

    /// <summary>Returns the servers to report. Each server is reported only once, unless it disappears and returns.</summary>
    public IReadOnlyList<ServerTags> Find(IReadOnlyList<Member> lan, IReadOnlyList<Member> wan, TimeSpan now)
    {
        Dictionary<string, ServerTags> foreignServers = FindForeignServers(lan, wan);
        foreach (string removed in _since.Keys.Where(name => !foreignServers.ContainsKey(name)).ToArray())
        {
            _since.Remove(removed);
            _reported.Remove(removed);
        }

        List<ServerTags> found = [];
        foreach ((string name, ServerTags server) in foreignServers)
        {
            _since.TryAdd(name, now);
            if (now - _since[name] >= ReportDelay && _reported.Add(name)) found.Add(server);
        }

        return found;
    }

    private Dictionary<string, ServerTags> FindForeignServers(IReadOnlyList<Member> lan, IReadOnlyList<Member> wan)
    {
        HashSet<string> own = [.. lan.Select(static member => member.Name)];
        var foreignServers = new Dictionary<string, ServerTags>(StringComparer.Ordinal);
        foreach (Member member in wan)
        {
            if (member.Status != MemberStatus.Alive || !ServerTags.TryRead(member, out ServerTags server)) continue;
            if (server.Datacenter == datacenter && !own.Contains(server.ShortName)) foreignServers.Add(member.Name, server);
        }

        return foreignServers;
    }
}
