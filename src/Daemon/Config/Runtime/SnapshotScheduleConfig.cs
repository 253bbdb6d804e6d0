using Consul.Fast.Daemon.Config.Schema;

namespace Consul.Fast.Daemon.Config.Runtime;

/// <summary>Settings for the snapshots that a server saves automatically.</summary>
internal sealed record SnapshotScheduleConfig
{
    /// <summary>The snapshot directory; empty to disable scheduled snapshots.</summary>
    public string Path { get; init; } = "";

    public TimeSpan Interval { get; init; } = KeyDefaults.Duration("snapshot_schedule.interval");

    /// <summary>Number of snapshots to retain; 0 for all.</summary>
    public int Retain { get; init; } = KeyDefaults.Int("snapshot_schedule.retain");

    /// <summary>How long snapshots are retained; zero for indefinitely. The newest snapshot is always retained.</summary>
    public TimeSpan RetainTime { get; init; }
}
