using Consul.Fast.Net.Platform;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Host;

/// <summary>Implements <c>stop_on_stdin_close</c>. A pipe ends when the process that writes to it dies, on every platform.</summary>
internal static partial class StdinWatcher
{
    /// <summary>Discards the standard input on a background thread, and interrupts the agent at its end.</summary>
    public static void Start(ILogger logger) => new Thread(() => Run(logger)) { IsBackground = true, Name = "stdin" }.Start();

    private static void Run(ILogger logger)
    {
        try
        {
            using Stream input = Console.OpenStandardInput();
            input.CopyTo(Stream.Null);
            LogEnded(logger, "EOF");
        }
        catch (Exception ex) when (ex is IOException or UnauthorizedAccessException)
        {
            LogEnded(logger, ex.Message);
        }

        ProcessSignals.Interrupt();
    }

    [LoggerMessage(9400, LogLevel.Information, "stopping, because the standard input has ended: reason={Reason}")]
    private static partial void LogEnded(ILogger logger, string reason);
}
