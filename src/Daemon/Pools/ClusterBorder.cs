using Consul.Fast.Gossip.Membership;
using Consul.Fast.Gossip.Node;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Pools;

/// <summary>
/// Keeps the servers of other clusters out: two clusters that meet in one pool would become one Raft configuration with two
/// different logs. Servers name their cluster in a tag. An agent without a log follows the living servers that it knows. Servers
/// without the tag, such as Consul's, count as our own. Thread safe, but for <see cref="Pass"/>.
/// </summary>
/// <param name="own">The cluster of this agent's own log.</param>
/// <param name="everybody">The members of the pool.</param>
internal sealed class ClusterBorder(ClusterIdentity own, Func<IReadOnlyList<Member>> everybody, ILogger logger)
{
    /// <summary>The servers that were passed on to the agent, and whether they are foreign.</summary>
    private readonly Dictionary<string, bool> _judged = new(StringComparer.Ordinal);
    private string _judgedFor = "";
    private volatile View _view = new([], "", "", []);

    /// <summary>The members without servers of other clusters; the same list until something changes.</summary>
    public IReadOnlyList<Member> Members => Look().Ours;

    /// <summary>Why the pool of these members must not be joined with ours; null when it may.</summary>
    public string? MergeRefusal(IReadOnlyList<Member> members)
    {
        string cluster = Look().Cluster;
        foreach (Member member in members)
        {
            // A dead one may belong to an earlier cluster that was bootstrapped again.
            if (member.Status != MemberStatus.Alive || !IsForeign(member, cluster)) continue;
            own.Meet(member.Tag(ServerTags.ClusterTag));
            return $"Member '{member.Name}' part of wrong cluster '{member.Tag(ServerTags.ClusterTag)}' (expected '{cluster}')";
        }

        return null;
    }

    /// <summary>
    /// What an event means to the rest of the agent: a server that turns out to be foreign is gone, and others may have changed
    /// sides with this agent. Called by the one reader of the events.
    /// </summary>
    public IReadOnlyList<MemberEvent> Pass(MemberEvent happened)
    {
        View view = Look();
        if (happened.Member.Tag("role") != "consul" && view.Cluster == _judgedFor) return [happened];
        List<MemberEvent> told = [];
        if (view.Cluster != _judgedFor)
        {
            _judgedFor = view.Cluster;
            foreach (Member member in view.Everybody)
            {
                if (member.Name == happened.Member.Name || !_judged.TryGetValue(member.Name, out bool wasForeign)) continue;
                if (IsForeign(member, view.Cluster) != wasForeign) Judge(new MemberEvent(MemberEventKind.Update, member), view, told);
            }
        }

        Judge(happened, view, told);
        return told;
    }

    private void Judge(MemberEvent happened, View view, List<MemberEvent> told)
    {
        Member member = happened.Member;
        bool isForeign = IsForeign(member, view.Cluster);
        bool isKnown = _judged.TryGetValue(member.Name, out bool wasForeign);
        if (happened.Kind == MemberEventKind.Reap) _judged.Remove(member.Name);
        else if (member.Tag("role") == "consul") _judged[member.Name] = isForeign;
        if (!isForeign)
        {
            told.Add(wasForeign && happened.Kind == MemberEventKind.Update ? happened with { Kind = MemberEventKind.Join } : happened);
            return;
        }

        own.Meet(member.Tag(ServerTags.ClusterTag));
        if (!wasForeign) PoolLog.ForeignServer(logger, member.Name, member.Tag(ServerTags.ClusterTag), view.Cluster);
        if (isKnown && !wasForeign) told.Add(happened with { Kind = MemberEventKind.Reap });
    }

    private static bool IsForeign(Member member, string cluster) =>
        cluster.Length > 0 && member.Tag(ServerTags.ClusterTag) is { Length: > 0 } other && other != cluster;

    private View Look()
    {
        IReadOnlyList<Member> all = everybody();
        string id = own.Id;
        View view = _view;
        if (ReferenceEquals(view.Everybody, all) && view.Own == id) return view;
        string cluster = id.Length > 0 ? id : Followed(all, view.Cluster);
        bool anyForeign = all.Any(member => IsForeign(member, cluster));
        return _view = new View(all, id, cluster, anyForeign ? [.. all.Where(member => !IsForeign(member, cluster))] : all);
    }

    /// <summary>The cluster of the living servers; the one followed so far while any of its servers lives.</summary>
    private static string Followed(IReadOnlyList<Member> all, string present)
    {
        string first = "";
        foreach (Member member in all)
        {
            if (member.Status != MemberStatus.Alive || member.Tag(ServerTags.ClusterTag) is not { Length: > 0 } cluster) continue;
            if (cluster == present) return present;
            if (first.Length == 0) first = cluster;
        }

        return first.Length > 0 ? first : present;
    }

    /// <param name="Own">Id of the own log, from which it was made.</param>
    /// <param name="Cluster">The cluster that this agent belongs to, empty for none.</param>
    private sealed record View(IReadOnlyList<Member> Everybody, string Own, string Cluster, IReadOnlyList<Member> Ours);
}
