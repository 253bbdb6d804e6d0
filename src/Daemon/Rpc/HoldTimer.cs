namespace Consul.Fast.Daemon.Rpc;

/// <summary>
/// For how long a call that cannot be made now is made again and again. Starts when it is made; a value of its own for each call.
/// </summary>
internal readonly struct HoldTimer(TimeSpan hold, TimeProvider time)
{
    /// <summary>A pause is a random part of this share of the hold time, so that callers do not come back as one.</summary>
    private const int Steps = 16;

    /// <summary>What each call that pauses adds to the pauses of all: a crowd must not keep a server from its election.</summary>
    private static readonly TimeSpan s_crowding = TimeSpan.FromMicroseconds(100);

    private static int s_pausing;

    private readonly long _start = time.GetTimestamp();

    public bool IsOver => time.GetElapsedTime(_start) >= hold;

    /// <summary>Waits before the next try, within the hold time. Ends early, without an exception, when it is given up.</summary>
    public async ValueTask PauseAsync(CancellationToken cancellation)
    {
        TimeSpan pause = LongestPause(hold, Interlocked.Increment(ref s_pausing)) * Random.Shared.NextDouble();
        double left = Math.Max(0, Math.Ceiling((hold - time.GetElapsedTime(_start)).TotalMilliseconds));
        await Task.Delay(TimeSpan.FromMilliseconds(Math.Min(pause.TotalMilliseconds, left)), time, cancellation)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Interlocked.Decrement(ref s_pausing);
    }

    /// <param name="pausing">Calls of this process that pause now.</param>
    internal static TimeSpan LongestPause(TimeSpan hold, int pausing) =>
        TimeSpan.FromTicks(Math.Min(Math.Max(s_crowding.Ticks * pausing, hold.Ticks / Steps), hold.Ticks / 2));
}
