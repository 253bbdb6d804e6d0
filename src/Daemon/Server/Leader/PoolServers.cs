using Consul.Fast.Consensus.Autopilot;
using Consul.Fast.Daemon.Pools;
using Consul.Fast.Gossip.Membership;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Daemon.Server.Leader;

/// <summary>Lists the servers in the LAN pool, in any status, together with their catalog metadata. Thread safe.</summary>
internal sealed class PoolServers(IMembership lan, StateStore store)
{
    /// <summary>
    /// Returns one entry per server ID. If several members share an ID, as after a node rename, the member with the healthiest status wins,
    /// because the others are its former names.
    /// </summary>
    public IReadOnlyList<PoolServer> Read()
    {
        Dictionary<string, PoolServer> servers = new(StringComparer.Ordinal);
        ClusterState state = store.Current;
        foreach (Member member in lan.Members.Servers)
        {
            if (!ServerTags.TryRead(member, out ServerTags tags) || tags.Id.Length == 0) continue;
            if (servers.TryGetValue(tags.Id, out PoolServer? other) && Rank(other.Status) >= Rank(member.Status)) continue;
            servers[tags.Id] = new PoolServer(tags, member.Status, Describe(tags, member.Status, state));
        }

        return [.. servers.Values];
    }

    /// <summary>Returns whether a node has sessions, which its deregistration would end.</summary>
    public bool HasSessions(string node) => store.Current.NodeSessions(node, watches: null).Value.Count > 0;

    /// <summary>Returns the name of another server in bootstrap mode, or null if there is none.</summary>
    public string? OtherBootstrapServer(string name)
    {
        foreach (Member member in lan.Members.Servers)
        {
            if (member.Name != name && ServerTags.TryRead(member, out ServerTags tags) && tags.Bootstrap) return member.Name;
        }

        return null;
    }

    private static KnownServer Describe(ServerTags tags, MemberStatus status, ClusterState state) => new(
        tags.Id, tags.ShortName, tags.Address.ToString(), GetStatus(status), tags.Build, tags.RaftVersion, GetMeta(tags.Id, state))
    {
        IsReadReplica = tags.ReadReplica,
    };

    private static SortedMap<string>? GetMeta(string id, ClusterState state) =>
        state.FindNode(id) is { } node && string.Equals(node.Id, id, StringComparison.OrdinalIgnoreCase) ? node.Meta : null;

    private static string GetStatus(MemberStatus status) => status switch
    {
        MemberStatus.Alive or MemberStatus.Leaving => NodeStatus.Alive,
        MemberStatus.Left => NodeStatus.Left,
        MemberStatus.Failed => NodeStatus.Failed,
        _ => NodeStatus.Unknown,
    };

    private static int Rank(MemberStatus status) => status switch
    {
        MemberStatus.Alive => 4,
        MemberStatus.Leaving => 3,
        MemberStatus.Failed => 2,
        MemberStatus.Left => 1,
        _ => 0,
    };
}

/// <param name="Known">The server in the form that the autopilot rules use.</param>
internal sealed record PoolServer(ServerTags Tags, MemberStatus Status, KnownServer Known);
