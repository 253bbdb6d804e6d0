using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Backup;

/// <summary>Log messages about the snapshots that a server saves itself.</summary>
internal static partial class BackupLog
{
    [LoggerMessage(5310, LogLevel.Information, "scheduled snapshot saved and verified: path={Path} index={Index}")]
    public static partial void Saved(ILogger logger, string path, ulong index);

    [LoggerMessage(5311, LogLevel.Error, "scheduled snapshot failed, will retry: path={Path} error={Error}")]
    public static partial void Failed(ILogger logger, string path, string error);

    [LoggerMessage(5312, LogLevel.Warning,
        "saved snapshot can be restored, but the restored state would differ: path={Path} fault={Error}")]
    public static partial void StateWouldDiffer(ILogger logger, string path, string error);

    [LoggerMessage(5313, LogLevel.Warning, "failed to remove old snapshots: path={Path} error={Error}")]
    public static partial void NotPruned(ILogger logger, string path, string error);
}
