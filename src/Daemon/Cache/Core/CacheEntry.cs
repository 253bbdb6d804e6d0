using Consul.Fast.Daemon.Rpc;

namespace Consul.Fast.Daemon.Cache.Core;

/// <summary>A cached result and its fetch state. Subclasses implement the fetching.</summary>
internal abstract class CacheEntry(CacheKey key, CacheRules rules) : SharedQuery<CacheKey>(key)
{
    /// <summary>A fetch that has blocked for this long has reached its server, because an unreachable server fails sooner.</summary>
    internal static readonly TimeSpan ConnectedAfter = TimeSpan.FromSeconds(31);

    private readonly CacheRules _rules = rules;

    public CacheRules Rules => _rules;

    /// <summary>The last successful result; null before the first.</summary>
    public object? Value { get; internal set; }

    /// <summary>The index of <see cref="Value"/>.</summary>
    public ulong Index { get; internal set; }

    /// <summary>The highest index that was replaced by a lower one; 0 if the index never moved backwards.</summary>
    public ulong RolledBackFrom { get; internal set; }

    /// <summary>The server of the latest fetch.</summary>
    public ServerAffinity Feed { get; protected set; } = new();

    /// <summary>The value of <see cref="Wakeups.Count"/> when the result was last confirmed.</summary>
    public int ConfirmedWakeups { get; set; }

    public FetchPhase Phase { get; internal set; }

    internal LinkedListNode<CacheEntry>? ListNode;
    internal LinkedListNode<CacheEntry>? UnwatchedNode;
    internal FetchBucket Bucket;

    internal long Bytes;
    internal int Failures;

    /// <summary>The start time of the in-flight fetch, or the earliest time for the next fetch.</summary>
    internal TimeSpan FetchAt;

    /// <summary>When the last fetch succeeded.</summary>
    internal TimeSpan FetchedAt;

    /// <summary>Time of the first failure since the last success.</summary>
    internal TimeSpan? LostAt;

    /// <summary>Returns whether the cached result satisfies the request without a fetch.</summary>
    public bool Satisfies(in CacheDemand demand, TimeSpan now)
    {
        if (Value is null) return false;
        if (_rules.Blocks && demand.MinIndex > 0 && demand.MinIndex >= Index) return false;
        if (_rules.Refreshes) return true;
        if (demand.MaxAge > TimeSpan.Zero && now - FetchedAt > demand.MaxAge) return false;
        // An in-flight fetch means that a concurrent request is already revalidating the entry.
        return !demand.MustRevalidate || Phase == FetchPhase.Fetching;
    }

    /// <summary>Returns whether the cached result may be served after a failed fetch (stale-if-error).</summary>
    public bool SatisfiesOnError(in CacheDemand demand, TimeSpan now) =>
        Value is not null && !IsEnded && !_rules.Blocks
        && (demand.OutlastsOutage || (demand.StaleIfError > TimeSpan.Zero && now - FetchedAt <= demand.MaxAge + demand.StaleIfError));

    /// <summary>Returns how stale the result may be.</summary>
    public TimeSpan Age(TimeSpan now)
    {
        if (!_rules.Refreshes) return now - FetchedAt;
        if (LostAt is not { } lost) return TimeSpan.Zero;
        return Phase == FetchPhase.Fetching && now - FetchAt >= ConnectedAfter ? TimeSpan.Zero : now - lost;
    }
}

/// <summary>The state of an entry's fetch loop.</summary>
internal enum FetchPhase
{
    /// <summary>No fetch is scheduled; the entry is fetched when a request needs it.</summary>
    Idle,

    /// <summary>Waiting until the next fetch is due.</summary>
    Pausing,

    Fetching,
}
