using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Backup;

/// <summary>Log messages about scheduled snapshots.</summary>
internal static partial class BackupLog
{
    [LoggerMessage(5310, LogLevel.Information, "scheduled snapshot saved and proven: path={Path} index={Index}")]
    public static partial void Saved(ILogger logger, string path, ulong index);

    [LoggerMessage(5311, LogLevel.Error, "scheduled snapshot failed, it will be tried again: path={Path} error={Error}")]
    public static partial void Failed(ILogger logger, string path, string error);

    [LoggerMessage(5312, LogLevel.Warning,
        "scheduled snapshot can be restored, but not everything would be as it is: path={Path} fault={Fault}")]
    public static partial void Doubtful(ILogger logger, string path, string fault);

    [LoggerMessage(5313, LogLevel.Warning, "old scheduled snapshots cannot be removed: path={Path} error={Error}")]
    public static partial void NotPruned(ILogger logger, string path, string error);
}
