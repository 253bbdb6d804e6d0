using Consul.Fast.Daemon.Config.Runtime;

namespace Consul.Fast.Daemon.Http;

/// <summary>Bounds the total memory of all cached responses. Thread safe.</summary>
/// <param name="limit">In bytes; null for the memory budget's share.</param>
/// <param name="time">The clock used for expiry; defaults to the system clock.</param>
internal sealed class ResponseCacheBudget(long? limit = null, TimeProvider? time = null)
{
    /// <summary>Up to this total, cached responses never expire.</summary>
    public const long PermanentBytes = 8 * 1024 * 1024;

    /// <summary>
    /// The caches are cleared this long after the total exceeds <see cref="PermanentBytes"/>, because a response that is never requested
    /// again would otherwise retain its bytes and its deleted rows.
    /// </summary>
    public static readonly TimeSpan Lifetime = TimeSpan.FromSeconds(20);

    private readonly long _limit = limit ?? MemoryBudget.Process.HttpResponseBytes;
    private readonly List<Action> _forget = [];
    private long _written;
    private ITimer? _expiry;

    /// <summary>
    /// A single response up to this size stays cached even above a lower limit. Otherwise each of its readers would encode its own copy,
    /// which needs more memory.
    /// </summary>
    public long SingleResponseMax { get; init; } = 32 * 1024 * 1024;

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
        long permanent = Math.Min(PermanentBytes, _limit);
        if (total > _limit && (total > bytes || bytes > SingleResponseMax)) Clear();
        else if (total > permanent && total - bytes <= permanent) ScheduleExpiry();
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
