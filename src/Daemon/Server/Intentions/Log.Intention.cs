using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Intentions;

/// <summary>Log messages about intentions. Event IDs 5520 to 5524.</summary>
internal static partial class IntentionLog
{
    [LoggerMessage(5520, LogLevel.Information, "intention migration complete")]
    public static partial void Migrated(ILogger logger);

    [LoggerMessage(5521, LogLevel.Error, "error migrating intentions to config entries, will retry: error={Error}")]
    public static partial void MigrationFailed(ILogger logger, string error);

    [LoggerMessage(5522, LogLevel.Warning, "an intention denies all requests of its source on an agent that is not known to enforce it; "
        + "JWT needs Consul 1.16, and Contains and IgnoreCase need 1.20.1: source={Source} destination={Destination}")]
    public static partial void SentAsDeny(ILogger logger, string source, string destination);
}
