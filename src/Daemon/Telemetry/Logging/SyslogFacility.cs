namespace Consul.Fast.Daemon.Telemetry.Logging;

/// <summary>Maps syslog facility names to their codes.</summary>
internal static class SyslogFacility
{
    private static readonly string[] Names =
    [
        "KERN", "USER", "MAIL", "DAEMON", "AUTH", "SYSLOG", "LPR", "NEWS", "UUCP", "CRON", "AUTHPRIV", "FTP",
        "NTP", "AUDIT", "ALERT", "CLOCK", "LOCAL0", "LOCAL1", "LOCAL2", "LOCAL3", "LOCAL4", "LOCAL5", "LOCAL6", "LOCAL7",
    ];

    /// <summary>Parses a facility name, ignoring case. Returns false for an unknown name.</summary>
    public static bool TryParse(string name, out int facility)
    {
        facility = Array.IndexOf(Names, name.ToUpperInvariant());
        return facility >= 0;
    }
}
