namespace Consul.Fast.Consensus.Autopilot;

/// <summary>The Autopilot settings. Stored in the cluster state, so they are the same on all servers.</summary>
public sealed record AutopilotPolicy
{
    /// <summary>Whether dead servers are removed.</summary>
    public bool CleanupDeadServers { get; init; } = true;

    /// <summary>A server whose last contact with the leader is older than this many nanoseconds is unhealthy.</summary>
    public long LastContactThresholdNs { get; init; } = 200_000_000;

    /// <summary>A server whose log trails the leader's by more than this many entries is unhealthy.</summary>
    public ulong MaxTrailingLogs { get; init; } = 250;

    /// <summary>Dead voters are not removed if fewer voters than this would remain; 0 for no minimum.</summary>
    public ulong MinQuorum { get; init; }

    /// <summary>How long a server must be healthy before it is promoted to voter.</summary>
    public TimeSpan StabilizationTime { get; init; } = TimeSpan.FromSeconds(10);
}
