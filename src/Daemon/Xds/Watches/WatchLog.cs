using Consul.Fast.Daemon.Envoy.Snapshot;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Xds.Watches;

/// <summary>The log messages of the watches. They are rate limited, because one outage fails the sources of every proxy.</summary>
internal sealed partial class WatchLog(ILogger logger, TimeProvider time)
{
    internal const int Burst = 20;

    private const double LinesPerSecond = 0.2;
    private const int MaxRememberedWarnings = 4096;

    private readonly RateLimiter _failures = new(LinesPerSecond, Burst, time);
    private readonly RateLimiter _generation = new(LinesPerSecond, Burst, time);
    private readonly HashSet<string> _warned = new(StringComparer.Ordinal);

    /// <summary>Thread safe.</summary>
    /// <returns>False if the rate limit suppressed the message.</returns>
    public bool TryReportFailure(MeshQuery query, string error)
    {
        if (!_failures.TryTake()) return false;
        LogFailure(logger, query, error);
        return true;
    }

    /// <summary>Only called on the watcher's thread.</summary>
    public void WarnOnce(string message)
    {
        if (_warned.Contains(message) || !_generation.TryTake()) return;
        if (_warned.Count == MaxRememberedWarnings) _warned.Clear();
        _warned.Add(message);
        LogWarning(logger, message);
    }

    public void ReportBug(MeshQuery query, Exception exception)
    {
        if (_generation.TryTake()) LogBug(logger, exception, query);
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "failed to load data for xDS: query={Query} error={Error}")]
    private static partial void LogFailure(ILogger logger, MeshQuery query, string error);

    [LoggerMessage(Level = LogLevel.Warning, Message = "xDS setting is ignored or adjusted: reason={Reason}")]
    private static partial void LogWarning(ILogger logger, string reason);

    [LoggerMessage(Level = LogLevel.Error, Message = "generating xDS resources failed unexpectedly: query={Query}")]
    private static partial void LogBug(ILogger logger, Exception exception, MeshQuery query);
}
