using System.Runtime.CompilerServices;
using Consul.Fast.Net.Timers;

namespace Consul.Fast.Net.Tasks;

/// <summary>Waits for which a timeout or a cancellation is a normal outcome, so they do not throw.</summary>
public static class Waits
{
    /// <summary>Timers round down to this, so a shorter wait would not wait at all, and a loop that awaits a deadline would spin.</summary>
    private static readonly TimeSpan TimerResolution = TimeSpan.FromMilliseconds(1);

    /// <returns>False if the caller was cancelled.</returns>
    public static async ValueTask<bool> SleepAsync(this TimeProvider time, TimeSpan delay, CancellationToken cancellation)
    {
        await Task.Delay(delay, time, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return !cancellation.IsCancellationRequested;
    }

    /// <summary>Waits for a task without observing its outcome. The caller checks whether it has completed.</summary>
    public static ConfiguredTaskAwaitable WaitAtMostAsync(this Task task, TimeSpan limit, TimeProvider time, CancellationToken stop) =>
        task.WaitAsync(limit > TimeSpan.Zero && limit < TimerResolution ? TimerResolution : limit, time, stop)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    /// <summary>Returns whether a task ends within the limit, without observing its outcome.</summary>
    public static async Task<bool> EndsWithinAsync(this Task task, TimeSpan limit, TimeProvider time)
    {
        await task.WaitAtMostAsync(limit, time, CancellationToken.None);
        return task.IsCompleted;
    }

    /// <summary>Waits for a task, without allocating if it succeeds in time. Consumes the task, which continues after the limit.</summary>
    public static ValueTask<TimedResult<T>> WaitAtMostAsync<T>(this ValueTask<T> task, TimeSpan limit, TimerWheel timers) =>
        TimedWait<T>.StartAsync(task, limit, timers);
}
