namespace Consul.Fast.Daemon.Rpc;

/// <summary>
/// Tracks the RPC hold timeout, during which an RPC that cannot be served yet is retried. The timer starts on construction; each RPC has
/// its own.
/// </summary>
internal readonly struct HoldTimer(TimeSpan hold, TimeProvider time)
{
    /// <summary>
    /// The backoff is a random duration of up to the hold timeout divided by this value, so that callers do not retry in lockstep.
    /// </summary>
    private const int Steps = 16;

    /// <summary>
    /// Each RPC in backoff raises the maximum backoff by this much, so that a flood of retries cannot starve a leader election.
    /// </summary>
    private static readonly TimeSpan s_crowding = TimeSpan.FromMicroseconds(100);

    private static int s_pausing;

    private readonly long _start = time.GetTimestamp();

    public bool IsOver => time.GetElapsedTime(_start) >= hold;

    /// <summary>
    /// Backs off before the next attempt, without exceeding the hold timeout. Returns early, without throwing, if canceled.
    /// </summary>
    public async ValueTask PauseAsync(CancellationToken cancellation)
    {
        TimeSpan pause = LongestPause(hold, Interlocked.Increment(ref s_pausing)) * Random.Shared.NextDouble();
        double left = Math.Max(0, Math.Ceiling((hold - time.GetElapsedTime(_start)).TotalMilliseconds));
        await Task.Delay(TimeSpan.FromMilliseconds(Math.Min(pause.TotalMilliseconds, left)), time, cancellation)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Interlocked.Decrement(ref s_pausing);
    }

    /// <param name="pausing">The number of RPCs in this process that are currently backing off.</param>
    internal static TimeSpan LongestPause(TimeSpan hold, int pausing) =>
        TimeSpan.FromTicks(Math.Min(Math.Max(s_crowding.Ticks * pausing, hold.Ticks / Steps), hold.Ticks / 2));
}
