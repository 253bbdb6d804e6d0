using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Restore;

/// <summary>Log messages for a deferred bootstrap, with or without a snapshot.</summary>
internal static partial class RestoreLog
{
    [LoggerMessage(5380, LogLevel.Information, "Raft data found, not restoring the snapshot: path={Path}")]
    public static partial void DataFound(ILogger logger, string path);

    [LoggerMessage(5381, LogLevel.Information, "verified the snapshot to restore: path={Path} checksum={Checksum}")]
    public static partial void Verified(ILogger logger, string path, string checksum);

    [LoggerMessage(5382, LogLevel.Warning, "waiting to {Action}: reason=\"{Reason}\"")]
    public static partial void Waiting(ILogger logger, string action, string reason);

    [LoggerMessage(5383, LogLevel.Information, "existing cluster found, joining it instead of {Action}: server={Server}")]
    public static partial void ClusterFound(ILogger logger, string action, string server);

    [LoggerMessage(5384, LogLevel.Information, "bootstrapping from the snapshot: index={Index} peers={Peers}")]
    public static partial void Restored(ILogger logger, ulong index, string peers);

    [LoggerMessage(5387, LogLevel.Warning, "the snapshot was never restored, because the cluster first started without it; to restore it, "
        + "run \"consul-fast snapshot restore FILE\", which discards every write since that start; otherwise remove the restore setting: "
        + "path={Path}")]
    public static partial void Ignored(ILogger logger, string path);
}
