using Consul.Fast.Consensus.Core;

namespace Consul.Fast.Consensus.Autopilot;

/// <summary>Computes server health and the cluster's failure tolerance.</summary>
public static class HealthRules
{
    /// <summary>Computes the next state. The result's leader is empty if the leader is not in the configuration.</summary>
    public static AutopilotState Next(AutopilotState previous, AutopilotInputs inputs)
    {
        ArgumentNullException.ThrowIfNull(previous);
        ArgumentNullException.ThrowIfNull(inputs);
        List<ServerState> servers = new(inputs.Configuration.Servers.Count);
        foreach (RaftServer server in inputs.Configuration.Servers) servers.Add(Next(server, previous.Find(server.Id), inputs));
        servers.Sort(static (x, y) => string.CompareOrdinal(x.Server.Id, y.Server.Id));
        List<ServerState> voters = servers.FindAll(static s => s.HasVote);
        voters.Sort(CompareVoters);
        int healthyVoters = voters.Count(static s => s.Healthy);
        return new AutopilotState
        {
            FirstUpdateAt = previous.FirstUpdateAt ?? inputs.Clock,
            Healthy = servers.TrueForAll(static s => s.Healthy),
            FailureTolerance = Math.Max(0, healthyVoters - Quorum(voters.Count)),
            Servers = servers,
            Leader = voters.Find(static s => s.Role == AutopilotRole.Leader)?.Server.Id ?? "",
            Voters = [.. voters.Select(static s => s.Server.Id)],
        };
    }

    /// <summary>Returns the quorum size for a number of voters.</summary>
    internal static int Quorum(int voters) => (voters / 2) + 1;

    internal static int CountVoters(ClusterConfiguration configuration) => ConfigurationRules.CountVoters(configuration);

    private static ServerState Next(RaftServer server, ServerState? prior, AutopilotInputs inputs)
    {
        // The gossip pool eventually reaps a server that has left; its last known data still identifies it to operators.
        KnownServer known = inputs.Known.TryGetValue(server.Id, out KnownServer? found)
            ? found
            : (prior?.Server ?? new KnownServer(server.Id, "", "", "")) with { Status = NodeStatus.Left };
        ServerProgress stats = inputs.Stats.TryGetValue(server.Id, out ServerProgress reported) ? reported : prior?.Stats ?? default;
        bool healthy = IsHealthy(known, stats, inputs);
        (DateTimeOffset since, TimeSpan at) = prior is not null && prior.Healthy == healthy
            ? (prior.StableSince, prior.StableAt) : (inputs.Now, inputs.Clock);
        return new ServerState(known with { Address = server.Address }, GetRole(server, inputs.LeaderId), stats, healthy, since)
        {
            StableAt = at,
            NodeType = known.IsReadReplica ? ServerState.ReadReplicaType : ServerState.VoterType,
        };
    }

    private static bool IsHealthy(KnownServer known, ServerProgress stats, AutopilotInputs inputs)
    {
        if (known.Status != NodeStatus.Alive) return false;
        if (stats.LastContactNs < 0 || stats.LastContactNs > inputs.Policy.LastContactThresholdNs) return false;
        if (stats.LastTerm != inputs.LastTerm) return false;
        ulong trailing = inputs.LastIndex > stats.LastIndex ? inputs.LastIndex - stats.LastIndex : 0;
        return trailing <= inputs.Policy.MaxTrailingLogs;
    }

    private static string GetRole(RaftServer server, string leaderId)
    {
        if (server.Id == leaderId) return AutopilotRole.Leader;
        return server.Suffrage switch
        {
            Suffrage.Voter => AutopilotRole.Voter,
            Suffrage.NonVoter => AutopilotRole.NonVoter,
            Suffrage.Staging => AutopilotRole.Staging,
            _ => AutopilotRole.None,
        };
    }

    /// <summary>Orders healthy servers by longest stable first, and unhealthy servers by most recently failed first.</summary>
    private static int CompareVoters(ServerState x, ServerState y)
    {
        if (x.Role != y.Role) return x.Role == AutopilotRole.Leader ? -1 : 1;
        if (x.Healthy != y.Healthy) return x.Healthy ? -1 : 1;
        int order = x.Healthy ? x.StableAt.CompareTo(y.StableAt) : y.StableAt.CompareTo(x.StableAt);
        return order != 0 ? order : string.CompareOrdinal(x.Server.Id, y.Server.Id);
    }
}
