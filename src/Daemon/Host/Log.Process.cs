using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Host;

internal static partial class ProcessLog
{
    [LoggerMessage(5653, LogLevel.Information, "Requesting shutdown")]
    public static partial void ShuttingDown(ILogger logger);

    [LoggerMessage(5654, LogLevel.Information, "consul {Role} down")]
    public static partial void Down(ILogger logger, string role);

    [LoggerMessage(5655, LogLevel.Information, "shutdown complete")]
    public static partial void ShutDown(ILogger logger);

    [LoggerMessage(5656, LogLevel.Warning, "failed to collect host metrics: error={Error}")]
    public static partial void HostMetricsFailed(ILogger logger, string error);

    [LoggerMessage(5657, LogLevel.Warning, "servers are not tested for production on this platform; run them on Linux: os={System}")]
    public static partial void UntestedPlatform(ILogger logger, string system);

    [LoggerMessage(5658, LogLevel.Warning,
        "this .NET runtime cannot shut down TLS connections safely, so peers may report an unexpected EOF; use the native binary: "
        + "runtime={Runtime}")]
    public static partial void NoTlsShutdown(ILogger logger, Version runtime);
}
