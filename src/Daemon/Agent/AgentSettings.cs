namespace Consul.Fast.Daemon.Agent;

/// <summary>The agent's configuration for registering services and checks.</summary>
internal sealed record AgentSettings
{
    /// <summary>Whether script checks from configuration files may run.</summary>
    public bool EnableLocalScripts { get; init; }

    /// <summary>Whether script checks from the HTTP API may run.</summary>
    public bool EnableRemoteScripts { get; init; }

    /// <summary>The first port for automatic sidecar port assignment; below 1 to disable assignment.</summary>
    public int SidecarPortMin { get; init; }

    /// <summary>The last port for automatic sidecar port assignment, inclusive.</summary>
    public int SidecarPortMax { get; init; }

    /// <summary>The first port for exposing checks through a proxy.</summary>
    public int ExposePortMin { get; init; }

    /// <summary>The end of the port range for exposed checks, exclusive.</summary>
    public int ExposePortMax { get; init; }

    /// <inheritdoc cref="Text.ApiVersion.ReportsServiceCheckIntervals"/>
    public bool ReportsServiceCheckIntervals { get; init; }

    /// <summary>Minimum time that a check must be critical before its service is deregistered.</summary>
    public TimeSpan DeregisterIntervalMin { get; init; } = TimeSpan.FromMinutes(1);
}
