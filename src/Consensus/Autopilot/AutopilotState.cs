namespace Consul.Fast.Consensus.Autopilot;

/// <summary>The health of a cluster at one moment. Immutable.</summary>
public sealed record AutopilotState
{
    /// <summary>The state before the first health update.</summary>
    public static readonly AutopilotState None = new();

    /// <summary>Time of this leader's first health update, on its monotonic clock; null for <see cref="None"/>.</summary>
    public TimeSpan? FirstUpdateAt { get; init; }

    /// <summary>Whether all servers are healthy.</summary>
    public bool Healthy { get; init; }

    /// <summary>How many healthy voters may fail without an outage.</summary>
    public int FailureTolerance { get; init; }

    /// <summary>The servers in the configuration, sorted by ID.</summary>
    public IReadOnlyList<ServerState> Servers { get; init; } = [];

    /// <summary>The leader's ID, empty for none.</summary>
    public string Leader { get; init; } = "";

    /// <summary>The voters' IDs: the leader first, then healthy voters, longest stable first.</summary>
    public IReadOnlyList<string> Voters { get; init; } = [];

    /// <summary>Returns the server with this ID, or null if it is not in the configuration.</summary>
    public ServerState? Find(string id)
    {
        foreach (ServerState server in Servers)
        {
            if (server.Server.Id == id) return server;
        }

        return null;
    }
}

/// <summary>The inputs for computing the next state, collected at about the same time.</summary>
/// <param name="Now">Wall clock, for display.</param>
/// <param name="Clock">The same moment on the leader's monotonic clock, for durations.</param>
/// <param name="LeaderId">This server's ID.</param>
/// <param name="LastIndex">Index of the leader's last log entry, read before the other servers were queried.</param>
/// <param name="LastTerm">Term of the leader's last log entry.</param>
/// <param name="Known">The servers known to the gossip pool, by ID.</param>
/// <param name="Stats">The servers' Raft stats, by ID. Servers that did not reply in time are absent.</param>
public sealed record AutopilotInputs(
    DateTimeOffset Now,
    TimeSpan Clock,
    AutopilotPolicy Policy,
    ClusterConfiguration Configuration,
    string LeaderId,
    ulong LastIndex,
    ulong LastTerm,
    IReadOnlyDictionary<string, KnownServer> Known,
    IReadOnlyDictionary<string, ServerProgress> Stats);
