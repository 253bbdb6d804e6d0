namespace Consul.Fast.Net.Tasks;

/// <summary>Exponential backoff: each delay is twice the previous one, up to a maximum. Mutable, so keep it in one variable.</summary>
public struct Backoff(TimeSpan first, TimeSpan max)
{
    private TimeSpan _last;

    /// <summary>Returns the delay for a caller that counts its own retries. Retry 1 waits for <paramref name="first"/>.</summary>
    public static TimeSpan ForRetry(int retry, TimeSpan first, TimeSpan max)
    {
        var backoff = new Backoff(first, max);
        TimeSpan delay = backoff.Next();
        for (int i = 1; i < retry && delay < max; i++) delay = backoff.Next();
        return delay;
    }

    /// <summary>Returns the delay before the next attempt.</summary>
    public TimeSpan Next() => _last = _last == TimeSpan.Zero ? first : _last * 2 < max ? _last * 2 : max;

    /// <summary>Starts again from the first delay, after a success.</summary>
    public void Reset() => _last = TimeSpan.Zero;
}
