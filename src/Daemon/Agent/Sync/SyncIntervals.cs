namespace Consul.Fast.Daemon.Agent.Sync;

/// <summary>The anti-entropy intervals. Each wait has a random part, which grows with the cluster.</summary>
internal sealed record SyncIntervals
{
    /// <summary>Up to this cluster size, the retries after an outage are not slowed down.</summary>
    private const double QuickRetryMembers = 1000;

    /// <summary>The interval between full syncs.</summary>
    public TimeSpan Full { get; init; } = TimeSpan.FromSeconds(60);

    /// <summary>The retry interval after a sync that was rejected or rate limited.</summary>
    public TimeSpan Retry { get; init; } = TimeSpan.FromSeconds(15);

    /// <summary>The shortest delay after a sync that did not reach a leader.</summary>
    public TimeSpan Outage { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>The maximum random delay after a new server is seen, before scaling.</summary>
    public TimeSpan ServerUp { get; init; } = TimeSpan.FromSeconds(3);

    /// <summary>
    /// Returns the delay after a sync that did not reach a leader. It grows linearly, so that all agents together start fewer than 500
    /// retries a second in a cluster of any size.
    /// </summary>
    /// <param name="chance">A random value between 0 and 1.</param>
    public TimeSpan GetOutageDelay(int members, double chance) => Outage * (1 + (4 * Math.Max(1, members / QuickRetryMembers) * chance));
}
