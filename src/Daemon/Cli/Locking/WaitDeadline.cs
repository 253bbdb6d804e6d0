using System.Diagnostics;

namespace Consul.Fast.Daemon.Cli.Locking;

/// <summary>How long one may still wait for others.</summary>
/// <param name="max">Null for ever.</param>
internal sealed class WaitDeadline(TimeSpan? max)
{
    /// <summary>One question to the servers takes no longer.</summary>
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(15);

    private readonly long _start = Stopwatch.GetTimestamp();

    /// <summary>What is left, or all that one question may take.</summary>
    public TimeSpan Left => max is null ? WaitMax : max.Value - Stopwatch.GetElapsedTime(_start);

    public bool IsOver => Left <= TimeSpan.Zero;
}
