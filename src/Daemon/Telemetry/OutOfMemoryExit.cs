using System.Runtime.ExceptionServices;
using Consul.Fast.Daemon.Config.Runtime;

namespace Consul.Fast.Daemon.Telemetry;

/// <summary>
/// Ends an agent that cannot continue for lack of memory, with a message that names the limit and the remedy. The message is prepared at
/// startup, and bypasses the log, because logging needs memory. Thread safe.
/// </summary>
internal static class OutOfMemoryExit
{
    private static Action? s_exit;

    /// <summary>Also handles the exceptions that nothing catches. Only the first call in a process has an effect.</summary>
    public static void Install(TextWriter error, int exitCode)
    {
        string message = $"==> The agent ran out of memory: its memory limit is {MemoryBudget.Process.LimitBytes >> 20} MiB. Start it with "
            + "more memory, or a higher DOTNET_GCHeapHardLimit if that is set.";
        var gate = new Lock();
        Action exit = () =>
        {
            // Other threads are likely to fail at the same time.
            lock (gate)
            {
                error.WriteLine(message);
                Environment.Exit(exitCode);
            }
        };
        if (Interlocked.CompareExchange(ref s_exit, exit, null) is not null) return;
        ExceptionHandling.SetUnhandledExceptionHandler(static exception =>
        {
            ExitIfCausedBy(exception);
            return false;
        });
    }

    /// <summary>Does not return if a fatal error is due to a lack of memory.</summary>
    public static void ExitIfCausedBy(Exception fatal)
    {
        if (fatal is OutOfMemoryException) s_exit?.Invoke();
        else if (fatal.InnerException is { } inner) ExitIfCausedBy(inner);
    }
}
