using Consul.Fast.Daemon.Config;
using Consul.Fast.Gossip.Membership;

namespace Consul.Fast.Daemon.Pools;

/// <summary>
/// Decides whether an agent has found its cluster in a pool. A successful join does not prove that: the agent may have reached only
/// itself or other new agents, and the members that it found may have gone since. Thread safe.
/// </summary>
/// <param name="wan">Null if there is no WAN pool.</param>
/// <param name="hasLeader">Returns whether this server knows a leader. Not called on a client.</param>
internal sealed class JoinGoal(AgentConfig config, IMembership lan, IMembership? wan, Func<bool> hasLeader)
{
    /// <summary>Returns the IDs in this server's Raft configuration. Not called on a client.</summary>
    public Func<IEnumerable<string>> ListPeers { get; init; } = static () => [];

    /// <summary>
    /// Returns why an agent without <c>retry_join</c> must look for the members of its previous run, or null. Raft needs no gossip, so a
    /// leader does not prove that the servers have met. A single server waits for its clients to come.
    /// </summary>
    public string? CheckFormerMembers()
    {
        if (!config.Server.Enabled || !hasLeader()) return CheckLan();
        IEnumerable<string> known = lan.Members.Servers.Select(static server => server.Tag("id"));
        return ListPeers().Except(known).Any() ? "a Raft peer is not a member" : null;
    }

    /// <summary>Returns why the LAN pool must be joined again, or null if the agent has found its cluster.</summary>
    public string? CheckLan()
    {
        if (!config.Server.Enabled) return lan.Members.Servers.Any(IsLiveServer) ? null : "no server is alive";
        if (!lan.Members.Any(member => member.Status == MemberStatus.Alive && member.Name != lan.Local.Name))
            return "no other agent is alive";
        return hasLeader() ? null : "there is no leader";
    }

    /// <summary>Returns why the WAN pool must be joined again, or null if the server has found the other datacenters.</summary>
    public string? CheckWan()
    {
        if (wan is null) return null;
        (string local, string primary) = (config.Node.Datacenter, config.Node.PrimaryDatacenter);
        string[] others = [.. wan.Members.Where(IsLiveServer).Select(static server => server.Tag("dc")).Where(name => name != local)];
        if (others.Length == 0) return "no server of another datacenter is alive";
        return primary.Length == 0 || primary == local || others.Contains(primary) ? null : "no server of the primary datacenter is alive";
    }

    private static bool IsLiveServer(Member member) => member.Status == MemberStatus.Alive && ServerTags.TryRead(member, out _);
}
