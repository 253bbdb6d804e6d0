using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Watch;

internal static partial class LogWatch
{
    [LoggerMessage(5760, LogLevel.Error, "Watch errored: type={Type} error={Error} retry={Retry}")]
    public static partial void WatchErrored(this ILogger logger, string type, string error, TimeSpan retry);

    [LoggerMessage(5761, LogLevel.Error, "Failed to run watch: error={Error}")]
    public static partial void WatchNotRun(this ILogger logger, string error);

    [LoggerMessage(5763, LogLevel.Warning, "The 'handler' field in watches has been deprecated and replaced with the 'args' field")]
    public static partial void WatchHandlerDeprecated(this ILogger logger);

    [LoggerMessage(5764, LogLevel.Error, "Failed to run watch handler: watch_handler={Handler} error={Error}")]
    public static partial void WatchHandlerFailed(this ILogger logger, object handler, string error);

    [LoggerMessage(5765, LogLevel.Debug, "watch handler output: watch_handler={Handler} output={Output}")]
    public static partial void WatchHandlerOutput(this ILogger logger, object handler, string output);

    [LoggerMessage(5766, LogLevel.Error, "Failed to setup http watch: watch={Url} error={Error}")]
    public static partial void HttpWatchUnusable(this ILogger logger, string url, string error);

    [LoggerMessage(5767, LogLevel.Error, "Failed to invoke http watch handler: watch={Url} error={Error}")]
    public static partial void HttpWatchFailed(this ILogger logger, string url, string error);

    [LoggerMessage(5768, LogLevel.Trace, "http watch handler output: watch={Url} output={Output}")]
    public static partial void HttpWatchOutput(this ILogger logger, string url, string output);

    [LoggerMessage(5769, LogLevel.Error, "http watch handler failed with output: watch={Url} status={Status} output={Output}")]
    public static partial void HttpWatchRejected(this ILogger logger, string url, string status, string output);
}
