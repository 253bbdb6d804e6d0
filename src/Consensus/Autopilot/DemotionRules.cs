namespace Consul.Fast.Consensus.Autopilot;

/// <summary>Decides when a voter that has restarted as a read replica loses its vote.</summary>
public static class DemotionRules
{
    /// <summary>
    /// Returns the next read replica to demote, or null. The remaining voters must have a healthy quorum and satisfy the policy's minimum.
    /// </summary>
    /// <param name="configuration">The current configuration, which may be newer than the state.</param>
    public static KnownServer? Next(ClusterConfiguration configuration, AutopilotState state, AutopilotPolicy policy)
    {
        ArgumentNullException.ThrowIfNull(configuration);
        ArgumentNullException.ThrowIfNull(state);
        ArgumentNullException.ThrowIfNull(policy);
        int remaining = HealthRules.CountVoters(configuration) - 1;
        if (remaining < 1 || (ulong)remaining < policy.MinQuorum) return null;
        ServerState[] voters = [.. state.Servers.Where(server => configuration.IsVoter(server.Server.Id))];
        int healthy = voters.Count(static server => server.Healthy);
        return Array.Find(voters, server => server.AwaitsDemotion && healthy - (server.Healthy ? 1 : 0) >= HealthRules.Quorum(remaining))
            ?.Server;
    }
}
