using Consul.Fast.Daemon.Config.Schema;

namespace Consul.Fast.Daemon.Config.Runtime;

/// <summary>Log level and destinations.</summary>
internal sealed record LoggingConfig
{
    /// <summary>The level as configured; validated when logging is set up.</summary>
    public string Level { get; init; } = KeyDefaults.Text("log_level");

    public bool Json { get; init; }

    /// <summary>The log file path; empty for none. A trailing slash means <c>consul.log</c> in that directory.</summary>
    public string File { get; init; } = "";

    /// <summary>Zero if unset, which selects the default.</summary>
    public TimeSpan RotateDuration { get; init; }

    /// <summary>0 for no limit.</summary>
    public long RotateBytes { get; init; }

    /// <summary>Number of rotated files to retain; 0 retains all, and a negative value none.</summary>
    public int RotateMaxFiles { get; init; }

    public bool Syslog { get; init; }

    public string SyslogFacility { get; init; } = KeyDefaults.Text("syslog_facility");
}
