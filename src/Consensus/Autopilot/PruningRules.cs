namespace Consul.Fast.Consensus.Autopilot;

/// <summary>Decides which dead servers are removed, in which order, and which are retained for safety.</summary>
public static class PruningRules
{
    /// <summary>Returns whether the servers with these IDs include a quorum of the voters.</summary>
    public static bool KnowsQuorum(ClusterConfiguration configuration, IEnumerable<string> known)
    {
        ArgumentNullException.ThrowIfNull(configuration);
        string[] voters = configuration.ListVoterIds();
        return voters.Intersect(known).Count() >= HealthRules.Quorum(voters.Length);
    }

    /// <summary>
    /// Plans the removals. A configured server is stale if it is not in the gossip pool, and failed if the pool reports it as failed or
    /// left. Non-voters are removed first. Fewer than half of the voters are removed at a time, and the voter count never drops below the
    /// policy's minimum.
    /// </summary>
    public static IReadOnlyList<PruningStep> Plan(
        ClusterConfiguration configuration, IReadOnlyDictionary<string, KnownServer> known, AutopilotPolicy policy)
    {
        ArgumentNullException.ThrowIfNull(configuration);
        ArgumentNullException.ThrowIfNull(known);
        ArgumentNullException.ThrowIfNull(policy);
        List<PruningStep> steps = [];
        if (!policy.CleanupDeadServers) return steps;
        List<Dead> dead = Find(configuration, known);
        foreach (Dead server in dead.Where(static d => !d.HasVote && d.Failed is not null)) steps.Add(server.Removal);
        foreach (Dead server in dead.Where(static d => !d.HasVote && d.Failed is null)) steps.Add(server.Removal);
        int voters = HealthRules.CountVoters(configuration);
        int removable = (voters - 1) / 2;
        IEnumerable<Dead> stale = dead.Where(static d => d.HasVote && d.Failed is null);
        foreach (Dead server in stale.Concat(dead.Where(static d => d.HasVote && d.Failed is not null)))
        {
            if ((ulong)(voters - 1) < policy.MinQuorum)
            {
                steps.Add(server.Removal with { Action = PruningAction.KeepForMinQuorum });
            }
            else if (removable == 0)
            {
                steps.Add(server.Removal with { Action = PruningAction.KeepForQuorum });
            }
            else
            {
                steps.Add(server.Removal);
                removable--;
                voters--;
            }
        }

        return steps;
    }

    /// <summary>Returns the dead servers in the configuration, sorted by ID.</summary>
    private static List<Dead> Find(ClusterConfiguration configuration, IReadOnlyDictionary<string, KnownServer> known)
    {
        List<Dead> dead = [];
        foreach (RaftServer server in configuration.Servers)
        {
            bool isKnown = known.TryGetValue(server.Id, out KnownServer? found);
            if (!isKnown || found!.Status != NodeStatus.Alive)
                dead.Add(new Dead(server.Id, server.Suffrage == Suffrage.Voter, found));
        }

        dead.Sort(static (x, y) => string.CompareOrdinal(x.Id, y.Id));
        return dead;
    }

    /// <param name="Failed">Null if the server is stale.</param>
    private sealed record Dead(string Id, bool HasVote, KnownServer? Failed)
    {
        public PruningStep Removal => new(Failed is null ? PruningAction.Remove : PruningAction.ForceLeave, Id, HasVote, Failed);
    }
}

/// <param name="Failed">The server's gossip data; null if the server is stale.</param>
public sealed record PruningStep(PruningAction Action, string Id, bool HasVote, KnownServer? Failed);

public enum PruningAction
{
    /// <summary>Marks the server as left in the gossip pool, which removes it from the configuration and the catalog.</summary>
    ForceLeave,

    /// <summary>Removes a server that exists only in the Raft configuration.</summary>
    Remove,

    /// <summary>Retains the server, because the voter count would drop below the policy's minimum.</summary>
    KeepForMinQuorum,

    /// <summary>Retains the server, because too many voters would be removed at the same time.</summary>
    KeepForQuorum,
}
