using Consul.Fast.Gossip.Membership;
using Consul.Fast.Gossip.Node;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Pools;

/// <summary>
/// Hides foreign servers of a gossip pool from the rest of the agent, by the cluster ID in their tags. Servers that
/// <c>operator raft recover</c> abandoned are foreign in both pools. In the LAN pool, so are the servers of any other cluster; an
/// agent without a log belongs to the cluster of the live servers it knows. Servers without the tag, such as Consul's, are not
/// hidden, and the leader inspects them before it adds them to Raft. Thread safe, except for <see cref="Pass"/>.
/// </summary>
/// <param name="own">The cluster that this agent's Raft log belongs to.</param>
/// <param name="allMembers">Returns all members of the pool.</param>
/// <param name="isWan">Whether this is the WAN pool, which contains the clusters of all datacenters.</param>
internal sealed class ForeignServerFilter(ClusterIdentity own, Func<MemberList> allMembers, ILogger logger, bool isWan = false)
{
    /// <summary>The servers seen in events, and whether each was foreign then.</summary>
    private readonly Dictionary<string, bool> _classified = new(StringComparer.Ordinal);
    private Rule _classifiedBy = Rule.None;
    private volatile View _view = new([], Rule.None, []);

    /// <summary>The members without the foreign servers.</summary>
    public MemberList Members
    {
        get
        {
            MemberList members = allMembers();
            foreach (Member server in GetView(members).Foreign) members = members.Without(server);
            return members;
        }
    }

    /// <summary>Returns why the pool of these members must not be merged with this pool, or null if the merge is allowed.</summary>
    /// <remarks>
    /// A recovered cluster does merge with its abandoned servers. That is how those servers and their clients learn of the recovery.
    /// </remarks>
    public string? ValidateMerge(IReadOnlyList<Member> members)
    {
        string cluster = GetView(allMembers()).Rule.Cluster;
        if (cluster.Length == 0) return null;
        foreach (Member member in members)
        {
            // A dead server may belong to an earlier cluster that was bootstrapped again.
            if (member.Status != MemberStatus.Alive || GetCluster(member) is not { Length: > 0 } other) continue;
            if (other == cluster || ClusterId.Supersedes(other, cluster) || ClusterId.Supersedes(cluster, other)) continue;
            return $"Member '{member.Name}' part of wrong cluster '{other}' (expected '{cluster}')";
        }

        return null;
    }

    /// <summary>
    /// Translates an event for the rest of the agent: a server that turns foreign is reaped, and one that stops being foreign joins.
    /// Called by the single reader of the pool's events.
    /// </summary>
    public IReadOnlyList<MemberEvent> Pass(MemberEvent memberEvent)
    {
        View view = GetView(allMembers());
        if (!memberEvent.Member.IsServer && view.Rule == _classifiedBy) return [memberEvent];
        List<MemberEvent> passed = [];
        if (view.Rule != _classifiedBy)
        {
            _classifiedBy = view.Rule;
            foreach (Member member in view.Servers)
            {
                if (member.Name == memberEvent.Member.Name || !_classified.TryGetValue(member.Name, out bool wasForeign)) continue;
                if (view.Rule.IsForeign(member) != wasForeign) Classify(new MemberEvent(MemberEventKind.Update, member), view.Rule, passed);
            }
        }

        Classify(memberEvent, view.Rule, passed);
        return passed;
    }

    private static string GetCluster(Member member) => member.Tag(ServerTags.ClusterTag);

    private void Classify(MemberEvent memberEvent, Rule rule, List<MemberEvent> passed)
    {
        Member member = memberEvent.Member;
        bool isForeign = rule.IsForeign(member);
        bool isKnown = _classified.TryGetValue(member.Name, out bool wasForeign);
        if (memberEvent.Kind == MemberEventKind.Reap) _classified.Remove(member.Name);
        else if (member.IsServer) _classified[member.Name] = isForeign;
        if (!isForeign)
        {
            passed.Add(
                wasForeign && memberEvent.Kind == MemberEventKind.Update ? memberEvent with { Kind = MemberEventKind.Join } : memberEvent);
            return;
        }

        if (wasForeign) return;
        if (rule.IsSuperseded(GetCluster(member))) PoolLog.AbandonedServer(logger, member.Name, GetCluster(member));
        else PoolLog.ForeignServer(logger, member.Name, GetCluster(member), rule.Cluster);
        if (isKnown) passed.Add(memberEvent with { Kind = MemberEventKind.Reap });
    }

    private View GetView(MemberList members)
    {
        IReadOnlyList<Member> servers = members.Servers;
        string id = own.Id;
        View view = _view;
        if (ReferenceEquals(view.Servers, servers) && view.Rule.Own == id && ReferenceEquals(view.Rule.Known, own.Known.Ids)) return view;
        Member[] tagged = [.. servers.Where(static member => GetCluster(member).Length > 0)];
        foreach (Member server in tagged) own.Known.Observe(GetCluster(server));
        var rule = new Rule(id, isWan ? "" : id, own.Known.Ids);
        if (!isWan && id.Length == 0) rule = rule with { Cluster = ChooseCluster(tagged, rule, view.Rule.Cluster) };
        return _view = new View(servers, rule, [.. tagged.Where(rule.IsForeign)]);
    }

    /// <summary>
    /// Chooses the cluster of an agent without a log. Keeps the current cluster unless only another cluster has live servers, and never
    /// chooses an abandoned cluster.
    /// </summary>
    private static string ChooseCluster(Member[] tagged, Rule rule, string current)
    {
        string[] alive =
        [
            .. tagged.Where(static server => server.Status == MemberStatus.Alive).Select(GetCluster)
                .Where(cluster => !rule.IsSuperseded(cluster)),
        ];
        if (alive.Length > 0) return alive.Contains(current) ? current : alive[0];
        return rule.IsSuperseded(current) ? "" : current;
    }

    /// <summary>Decides which servers are foreign.</summary>
    /// <param name="Own">The cluster ID of this agent's Raft log; empty if there is none.</param>
    /// <param name="Cluster">The only cluster that is accepted, empty to accept any.</param>
    /// <param name="Known">See <see cref="KnownClusters.Ids"/>.</param>
    private sealed record Rule(string Own, string Cluster, IReadOnlyList<string> Known)
    {
        public static readonly Rule None = new("", "", []);

        public bool IsSuperseded(string cluster) => Known.Any(known => ClusterId.Supersedes(known, cluster));

        public bool IsForeign(Member member) => GetCluster(member) is { Length: > 0 } other && other != Own
            && ((Cluster.Length > 0 && other != Cluster) || IsSuperseded(other));
    }

    private sealed record View(IReadOnlyList<Member> Servers, Rule Rule, Member[] Foreign);
}
