using System.Net;
using System.Net.Sockets;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Pools;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Host;

internal static partial class LogLifecycle
{
    [LoggerMessage(5000, LogLevel.Warning, "{Warning}")]
    public static partial void ConfigWarning(this ILogger logger, string warning);

    [LoggerMessage(5020, LogLevel.Warning, "changed configuration takes effect at the next start: key={Key}")]
    public static partial void KeyWaitsForStart(this ILogger logger, string key);

    [LoggerMessage(5002, LogLevel.Error, "Error starting agent: error={Error}")]
    private static partial void StartRejected(this ILogger logger, string error);

    [LoggerMessage(5017, LogLevel.Error, "Error starting agent")]
    private static partial void StartBroken(this ILogger logger, Exception ex);

    [LoggerMessage(5019, LogLevel.Error, "{Failures}")]
    private static partial void StartJoinFailed(this ILogger logger, string failures);

    [LoggerMessage(5018, LogLevel.Error, "Error running agent")]
    public static partial void RunBroken(this ILogger logger, Exception ex);

    /// <summary>
    /// Logs why the agent failed to start. Expected disk, network and configuration errors are logged with their message only; any other
    /// exception is a bug and is logged with its stack trace.
    /// </summary>
    public static void StartFailed(this ILogger logger, Exception ex)
    {
        bool expected = ex is IOException or InvalidDataException or UnauthorizedAccessException or SocketException
            or ConfigException or OperationCanceledException;
        if (ex is StartJoinException) logger.StartJoinFailed(ex.Message);
        else if (expected) logger.StartRejected(ex.Message);
        else logger.StartBroken(ex);
    }

    [LoggerMessage(5003, LogLevel.Information, "Caught: signal={Signal}")]
    public static partial void CaughtSignal(this ILogger logger, string signal);

    [LoggerMessage(5004, LogLevel.Information, "Caught SIGHUP, and will reload the configuration once the agent has started")]
    public static partial void ReloadDeferred(this ILogger logger);

    [LoggerMessage(5005, LogLevel.Information, "Graceful shutdown disabled. Exiting")]
    public static partial void GracefulShutdownDisabled(this ILogger logger);

    [LoggerMessage(5006, LogLevel.Information, "Gracefully shutting down agent...")]
    public static partial void GracefulShutdown(this ILogger logger);

    [LoggerMessage(5007, LogLevel.Information, "Caught second signal, Exiting: signal={Signal}")]
    public static partial void CaughtSecondSignal(this ILogger logger, string signal);

    [LoggerMessage(5008, LogLevel.Information, "Timeout on graceful leave. Exiting")]
    public static partial void LeaveTimedOut(this ILogger logger);

    [LoggerMessage(5009, LogLevel.Information, "Graceful exit completed")]
    public static partial void GracefulExitCompleted(this ILogger logger);

    [LoggerMessage(5010, LogLevel.Error, "Error on leave: error={Error}")]
    public static partial void LeaveFailed(this ILogger logger, string error);

    [LoggerMessage(5011, LogLevel.Error, "Reload config failed: error={Error}")]
    public static partial void ReloadFailed(this ILogger logger, string error);

    [LoggerMessage(5727, LogLevel.Warning, "stopping without a leave, because the next configuration is unreadable: error={Error}")]
    public static partial void RestartConfigUnreadable(this ILogger logger, string error);

    [LoggerMessage(5012, LogLevel.Information, "Exit code: code={Code}")]
    public static partial void ExitCode(this ILogger logger, int code);

    [LoggerMessage(5013, LogLevel.Information, "Consul agent running!")]
    public static partial void Running(this ILogger logger);

    [LoggerMessage(5014, LogLevel.Warning, "Invalid log level in new configuration: level={Level}")]
    public static partial void InvalidLogLevelIgnored(this ILogger logger, string level);

    [LoggerMessage(5015, LogLevel.Warning, "Could not remove PID file: file={File} error={Error}")]
    public static partial void PidFileNotRemoved(this ILogger logger, string file, string error);

    [LoggerMessage(5016, LogLevel.Information, "Reloading configuration...")]
    public static partial void Reloading(this ILogger logger);

    [LoggerMessage(6492, LogLevel.Information, "Running in dev mode: nothing is stored, and all data is lost when the agent stops")]
    public static partial void StoresNothing(this ILogger logger);

    [LoggerMessage(5037, LogLevel.Information, "The HTTP API is at {Address}")]
    public static partial void ServesApi(this ILogger logger, string address);

    [LoggerMessage(6490, LogLevel.Information, "The web UI is at {Address}")]
    public static partial void ServesUi(this ILogger logger, string address);

    [LoggerMessage(6491, LogLevel.Information, "DNS is at {Address}")]
    public static partial void ServesDns(this ILogger logger, IPEndPoint address);

    [LoggerMessage(5038, LogLevel.Information, "Try: {Command}")]
    public static partial void TryCommand(this ILogger logger, string command);

    [LoggerMessage(5030, LogLevel.Information, "Heap size is limited by the container or DOTNET_GCHeapHardLimit: limit={MiB}MiB")]
    public static partial void MemoryLimited(this ILogger logger, long miB);

    [LoggerMessage(5039, LogLevel.Warning, "DOTNET_GCHeapHardLimit must be a hexadecimal number of bytes, such as 10000000 for 256 MiB")]
    public static partial void MemoryLimitIgnored(this ILogger logger);

    [LoggerMessage(5320, LogLevel.Information, "Configuration files have changed, reloading")]
    public static partial void ConfigFilesChanged(this ILogger logger);

    [LoggerMessage(6460, LogLevel.Warning, "failed to write to the runtime directory: path={Path} error={Error}")]
    public static partial void RuntimeFileNotWritten(this ILogger logger, string path, string error);
}
