namespace Consul.Fast.Daemon.Http;

/// <summary>Bounds the total memory of all cached responses. Thread safe.</summary>
/// <param name="limit">In bytes.</param>
internal sealed class ResponseCacheBudget(long limit = ResponseCacheBudget.DefaultLimit)
{
    public const long DefaultLimit = 32 * 1024 * 1024;

    private readonly List<Action> _forget = [];
    private long _written;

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
        if (Interlocked.Add(ref _written, bytes) <= limit) return;
        lock (_forget)
        {
            foreach (Action forget in _forget) forget();
            Interlocked.Exchange(ref _written, 0);
        }
    }
}
