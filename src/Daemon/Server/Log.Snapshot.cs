using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server;

/// <summary>Log messages for what a restore changes or leaves out. Event IDs 5595 to 5599.</summary>
internal static partial class SnapshotLog
{
    [LoggerMessage(5595, LogLevel.Warning, "snapshot restore: {Warning}")]
    public static partial void RestoreWarning(ILogger logger, string warning);
}
