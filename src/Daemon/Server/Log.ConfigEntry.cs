using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server;

/// <summary>Log messages for config entries. Event IDs 5590 to 5596.</summary>
internal static partial class ConfigEntryLog
{
    [LoggerMessage(5590, LogLevel.Warning, "{Warning}")]
    public static partial void Warning(ILogger logger, string warning);

    [LoggerMessage(5591, LogLevel.Information,
        "not creating an entry of config_entries.bootstrap again, because it was deleted; remove it from the setting, or write it with "
        + "\"config write\": kind={Kind} name={Name}")]
    public static partial void BootstrapDeleted(ILogger logger, string kind, string name);

    [LoggerMessage(5593, LogLevel.Error,
        "skipped an entry of config_entries.bootstrap, so it has no effect; correct or remove it: kind={Kind} name={Name} error={Error}")]
    public static partial void BootstrapSkipped(ILogger logger, string kind, string name, string error);

    [LoggerMessage(5596, LogLevel.Warning, "denying all sources of the skipped intentions until a valid entry is written: name={Name}")]
    public static partial void BootstrapDenied(ILogger logger, string name);
}
