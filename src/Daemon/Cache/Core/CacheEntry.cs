namespace Consul.Fast.Daemon.Cache.Core;

/// <summary>One kept answer, and where its next fetch stands. Whoever fetches derives from it.</summary>
internal abstract class CacheEntry(CacheKey key, CacheRules rules)
{
    /// <summary>A fetch that blocks for so long has reached its server: one that cannot be reached fails sooner.</summary>
    internal static readonly TimeSpan ConnectedAfter = TimeSpan.FromSeconds(31);

    private readonly CacheRules _rules = rules;

    public CacheKey Key => key;

    public CacheRules Rules => _rules;

    /// <summary>The last good answer; null before the first.</summary>
    public object? Value { get; internal set; }

    /// <summary>Of <see cref="Value"/>.</summary>
    public ulong Index { get; internal set; }

    /// <summary>The highest index that was replaced by a lower one; 0 if the index never moved backwards.</summary>
    public ulong RolledBackFrom { get; internal set; }

    public FetchPhase Phase { get; internal set; }

    /// <summary>It is in the cache no more, so that nothing is fetched for it.</summary>
    public bool IsDropped { get; internal set; }

    internal LinkedListNode<CacheEntry>? Place;
    internal FetchBucket Bucket;

    /// <summary>The version of the token's permissions when the entry was created; null if it was unknown.</summary>
    internal string? PermissionsVersion;

    internal long Bytes;
    internal int Failures;

    /// <summary>When the last request came.</summary>
    internal TimeSpan AskedAt;

    /// <summary>When the fetch that goes on began, or the earliest moment for the next one.</summary>
    internal TimeSpan FetchAt;

    /// <summary>When the last fetch succeeded.</summary>
    internal TimeSpan FetchedAt;

    /// <summary>The first failure since the last success.</summary>
    internal TimeSpan? LostAt;

    /// <summary>Whether the answer may be given at once.</summary>
    public bool Satisfies(in CacheDemand demand, TimeSpan now)
    {
        if (Value is null) return false;
        if (_rules.Blocks && demand.MinIndex > 0 && demand.MinIndex >= Index) return false;
        if (_rules.Refreshes) return true;
        if (demand.MaxAge > TimeSpan.Zero && now - FetchedAt > demand.MaxAge) return false;
        // A fetch that goes on was asked for by another request of this moment.
        return !demand.MustRevalidate || Phase == FetchPhase.Fetching;
    }

    /// <summary>Whether the answer will do because no newer one can be had.</summary>
    public bool SatisfiesOnError(in CacheDemand demand, TimeSpan now) =>
        Value is not null && !IsDropped && !_rules.Blocks && demand.StaleIfError > TimeSpan.Zero
        && now - FetchedAt <= demand.MaxAge + demand.StaleIfError;

    /// <summary>How old the answer may be by now.</summary>
    public TimeSpan Age(TimeSpan now)
    {
        if (!_rules.Refreshes) return now - FetchedAt;
        if (LostAt is not { } lost) return TimeSpan.Zero;
        return Phase == FetchPhase.Fetching && now - FetchAt >= ConnectedAfter ? TimeSpan.Zero : now - lost;
    }

    /// <summary>Ends the fetch that goes on. Called when the entry leaves the cache; must not call it.</summary>
    internal abstract void OnDropped();
}

/// <summary>What happens for an entry.</summary>
internal enum FetchPhase
{
    /// <summary>Nothing: it is fetched when a request needs it.</summary>
    Idle,

    /// <summary>The next fetch has to wait for its time.</summary>
    Pausing,

    Fetching,
}
