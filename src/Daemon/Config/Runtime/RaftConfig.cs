using Consul.Fast.Daemon.Config.Schema;

namespace Consul.Fast.Daemon.Config.Runtime;

/// <summary>Raft timing and log size settings.</summary>
internal sealed record RaftConfig
{
    /// <summary>Scales the Raft timeouts; 1 to 10. Dev mode uses fixed timeouts instead.</summary>
    public int Multiplier { get; init; } = KeyDefaults.Int("performance.raft_multiplier");

    /// <summary>Always 3.</summary>
    public int Protocol { get; init; } = KeyDefaults.Int("raft_protocol");

    /// <summary>How often the snapshot threshold is checked.</summary>
    public TimeSpan SnapshotInterval { get; init; } = KeyDefaults.Duration("raft_snapshot_interval");

    /// <summary>Number of log entries that triggers a snapshot.</summary>
    public long SnapshotThreshold { get; init; } = KeyDefaults.Int("raft_snapshot_threshold");

    /// <summary>Number of log entries retained after a snapshot.</summary>
    public long TrailingLogs { get; init; } = KeyDefaults.Int("raft_trailing_logs");
}

/// <summary>The initial Autopilot configuration, used only until the cluster has stored one.</summary>
internal sealed record AutopilotConfig
{
    public bool CleanupDeadServers { get; init; } = KeyDefaults.Flag("autopilot.cleanup_dead_servers");

    public TimeSpan LastContactThreshold { get; init; } = KeyDefaults.Duration("autopilot.last_contact_threshold");

    /// <summary>Maximum number of log entries by which a healthy server may lag.</summary>
    public ulong MaxTrailingLogs { get; init; } = (ulong)KeyDefaults.Int("autopilot.max_trailing_logs");

    /// <summary>Dead servers are not removed if fewer than this many servers would remain; 0 for no minimum.</summary>
    public uint MinQuorum { get; init; }

    public TimeSpan ServerStabilizationTime { get; init; } = KeyDefaults.Duration("autopilot.server_stabilization_time");

    /// <summary>Like the other Enterprise Autopilot settings, stored only for Enterprise servers to use.</summary>
    public string RedundancyZoneTag { get; init; } = "";

    public bool DisableUpgradeMigration { get; init; }

    public string UpgradeVersionTag { get; init; } = "";
}
