using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server;

/// <summary>Log messages for snapshots from newer Consul versions. Event IDs 5595 to 5599.</summary>
internal static partial class SnapshotLog
{
    [LoggerMessage(5595, LogLevel.Warning, "partially restored a snapshot from a newer version: {Warning}")]
    public static partial void Downgraded(ILogger logger, string warning);
}
