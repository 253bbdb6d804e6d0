using System.Diagnostics;
using Consul.Fast.Net;

namespace Consul.Fast.Cluster.Tests;

/// <summary>Detects when no thread of this process has work to do. Used by one thread at a time.</summary>
internal static class ProcessActivity
{
    private static readonly TimeSpan QuietPeriod = TimeSpan.FromMilliseconds(500);

    /// <summary>The most CPU time that a process without work uses in <see cref="QuietPeriod"/>.</summary>
    private static readonly TimeSpan QuietCpuTime = TimeSpan.FromMilliseconds(10);

    /// <summary>The number of pool threads that the test runner keeps blocked, for example on its socket.</summary>
    private static int s_runnerThreads = -1;

    public static bool IsIdle
    {
        get
        {
            // Dedicated threads and the pool hand work to each other, so the first reading must still hold after the second.
            if (DedicatedWork.ReadIfIdle() is not { } started || ThreadPool.PendingWorkItemCount > 0) return false;
            return BusyThreads == s_runnerThreads && ThreadPool.PendingWorkItemCount == 0 && DedicatedWork.ReadIfIdle() == started;
        }
    }

    public static string Description => $"{ThreadPool.PendingWorkItemCount} pending items, {BusyThreads} busy pool threads of which "
        + $"{s_runnerThreads} belong to the test runner, dedicated threads {(DedicatedWork.ReadIfIdle() is null ? "busy" : "idle")}";

    private static int BusyThreads
    {
        get
        {
            ThreadPool.GetMaxThreads(out int max, out _);
            ThreadPool.GetAvailableThreads(out int available, out _);
            return max - available;
        }
    }

    /// <summary>Waits until the test runner is quiet, and counts its threads, once per process. Call while no agent is running.</summary>
    public static void Calibrate()
    {
        while (s_runnerThreads < 0)
        {
            (int busy, TimeSpan used) = (BusyThreads, Environment.CpuUsage.TotalTime);
            Thread.Sleep(QuietPeriod);
            bool isQuiet = Environment.CpuUsage.TotalTime - used < QuietCpuTime;
            // On an overloaded machine, a thread with work may get no CPU time for the whole period.
            if (isQuiet && CountAwakeThreads() <= 1 && BusyThreads == busy) s_runnerThreads = busy;
        }
    }

    /// <summary>Counts the threads that run or wait for a processor, including the caller.</summary>
    private static int CountAwakeThreads()
    {
        using var process = Process.GetCurrentProcess();
        return process.Threads.Cast<ProcessThread>().Count(static thread => thread.ThreadState == System.Diagnostics.ThreadState.Running);
    }
}
