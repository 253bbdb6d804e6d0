namespace Consul.Fast.Daemon.Telemetry;

/// <summary>
/// Exports log lines or metrics from the process. When its buffer is full, it drops them instead of blocking the agent. Thread safe.
/// </summary>
internal interface ITelemetrySink
{
    /// <summary>The name shown to operators, such as <c>syslog</c>.</summary>
    string Name { get; }

    /// <summary>The number of lines dropped since startup.</summary>
    long Dropped { get; }

    /// <summary>Whether the sink is currently delivering data.</summary>
    bool IsFlowing { get; }
}
