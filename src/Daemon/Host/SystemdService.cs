using System.Globalization;
using Consul.Fast.Daemon.Cli;
using Consul.Fast.Daemon.Pools;
using Consul.Fast.Net.Platform;

namespace Consul.Fast.Daemon.Host;

/// <summary>Adapts the agent to running as a systemd service. Each <c>variable</c> reads an environment variable.</summary>
internal static class SystemdService
{
    /// <summary>The ID of the process that systemd started, for every service type. Child processes inherit the variable.</summary>
    private const string MainProcessVariable = "SYSTEMD_EXEC_PID";

    /// <summary>The boot waits for this long at most, while the agent tries to join its cluster or to get its first certificate.</summary>
    private static readonly TimeSpan s_startWait = TimeSpan.FromSeconds(30);

    /// <summary>Reports readiness after a limited time, unless the agent has ended by then. A second report has no effect.</summary>
    public static ITimer LimitStartWait(Func<string, string?> variable, TimeProvider time)
    {
        var notifier = new SystemdNotifier(variable(SystemdNotifier.Variable) ?? "");
        return time.CreateTimer(state => _ = notifier.ReadyAsync(), null, s_startWait, Timeout.InfiniteTimeSpan);
    }

    /// <summary>Returns whether a file descriptor leads to the journal. Programs that redirect their output inherit the variable.</summary>
    public static bool IsJournal(int descriptor, Func<string, string?> variable) =>
        variable("JOURNAL_STREAM")?.Split(':') is [_, string inode] && CurrentPlatform.Processes.IsSocket(descriptor, inode);

    /// <summary>
    /// Returns the exit code for a SIGINT or SIGTERM that stops the agent without a completed leave. Consul exits with 1, and scripts may
    /// rely on that. But systemd would mark the unit failed after every <c>systemctl stop</c>, so a service exits with 0.
    /// </summary>
    public static int GetStopExitCode(Func<string, string?> variable)
    {
        bool isService = !string.IsNullOrEmpty(variable(SystemdNotifier.Variable))
            || variable(MainProcessVariable) == Environment.ProcessId.ToString(CultureInfo.InvariantCulture);
        return isService ? ExitCode.Success : ExitCode.Error;
    }
}
