namespace Consul.Fast.Net.Tasks;

/// <summary>Exponential backoff: each delay is twice the previous one, up to a maximum. Mutable, so keep it in one variable.</summary>
public struct Backoff(TimeSpan first, TimeSpan max)
{
    private TimeSpan _last;

    /// <summary>Returns the delay before the next attempt.</summary>
    public TimeSpan Next() => _last = _last == TimeSpan.Zero ? first : _last * 2 < max ? _last * 2 : max;

    /// <summary>Starts again from the first delay, after a success.</summary>
    public void Reset() => _last = TimeSpan.Zero;
}
