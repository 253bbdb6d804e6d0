using Consul.Fast.Gossip.Membership;
using Consul.Fast.Gossip.Node;

namespace Consul.Fast.Daemon.Pools;

/// <summary>
/// Decides which nodes may join the LAN pool: agents of the same datacenter and segment, with unique node IDs. Fast enough to run on the
/// pool's event loop.
/// </summary>
/// <param name="border">Rejects merges with the pools of other clusters.</param>
internal sealed class LanAdmission(string node, string nodeId, string datacenter, ForeignServerFilter border) : IPoolAdmission
{
    /// <summary>The default segment. Other network segments are not supported.</summary>
    private const string Segment = "";

    /// <summary>Older agents used their host's ID as the node ID, so several agents could share one.</summary>
    private static readonly Version s_uniqueIdsSince = new(0, 8, 5);

    /// <inheritdoc/>
    /// <remarks>
    /// A single server of another cluster is admitted, so that all members learn when such a server has replaced one of this cluster's.
    /// </remarks>
    public bool Admits(Member candidate) => Validate([candidate]) is null;

    public bool AdmitsMerge(IReadOnlyList<Member> members) => ValidateMerge(members) is null;

    /// <summary>Returns why the pool of these members must not be merged with this pool, or null if the merge is allowed.</summary>
    public string? ValidateMerge(IReadOnlyList<Member> members) => Validate(members) ?? border.ValidateMerge(members);

    private string? Validate(IReadOnlyList<Member> members)
    {
        var names = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (Member member in members)
        {
            string id = member.Tag("id");
            if (id.Length > 0)
            {
                if (member.Status == MemberStatus.Left) continue;
                if (IdConflict(member, id, names) is { } conflict) return conflict;
            }

            if (FindLocationError(member) is { } error) return error;
        }

        return null;
    }

    private string? IdConflict(Member member, string id, Dictionary<string, string> names)
    {
        if (id == nodeId && member.Name != node)
            return $"Member '{member.Name}' has conflicting node ID '{id}' with this agent's ID";
        if (names.TryGetValue(id, out string? other))
            return $"Member '{member.Name}' has conflicting node ID '{id}' with member '{other}'";
        if (BuildVersion.TryFind(member.Tag("build"), out string version) && BuildVersion.IsAtLeast(version, s_uniqueIdsSince))
            names[id] = member.Name;
        return null;
    }

    private string? FindLocationError(Member member)
    {
        bool isAgent = member.Tag("role") == "node" || ServerTags.TryRead(member, out _);
        string elsewhere = member.Tag("dc");
        if (isAgent && elsewhere != datacenter) return $"Member '{member.Name}' part of wrong datacenter '{elsewhere}'";
        string segment = member.Tag("segment");
        return segment == Segment ? null : $"Member '{member.Name}' part of wrong segment '{segment}' (expected '{Segment}')";
    }
}
