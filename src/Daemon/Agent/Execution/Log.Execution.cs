using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Agent.Execution;

/// <summary>Log messages about remote execution; event IDs start at 5660.</summary>
internal static partial class ExecutionLog
{
    [LoggerMessage(5660, LogLevel.Debug, "received remote exec event: id={Id}")]
    public static partial void Received(ILogger logger, string id);

    [LoggerMessage(5661, LogLevel.Error, "failed to decode remote exec event: error={Error}")]
    public static partial void UndecodableOrder(ILogger logger, string error);

    [LoggerMessage(5662, LogLevel.Debug, "trying consistent fetch of remote exec job spec")]
    public static partial void QueryingLeader(ILogger logger);

    [LoggerMessage(5663, LogLevel.Error, "failed to get remote exec job: error={Error}")]
    public static partial void JobUnreadable(ILogger logger, string error);

    [LoggerMessage(5664, LogLevel.Debug, "remote exec aborted, job spec missing")]
    public static partial void JobMissing(ILogger logger);

    [LoggerMessage(5665, LogLevel.Error, "failed to decode remote exec spec: error={Error}")]
    public static partial void UndecodableJob(ILogger logger, string error);

    [LoggerMessage(5666, LogLevel.Error, "failed to ack remote exec job: error={Error}")]
    public static partial void NotAcknowledged(ILogger logger, string error);

    [LoggerMessage(5667, LogLevel.Information, "remote exec script: script={Script}")]
    public static partial void Executing(ILogger logger, string script);

    [LoggerMessage(5668, LogLevel.Debug, "failed to make tmp file: error={Error}")]
    public static partial void NoScriptFile(ILogger logger, string error);

    [LoggerMessage(5669, LogLevel.Debug, "failed to start remote exec: error={Error}")]
    public static partial void NotStarted(ILogger logger, string error);

    [LoggerMessage(5670, LogLevel.Error, "failed to write output for remote exec job: error={Error}")]
    public static partial void OutputNotWritten(ILogger logger, string error);

    [LoggerMessage(5671, LogLevel.Error, "failed to write exit code for remote exec job: error={Error}")]
    public static partial void ExitNotWritten(ILogger logger, string error);

    [LoggerMessage(5672, LogLevel.Warning, "failed to end remote exec: error={Error}")]
    public static partial void NotEnded(ILogger logger, string error);

    [LoggerMessage(5673, LogLevel.Error, "remote exec failed unexpectedly: id={Id}")]
    public static partial void Broken(ILogger logger, Exception ex, string id);
}
