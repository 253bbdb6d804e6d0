using System.Diagnostics;

namespace Consul.Fast.Daemon.Cli.Locking;

/// <summary>The deadline for acquiring a lock.</summary>
/// <param name="max">The timeout, or null to wait indefinitely.</param>
internal sealed class WaitDeadline(TimeSpan? max)
{
    /// <summary>The wait time of each blocking query when there is no timeout.</summary>
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(15);

    private readonly long _start = Stopwatch.GetTimestamp();

    /// <summary>The remaining time, or the wait time of one blocking query if there is no timeout.</summary>
    public TimeSpan Left => max is null ? WaitMax : max.Value - Stopwatch.GetElapsedTime(_start);

    public bool IsOver => Left <= TimeSpan.Zero;
}
