namespace Consul.Fast.Daemon.Config.Runtime;

/// <summary>Settings for running checks and syncing with the catalog.</summary>
internal sealed record CheckConfig
{
    /// <summary>Whether script checks can be registered through the HTTP API.</summary>
    public bool EnableRemoteScripts { get; init; }

    /// <summary>Whether script checks can be defined in configuration files.</summary>
    public bool EnableLocalScripts { get; init; }

    /// <summary>Delay before syncing updates that change only the output; zero syncs them immediately.</summary>
    public TimeSpan UpdateInterval { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>Maximum bytes of output retained per check.</summary>
    public int OutputMaxSize { get; init; } = 4096;

    public bool DiscardOutput { get; init; }

    /// <summary>Whether HTTP and gRPC checks present the agent's certificate.</summary>
    public bool EnableAgentTls { get; init; }

    /// <summary>How often the agent checks for services that have been critical for too long.</summary>
    public TimeSpan ReapInterval { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>The minimum time before a critical service is deregistered.</summary>
    public TimeSpan DeregisterIntervalMin { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>The base interval between full anti-entropy syncs.</summary>
    public TimeSpan AntiEntropyInterval { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>Coordinate updates per second that the whole cluster may send.</summary>
    public double SyncCoordinateRateTarget { get; init; } = 64;

    public TimeSpan SyncCoordinateIntervalMin { get; init; } = TimeSpan.FromSeconds(15);
}
