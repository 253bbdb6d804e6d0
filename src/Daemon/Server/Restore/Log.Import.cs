using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Restore;

/// <summary>Log messages for the import of Consul's Raft data.</summary>
internal static partial class ImportLog
{
    [LoggerMessage(5881, LogLevel.Information, "reading Consul's Raft data: path={Path} term={Term} index={Index} snapshot={Snapshot}")]
    public static partial void Reading(ILogger logger, string path, ulong term, ulong index, ulong snapshot);

    [LoggerMessage(5882, LogLevel.Information, "replaying Consul's log: applied={Applied} last={Last}")]
    public static partial void Replaying(ILogger logger, ulong applied, ulong last);

    [LoggerMessage(5883, LogLevel.Information, "checking Consul's state: bytes={Bytes}")]
    public static partial void Checking(ILogger logger, long bytes);

    [LoggerMessage(5884, LogLevel.Warning, "import: {Warning}")]
    public static partial void Warning(ILogger logger, string warning);

    [LoggerMessage(5885, LogLevel.Warning,
        "imported Consul's state. Consul's files are unchanged, so going back to Consul loses every write from now on: "
        + "index={Index} state_level={Level} api_version={ApiVersion} path={Path}")]
    public static partial void Imported(ILogger logger, ulong index, int level, string apiVersion, string path);

    [LoggerMessage(5886, LogLevel.Information,
        "Consul's Raft data is no longer used, and lacks every write since the import: path={Path} index={Index}")]
    public static partial void AlreadyImported(ILogger logger, string path, ulong index);

    [LoggerMessage(5887, LogLevel.Warning, "ignoring {Path}; since the import, a recovery reads peers.json from {Directory}")]
    public static partial void PeersIgnored(ILogger logger, string path, string directory);

    [LoggerMessage(5888, LogLevel.Warning,
        "this server has taken part in an import, but its Raft data is gone, so it starts empty: path={Path}")]
    public static partial void StateMissing(ILogger logger, string path);
}
