using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Checks.External;

internal static partial class LogExternal
{
    [LoggerMessage(5790, LogLevel.Information, "running the external checks: group={Group}")]
    public static partial void ExternalChecksStarted(this ILogger logger, string group);

    [LoggerMessage(5791, LogLevel.Information, "stopped the external checks: reason={Reason}")]
    public static partial void ExternalChecksStopped(this ILogger logger, string reason);

    [LoggerMessage(5792, LogLevel.Warning, "cannot run the external checks: error={Error}")]
    public static partial void ExternalChecksUnavailable(this ILogger logger, string error);

    [LoggerMessage(5793, LogLevel.Warning, "this agent cannot update all external checks: reason={Reason}")]
    public static partial void ExternalChecksIncomplete(this ILogger logger, string reason);

    [LoggerMessage(5794, LogLevel.Warning, "failed to read the external checks: error={Error}")]
    public static partial void ExternalWatchFailed(this ILogger logger, string error);

    [LoggerMessage(5795, LogLevel.Warning, "failed to write the results of external checks: error={Error}")]
    public static partial void ExternalWriteFailed(this ILogger logger, string error);

    [LoggerMessage(5796, LogLevel.Information, "external check changed: node={Node} check={CheckId} status={Status} output={Output}")]
    public static partial void ExternalStatusChanged(this ILogger logger, string node, string checkId, string status, string output);

    [LoggerMessage(5797, LogLevel.Warning, "external check is rejected, and keeps its status: node={Node} check={CheckId} output={Output}")]
    public static partial void ExternalCheckRejected(this ILogger logger, string node, string checkId, string output);

    [LoggerMessage(5798, LogLevel.Warning, "deregistered a critical external service: node={Node} service={ServiceId} check={CheckId}")]
    public static partial void ExternalServiceDeregistered(this ILogger logger, string node, string serviceId, string checkId);

    [LoggerMessage(5799, LogLevel.Warning, "all external checks fail, so another agent may run them in case this one has lost its route")]
    public static partial void ExternalLockOffered(this ILogger logger);
}
