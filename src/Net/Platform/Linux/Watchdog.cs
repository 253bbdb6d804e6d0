using System.ComponentModel;
using System.Runtime.InteropServices;

namespace Consul.Fast.Net.Platform.Linux;

/// <summary>
/// A kernel timer that kills this process unless it is reset or cancelled in time. A <c>lock</c> process that is stopped or stalled
/// cannot end its command, but its death triggers the command's <see cref="KillSwitch"/>.
/// </summary>
internal sealed partial class Watchdog : IWatchdog
{
    private const int MonotonicClock = 1;

    private readonly nint _timer;

    private Watchdog(nint timer) => _timer = timer;

    /// <returns>Null and the error if the system has no timer available.</returns>
    public static Watchdog? TryCreate(out string? error)
    {
        // struct sigevent: a value (8 bytes), the signal, the notification method (0 sends the signal), and padding.
        Span<int> notification = stackalloc int[16];
        notification.Clear();
        notification[2] = SignalNumber.Kill;
        bool created = CreateTimer(MonotonicClock, notification, out nint timer) == 0;
        error = created ? null : $"timer_create: {Marshal.GetLastPInvokeErrorMessage()}";
        return created ? new Watchdog(timer) : null;
    }

    public void Reset(TimeSpan timeout)
    {
        (long seconds, long ticks) = Math.DivRem(timeout.Ticks, TimeSpan.TicksPerSecond);
        // struct itimerspec: the interval, then the first expiry, each in seconds and nanoseconds.
        if (SetTimer(_timer, 0, [0, 0, seconds, ticks * TimeSpan.NanosecondsPerTick], 0) != 0) throw new Win32Exception();
    }

    public void Dispose() => _ = DeleteTimer(_timer);

    [LibraryImport("libc", EntryPoint = "timer_create", SetLastError = true)]
    private static partial int CreateTimer(int clock, ReadOnlySpan<int> notification, out nint timer);

    [LibraryImport("libc", EntryPoint = "timer_settime", SetLastError = true)]
    private static partial int SetTimer(nint timer, int flags, ReadOnlySpan<long> times, nint previous);

    [LibraryImport("libc", EntryPoint = "timer_delete")]
    private static partial int DeleteTimer(nint timer);
}
