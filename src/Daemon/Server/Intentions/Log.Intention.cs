using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Intentions;

/// <summary>Log messages about intentions. Event IDs 5520 to 5524.</summary>
internal static partial class IntentionLog
{
    [LoggerMessage(5520, LogLevel.Information, "intention migration complete")]
    public static partial void Migrated(ILogger logger);

    [LoggerMessage(5521, LogLevel.Error, "error migrating intentions to config entries, will retry: error={Error}")]
    public static partial void MigrationFailed(ILogger logger, string error);
}
