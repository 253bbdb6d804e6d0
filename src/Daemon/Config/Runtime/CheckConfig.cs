using Consul.Fast.Daemon.Config.Schema;

namespace Consul.Fast.Daemon.Config.Runtime;

/// <summary>Settings for running checks and syncing with the catalog.</summary>
internal sealed record CheckConfig
{
    /// <summary>Whether script checks can be registered through the HTTP API.</summary>
    public bool EnableRemoteScripts { get; init; }

    /// <summary>Whether script checks can be defined in configuration files.</summary>
    public bool EnableLocalScripts { get; init; }

    /// <summary>Delay before syncing updates that change only the output; zero syncs them immediately.</summary>
    public TimeSpan UpdateInterval { get; init; } = KeyDefaults.Duration("check_update_interval");

    /// <summary>Maximum bytes of output retained per check.</summary>
    public int OutputMaxSize { get; init; } = KeyDefaults.Int("check_output_max_size");

    public bool DiscardOutput { get; init; }

    /// <summary>Whether HTTP and gRPC checks present the agent's certificate.</summary>
    public bool EnableAgentTls { get; init; }

    /// <summary>How often the agent checks for services that have been critical for too long.</summary>
    public TimeSpan ReapInterval { get; init; } = KeyDefaults.Duration("check_reap_interval");

    /// <summary>The minimum time before a critical service is deregistered.</summary>
    public TimeSpan DeregisterIntervalMin { get; init; } = KeyDefaults.Duration("check_deregister_interval_min");

    /// <summary>The base interval between full anti-entropy syncs.</summary>
    public TimeSpan AntiEntropyInterval { get; init; } = KeyDefaults.Duration("ae_interval");

    /// <summary>Coordinate updates per second that the whole cluster may send.</summary>
    public double SyncCoordinateRateTarget { get; init; } = KeyDefaults.Float("sync_coordinate_rate_target");

    public TimeSpan SyncCoordinateIntervalMin { get; init; } = KeyDefaults.Duration("sync_coordinate_interval_min");
}
