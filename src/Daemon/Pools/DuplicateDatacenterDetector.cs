using Consul.Fast.Gossip.Membership;

namespace Consul.Fast.Daemon.Pools;

/// <summary>
/// Finds servers that claim this datacenter in the WAN pool but never come into its LAN pool: those of another cluster with the same
/// name. Other datacenters take both for one and get answers of either. Pure; one caller at a time.
/// </summary>
internal sealed class DuplicateDatacenterDetector(string datacenter)
{
    /// <summary>A server that has just started is in one pool before it is in the other.</summary>
    private static readonly TimeSpan ReportDelay = TimeSpan.FromMinutes(3);

    private readonly Dictionary<string, TimeSpan> _since = new(StringComparer.Ordinal);
    private readonly HashSet<string> _told = new(StringComparer.Ordinal);

    /// <summary>Servers to tell of now; each is told of once, until it is gone.</summary>
    public IReadOnlyList<ServerTags> Find(IReadOnlyList<Member> lan, IReadOnlyList<Member> wan, TimeSpan now)
    {
        Dictionary<string, ServerTags> strangers = Strangers(lan, wan);
        foreach (string gone in _since.Keys.Where(name => !strangers.ContainsKey(name)).ToArray())
        {
            _since.Remove(gone);
            _told.Remove(gone);
        }

        List<ServerTags> found = [];
        foreach ((string name, ServerTags server) in strangers)
        {
            _since.TryAdd(name, now);
            if (now - _since[name] >= ReportDelay && _told.Add(name)) found.Add(server);
        }

        return found;
    }

    private Dictionary<string, ServerTags> Strangers(IReadOnlyList<Member> lan, IReadOnlyList<Member> wan)
    {
        HashSet<string> own = [.. lan.Select(static member => member.Name)];
        var strangers = new Dictionary<string, ServerTags>(StringComparer.Ordinal);
        foreach (Member member in wan)
        {
            if (member.Status != MemberStatus.Alive || !ServerTags.TryRead(member, out ServerTags server)) continue;
            if (server.Datacenter == datacenter && !own.Contains(server.ShortName)) strangers.Add(member.Name, server);
        }

        return strangers;
    }
}
