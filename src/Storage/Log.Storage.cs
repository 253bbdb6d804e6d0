using Microsoft.Extensions.Logging;

namespace Consul.Fast.Storage;

/// <summary>Log messages for the Raft log, the snapshot store and the state store.</summary>
internal static partial class StorageLog
{
    [LoggerMessage(4000, LogLevel.Warning, "Discarded an unfinished batch at the end of the log: file={File} offset={Offset}")]
    public static partial void CutUnfinishedBatch(ILogger logger, string file, long offset);

    [LoggerMessage(4001, LogLevel.Warning, "Failed to delete log files that are no longer needed")]
    public static partial void CannotGiveSpaceBack(ILogger logger, Exception exception);

    [LoggerMessage(4002, LogLevel.Warning, "Skipped a damaged snapshot: id={Id} error={Error}")]
    public static partial void SkippedSnapshot(ILogger logger, string id, string error);

    [LoggerMessage(4003, LogLevel.Warning, "Failed to remove an old snapshot: error={Error}")]
    public static partial void CannotRemoveSnapshot(ILogger logger, string error);

    [LoggerMessage(4004, LogLevel.Warning, "A log file is too short: file={File} length={Length} reserved={Reserved}")]
    public static partial void ShortFile(ILogger logger, string file, long length, long reserved);

    [LoggerMessage(4005, LogLevel.Warning, "ignoring unknown message type, upgrade to newer version: type={Type}")]
    public static partial void IgnoredCommand(ILogger logger, int type);

    [LoggerMessage(4006, LogLevel.Warning, "partially restored a snapshot from a newer version: {Skipped}")]
    public static partial void SkippedRecords(ILogger logger, string skipped);
}
