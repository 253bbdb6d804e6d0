namespace Consul.Fast.Daemon.Rpc;

/// <summary>
/// Tracks the RPC hold timeout, during which an RPC that cannot be served yet is retried. The timer starts on construction; each RPC has
/// its own.
/// </summary>
/// <param name="extension">Lengthens the timeout, but not the backoff.</param>
internal struct HoldTimer(TimeSpan hold, TimeProvider time, TimeSpan extension = default)
{
    /// <summary>The further hold timeouts of an RPC that must outlast an election, which can take longer than one.</summary>
    public const byte ElectionHolds = 2;

    /// <summary>
    /// The backoff is a random duration of up to the hold timeout divided by this value, so that callers do not retry in lockstep.
    /// </summary>
    private const int Steps = 16;

    /// <summary>
    /// Each RPC in backoff raises the maximum backoff by this much, so that a flood of retries cannot starve a leader election.
    /// </summary>
    private static readonly TimeSpan s_backoffPerWaiter = TimeSpan.FromMicroseconds(100);

    /// <summary>The wait time of a blocking query that does not specify one.</summary>
    private static readonly TimeSpan s_defaultWait = TimeSpan.FromMinutes(5);

    /// <summary>A wait time of zero would select the default.</summary>
    private static readonly TimeSpan s_shortestWait = TimeSpan.FromMilliseconds(1);

    private static int s_pausing;

    private readonly long _start = time.GetTimestamp();
    private TimeSpan _blocked;

    public readonly bool IsOver => Left <= TimeSpan.Zero;

    public readonly TimeSpan Left => hold + extension + _blocked - time.GetElapsedTime(_start);

    /// <summary>
    /// Prepares the retry of an interrupted RPC. A blocking query's wait does not count against the hold timeout, unless the query is
    /// consistent: lock holders watch their lock with such a query, and must learn of a failure without delay.
    /// </summary>
    /// <param name="sentAt">The timestamp of the interrupted attempt.</param>
    /// <param name="isOrderly">Whether the server stopped in an orderly way, or another replaces it. Neither is a failure.</param>
    /// <returns>The request to retry.</returns>
    public TRequest Resume<TRequest>(TRequest request, long sentAt, bool isOrderly = false)
    {
        TimeSpan waited = time.GetElapsedTime(sentAt);
        if (request is QueryRequest { MinQueryIndex: > 0 } read && (isOrderly || !read.RequireConsistent))
            _blocked += waited < WaitOf(read) ? waited : WaitOf(read);
        return WithRemainingWait(request, waited);
    }

    /// <summary>
    /// Returns a copy of a blocking query with the rest of its wait time, because the caller's timeout runs from the first attempt. Returns
    /// other requests unchanged.
    /// </summary>
    public static TRequest WithRemainingWait<TRequest>(TRequest request, TimeSpan waited)
    {
        if (request is not QueryRequest { MinQueryIndex: > 0 } read) return request;
        QueryRequest retry = read.Copy();
        TimeSpan left = WaitOf(read) - waited;
        retry.MaxQueryTime = left > s_shortestWait ? left : s_shortestWait;
        return (TRequest)(object)retry;
    }

    /// <summary>Returns a copy of a blocking query that ends its wait immediately.</summary>
    public static TRequest WithoutWait<TRequest>(TRequest request) => WithRemainingWait(request, TimeSpan.MaxValue);

    /// <summary>
    /// Backs off before the next attempt, without exceeding the hold timeout. Returns early, without throwing, if canceled.
    /// </summary>
    public readonly async ValueTask BackOffAsync(CancellationToken cancellation)
    {
        TimeSpan delay = BackoffMax(hold, Interlocked.Increment(ref s_pausing)) * Random.Shared.NextDouble();
        double left = Math.Max(0, Math.Ceiling(Left.TotalMilliseconds));
        await Task.Delay(TimeSpan.FromMilliseconds(Math.Min(delay.TotalMilliseconds, left)), time, cancellation)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Interlocked.Decrement(ref s_pausing);
    }

    /// <param name="pausing">The number of RPCs in this process that are currently backing off.</param>
    internal static TimeSpan BackoffMax(TimeSpan hold, int pausing) =>
        TimeSpan.FromTicks(Math.Min(Math.Max(s_backoffPerWaiter.Ticks * pausing, hold.Ticks / Steps), hold.Ticks / 2));

    private static TimeSpan WaitOf(QueryRequest read) => read.MaxQueryTime > TimeSpan.Zero ? read.MaxQueryTime : s_defaultWait;
}
