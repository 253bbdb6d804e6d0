namespace Consul.Fast.Consensus.Autopilot;

/// <summary>Decides how a joining server is added to the Raft configuration.</summary>
public static class AdditionRules
{
    private const string TooManyRemovals =
        "Preventing server addition that would require removal of too many servers and cause cluster instability";

    /// <summary>
    /// Returns the servers that must get their new addresses before a server can take over one of their old ones, in order. They keep
    /// their votes that way. Empty if the servers have exchanged their addresses in a circle, which only a removal can break.
    /// </summary>
    /// <param name="findAddress">Returns the address at which the server with an ID is alive, or null.</param>
    public static IReadOnlyList<RaftServer> FindEarlierMoves(
        ClusterConfiguration configuration, string id, string address, Func<string, string?> findAddress)
    {
        ArgumentNullException.ThrowIfNull(configuration);
        ArgumentNullException.ThrowIfNull(findAddress);
        List<RaftServer> moves = [];
        while (configuration.Servers.FirstOrDefault(server => server.Address == address) is { } holder)
        {
            if (holder.Id == id || moves.Exists(moved => moved.Id == holder.Id)) return [];
            if (findAddress(holder.Id) is not { } next || next == address) break;
            address = next;
            moves.Insert(0, holder with { Address = next });
        }

        return moves;
    }

    /// <summary>
    /// Plans the addition of a server. An existing server with the same ID keeps its vote and gets the new address. Other servers with that
    /// address must be permanently gone, so they are removed first, unless that would remove too many voters. A new server starts as a
    /// non-voter.
    /// </summary>
    public static AdditionPlan Decide(ClusterConfiguration configuration, string id, string address)
    {
        ArgumentNullException.ThrowIfNull(configuration);
        bool hasVote = false;
        List<string> voters = [], others = [];
        foreach (RaftServer server in configuration.Servers)
        {
            if (server.Id == id && server.Address == address) return AdditionPlan.Nothing;
            if (server.Id == id) hasVote = server.Suffrage is Suffrage.Voter or Suffrage.Staging;
            else if (server.Address == address) (server.Suffrage == Suffrage.Voter ? voters : others).Add(server.Id);
        }

        int total = HealthRules.CountVoters(configuration);
        if (voters.Count > total - HealthRules.Quorum(total)) return new AdditionPlan(TooManyRemovals, [], null);
        ConfigurationChangeKind kind = hasVote ? ConfigurationChangeKind.AddVoter : ConfigurationChangeKind.AddNonVoter;
        return new AdditionPlan(null, [.. voters, .. others], new ConfigurationChange(kind, id, address));
    }
}

/// <param name="Error">Why the server cannot be added, or null.</param>
/// <param name="Removals">IDs of the servers to remove first, in order.</param>
/// <param name="Change">Null when there is nothing to do.</param>
public sealed record AdditionPlan(string? Error, IReadOnlyList<string> Removals, ConfigurationChange? Change)
{
    public static readonly AdditionPlan Nothing = new(null, [], null);
}
