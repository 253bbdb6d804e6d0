namespace Consul.Fast.Daemon.Http;

/// <summary>Bounds the memory of all answers that are kept to be sent again. Thread safe.</summary>
/// <param name="limit">In bytes.</param>
internal sealed class ResponseCacheBudget(long limit = ResponseCacheBudget.DefaultLimit)
{
    public const long DefaultLimit = 32 * 1024 * 1024;

    private readonly List<Action> _forget = [];
    private long _written;

    /// <summary>To be called by each cache at its start.</summary>
    /// <param name="forget">Drops all that the cache keeps.</param>
    public void Join(Action forget)
    {
        lock (_forget) _forget.Add(forget);
    }

    /// <summary>
    /// Notes an answer that was written to be kept. When that makes too many bytes all caches start anew, and what is in use comes back
    /// with its next request; so nothing has to be counted when an answer is replaced, and old ones do not stay for ever.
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
