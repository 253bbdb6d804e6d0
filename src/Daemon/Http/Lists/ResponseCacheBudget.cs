namespace Consul.Fast.Daemon.Http;

/// <summary>Bounds the total memory of all cached responses. Thread safe.</summary>
/// <param name="limit">In bytes.</param>
/// <param name="time">The clock used for expiry; defaults to the system clock.</param>
internal sealed class ResponseCacheBudget(long limit = ResponseCacheBudget.DefaultLimit, TimeProvider? time = null)
{
    public const long DefaultLimit = 32 * 1024 * 1024;

    /// <summary>Up to this total, cached responses never expire.</summary>
    public const long PermanentBytes = 8 * 1024 * 1024;

    /// <summary>
    /// The caches are cleared this long after the total exceeds <see cref="PermanentBytes"/>, because a response that is never requested
    /// again would otherwise retain its bytes and its deleted rows.
    /// </summary>
    public static readonly TimeSpan Lifetime = TimeSpan.FromSeconds(20);

    private readonly List<Action> _forget = [];
    private long _written;
    private ITimer? _expiry;

    /// <summary>Registers a cache. Each cache calls this when it is created.</summary>
    /// <param name="forget">Clears the cache.</param>
    public void Join(Action forget)
    {
        lock (_forget) _forget.Add(forget);
    }

    /// <summary>
    /// Accounts for a newly cached response. When the total exceeds the limit, all caches are cleared, and later requests repopulate them.
    /// Replaced responses therefore need no accounting, and unused ones do not stay forever.
    /// </summary>
    public void Note(long bytes)
    {
        long total = Interlocked.Add(ref _written, bytes);
        if (total > limit) Clear();
        else if (total > PermanentBytes && total - bytes <= PermanentBytes) ScheduleExpiry();
    }

    private void ScheduleExpiry()
    {
        lock (_forget)
        {
            _expiry ??= (time ?? TimeProvider.System).CreateTimer(
                static state => ((ResponseCacheBudget)state!).Clear(), this, Lifetime, Timeout.InfiniteTimeSpan);
        }
    }

    private void Clear()
    {
        lock (_forget)
        {
            _expiry?.Dispose();
            _expiry = null;
            foreach (Action forget in _forget) forget();
            Interlocked.Exchange(ref _written, 0);
        }
    }
}
