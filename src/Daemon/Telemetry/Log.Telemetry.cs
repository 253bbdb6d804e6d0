using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Telemetry;

internal static partial class TelemetryLog
{
    [LoggerMessage(5780, LogLevel.Warning, "Failed to write log lines, will retry: sink={Sink} error={Error}")]
    public static partial void LogSinkFailed(ILogger logger, string sink, string error);

    [LoggerMessage(5781, LogLevel.Warning, "Failed to send metrics, will retry: sink={Sink} address={Address} error={Error}")]
    public static partial void MetricSinkFailed(ILogger logger, string sink, string address, string error);

    [LoggerMessage(5782, LogLevel.Warning, "Telemetry delivery resumed, some lines were dropped: sink={Sink} lines={Lines}")]
    public static partial void SinkRecovered(ILogger logger, string sink, long lines);
}
