using Consul.Fast.Consensus;
using Consul.Fast.Consensus.Autopilot;

namespace Consul.Fast.Simulation.Tests.Raft;

/// <summary>Simulates how a leader reconciles the Raft configuration with gossip membership.</summary>
internal static class Membership
{
    /// <summary>Requests one change that brings the configuration closer to the addresses that the leader knows.</summary>
    /// <returns>False if no change is needed or possible.</returns>
    public static bool CorrectAddresses(SimCluster cluster, SimServer leader)
    {
        ClusterConfiguration configuration = leader.Core.Latest.Configuration;
        foreach (RaftServer member in configuration.Servers)
        {
            if (TryAdd(cluster, leader, cluster.Find(member.Id)!)) return true;
        }

        if (cluster.Shape.ChangesMembers) return false;
        // A removal has broken a circle of exchanged addresses. The removed server is added again, and then promoted.
        foreach (SimServer server in cluster.Servers.Take(cluster.Shape.Voters).Where(server => !configuration.IsVoter(server.Id)))
        {
            if (TryAdd(cluster, leader, server)) return true;
            if (configuration.Servers.FirstOrDefault(member => member.Id == server.Id) is not { } added) continue;
            leader.Change(new ConfigurationChange(ConfigurationChangeKind.AddVoter, added.Id, added.Address));
            return true;
        }

        return false;
    }

    /// <summary>Requests the first step of autopilot's plan for a server, unless that step is the leader's own removal.</summary>
    private static bool TryAdd(SimCluster cluster, SimServer leader, SimServer server)
    {
        ClusterConfiguration configuration = leader.Core.Latest.Configuration;
        if (cluster.Gossip.GetAddress(leader, server.Id) is not { } address) return false;
        IReadOnlyList<RaftServer> moves =
            AdditionRules.FindEarlierMoves(configuration, server.Id, address, id => cluster.Gossip.GetAddress(leader, id));
        AdditionPlan plan = moves is [{ } first, ..]
            ? AdditionRules.Decide(configuration, first.Id, first.Address)
            : AdditionRules.Decide(configuration, server.Id, address);
        if (plan.Change is null || plan.Removals.Contains(leader.Id)) return false;
        // An older peer, or a server that is wiped later, would reply for a voter after its own removal.
        if (plan.Removals.Count > 0 && (cluster.Shape.HasOlderPeers || cluster.Shape.WipesDisks)) return false;
        leader.Change(plan.Removals is [{ } id, ..] ? new ConfigurationChange(ConfigurationChangeKind.Remove, id, "") : plan.Change);
        return true;
    }
}
