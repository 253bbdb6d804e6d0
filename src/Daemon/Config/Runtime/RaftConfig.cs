namespace Consul.Fast.Daemon.Config.Runtime;

/// <summary>Raft timing and log size settings.</summary>
internal sealed record RaftConfig
{
    /// <summary>Scales the Raft timeouts; 1 to 10. Dev mode uses fixed timeouts instead.</summary>
    public int Multiplier { get; init; } = 5;

    /// <summary>Always 3.</summary>
    public int Protocol { get; init; } = 3;

    /// <summary>How often the snapshot threshold is checked.</summary>
    public TimeSpan SnapshotInterval { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>Number of log entries that triggers a snapshot.</summary>
    public long SnapshotThreshold { get; init; } = 16384;

    /// <summary>Number of log entries retained after a snapshot.</summary>
    public long TrailingLogs { get; init; } = 10240;
}

/// <summary>The initial Autopilot configuration, used only until the cluster has stored one.</summary>
internal sealed record AutopilotConfig
{
    public bool CleanupDeadServers { get; init; } = true;

    public TimeSpan LastContactThreshold { get; init; } = TimeSpan.FromMilliseconds(200);

    /// <summary>Maximum number of log entries by which a healthy server may lag.</summary>
    public ulong MaxTrailingLogs { get; init; } = 250;

    /// <summary>Dead servers are not removed if fewer than this many servers would remain; 0 for no minimum.</summary>
    public uint MinQuorum { get; init; }

    public TimeSpan ServerStabilizationTime { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>Like the other Enterprise Autopilot settings, stored only for Enterprise servers to use.</summary>
    public string RedundancyZoneTag { get; init; } = "";

    public bool DisableUpgradeMigration { get; init; }

    public string UpgradeVersionTag { get; init; } = "";
}
