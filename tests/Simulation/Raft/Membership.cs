using Consul.Fast.Consensus;

namespace Consul.Fast.Simulation.Tests.Raft;

/// <summary>Simulates how a leader reconciles the Raft configuration with gossip membership.</summary>
internal static class Membership
{
    /// <summary>Updates one stale server address in the configuration.</summary>
    public static void CorrectAddresses(SimCluster cluster, SimServer leader)
    {
        foreach (RaftServer member in leader.Core.Latest.Configuration.Servers)
        {
            SimServer server = cluster.Find(member.Id)!;
            if (server.Address == member.Address) continue;
            leader.Change(new ConfigurationChange(ConfigurationChangeKind.AddNonVoter, server.Id, server.Address));
            return;
        }
    }
}
