using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server;

/// <summary>Log messages for config entries. Event IDs 5590 to 5593.</summary>
internal static partial class ConfigEntryLog
{
    [LoggerMessage(5590, LogLevel.Warning, "{Warning}")]
    public static partial void Warning(ILogger logger, string warning);

    [LoggerMessage(5593, LogLevel.Error,
        "skipped an entry of config_entries.bootstrap, so it has no effect; correct or remove it: kind={Kind} name={Name} error={Error}")]
    public static partial void BootstrapSkipped(ILogger logger, string kind, string name, string error);
}
