namespace Consul.Fast.Daemon.Server.Connect;

/// <summary>
/// Limits certificate signing, so that a cluster-wide renewal does not overload the leader. The limit is either a rate, for which callers
/// wait briefly, or a number of concurrent signatures. Thread safe.
/// </summary>
internal sealed class SigningLimit(TimeProvider time)
{
    /// <summary>Maximum wait for a slot. A request that would wait longer is rejected as rate limited.</summary>
    private static readonly TimeSpan s_timeout = TimeSpan.FromMilliseconds(500);

    private readonly Lock _gate = new();
    private readonly long _start = time.GetTimestamp();
    private TimeSpan _next;
    private int _running;

    /// <summary>
    /// Waits for a slot. Returns false if none becomes available in time. After a true result, the caller must call <see cref="Leave"/>.
    /// </summary>
    /// <param name="perSecond">The rate limit. If zero or less, <paramref name="atOnce"/> applies instead.</param>
    /// <param name="atOnce">The concurrency limit. Zero or less means unlimited.</param>
    public async ValueTask<bool> TryEnterAsync(double perSecond, int atOnce)
    {
        if (perSecond <= 0) return await TryEnterAsync(atOnce <= 0 ? int.MaxValue : atOnce);
        TimeSpan wait;
        lock (_gate)
        {
            TimeSpan now = time.GetElapsedTime(_start);
            TimeSpan turn = _next > now ? _next : now;
            wait = turn - now;
            if (wait > s_timeout) return false;
            _next = turn + TimeSpan.FromSeconds(1 / perSecond);
            Interlocked.Increment(ref _running);
        }

        if (wait > TimeSpan.Zero) await Task.Delay(wait, time);
        return true;
    }

    public void Leave() => Interlocked.Decrement(ref _running);

    private async ValueTask<bool> TryEnterAsync(int atOnce)
    {
        TimeSpan step = TimeSpan.FromMilliseconds(10);
        for (TimeSpan waited = TimeSpan.Zero; ; waited += step)
        {
            if (Interlocked.Increment(ref _running) <= atOnce) return true;
            Interlocked.Decrement(ref _running);
            if (waited >= s_timeout) return false;
            await Task.Delay(step, time);
        }
    }
}
