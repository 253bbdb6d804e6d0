using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Rpc;

namespace Consul.Fast.Daemon.Cache.Core;

/// <summary>The agent cache's entries and its policy for hits, fetch scheduling and eviction.</summary>
/// <remarks>
/// Performs no I/O. Times are arguments relative to an arbitrary origin, and the caller performs the fetches:
/// 1. Get the entry with <see cref="Open"/>, and return its result if it <see cref="CacheEntry.Satisfies"/> the request.
/// 2. Otherwise call <see cref="Want"/>, and start the fetch loop if it returns true.
/// 3. Wait for <see cref="TimeToFetch"/>, or until the next <see cref="Want"/>.
/// 4. Call <see cref="Begin"/>, fetch, and call <see cref="Succeeded"/> or <see cref="Failed"/>.
/// 5. Repeat from step 3 if that call returned true, unless the entry has ended.
/// Not thread safe.
/// </remarks>
internal sealed class CacheCore(CacheLimits limits) : SharedQueries<CacheKey, CacheEntry>
{
    /// <summary>How long a result stays cached and refreshed after its last request.</summary>
    internal static readonly TimeSpan Lifetime = TimeSpan.FromHours(72);

    internal static readonly BackoffPolicy Retries = new(TimeSpan.FromSeconds(2), TimeSpan.FromMinutes(1), Jitter: 1, QuickRetries: 3);

    /// <summary>The LRU list, most recently requested first.</summary>
    private readonly LinkedList<CacheEntry> _order = [];

    /// <summary>The refreshed entries that no request waits for, most recently used first.</summary>
    private readonly LinkedList<CacheEntry> _unwatched = [];

    /// <summary>The limits, which also apply to existing entries.</summary>
    public CacheLimits Limits { get; set; } = limits;

    /// <summary>The total estimated memory of all results.</summary>
    public long Bytes { get; private set; }

    /// <summary>The number of entries that expired because they were no longer requested.</summary>
    public int Expired { get; private set; }

    /// <summary>Returns the entry for a request, creating it if necessary.</summary>
    /// <param name="caller">The token's current permissions; null if unknown. An entry with other permissions is replaced.</param>
    public CacheEntry Open<TState>(
        in CacheKey key, TState state, Func<CacheKey, TState, CacheEntry> create, TimeSpan now, ResolvedToken? caller = null)
    {
        DropExpired(now);
        if (Find(key, caller) is not { } entry)
        {
            entry = Add(create(key, state), caller);
            entry.ListNode = _order.AddFirst(entry);
        }

        Touch(entry, now);
        return entry;
    }

    /// <summary>Records a request for an entry, which delays its eviction.</summary>
    public void Touch(CacheEntry entry, TimeSpan now)
    {
        if (entry.ListNode is { Previous: not null } node)
        {
            _order.Remove(node);
            _order.AddFirst(node);
        }

        entry.UsedAt = now;
        TrackUnwatched(entry);
    }

    /// <summary>Counts a request that starts or stops waiting for an entry. Such entries do not count as unwatched.</summary>
    public void SetWaiting(CacheEntry entry, bool isWaiting)
    {
        if (isWaiting) entry.BeginWait();
        else entry.EndWait();
        TrackUnwatched(entry);
    }

    /// <summary>Signals that a request is waiting for the next result. This ends any backoff.</summary>
    /// <returns>True if the entry has no fetch loop, so the caller must start one.</returns>
    public static bool Want(CacheEntry entry, TimeSpan now)
    {
        if (entry.Phase == FetchPhase.Fetching) return false;
        bool isIdle = entry.Phase == FetchPhase.Idle;
        if (isIdle || entry.FetchAt > now) entry.FetchAt = now;
        entry.Phase = FetchPhase.Pausing;
        return isIdle;
    }

    /// <summary>Returns the delay until the next fetch; zero or negative if it may start.</summary>
    public static TimeSpan TimeToFetch(CacheEntry entry, TimeSpan now) => entry.FetchAt - now;

    /// <summary>Marks the start of a fetch.</summary>
    /// <returns>The delay imposed by the fetch rate limit, which requests cannot shorten.</returns>
    public TimeSpan Begin(CacheEntry entry, TimeSpan now)
    {
        TimeSpan held = entry.Bucket.Take(Limits, now);
        entry.Phase = FetchPhase.Fetching;
        entry.FetchAt = now + held;
        return held;
    }

    /// <summary>Records a successful fetch.</summary>
    /// <param name="value">The new result; null if the cached result is unchanged.</param>
    /// <param name="index">
    /// The index from the server. A denied query has the index 0 and cannot block, so it is polled only while a request waits.
    /// </param>
    /// <param name="bytes">The result's estimated memory usage.</param>
    /// <param name="chance">A random value between 0 and 1.</param>
    /// <returns>Whether to fetch again.</returns>
    public bool Succeeded(CacheEntry entry, object? value, ulong index, long bytes, TimeSpan now, double chance)
    {
        if (value is not null)
        {
            entry.Value = value;
            ulong next = Math.Max(index, 1);
            if (next < entry.Index) entry.RolledBackFrom = Math.Max(entry.RolledBackFrom, entry.Index);
            entry.Index = next;
            SetBytes(entry, bytes);
        }

        entry.FetchedAt = now;
        entry.LostAt = null;
        entry.Failures = 0;
        if (index == 0 && entry is { Rules.Refreshes: true, HasWaiters: false }) entry.End();
        bool continues = Next(entry, now, chance);
        DropExcess();
        return continues && !entry.IsEnded;
    }

    /// <summary>Records a failed fetch. The last successful result is retained.</summary>
    /// <param name="evicts">True if the cached result is invalid, because ACLs denied the fetch or the object was deleted.</param>
    /// <param name="chance">A random value between 0 and 1.</param>
    /// <returns>Whether to fetch again.</returns>
    public static bool Failed(CacheEntry entry, bool evicts, TimeSpan now, double chance)
    {
        entry.LostAt ??= now;
        entry.Failures++;
        if (evicts) entry.End();
        return Next(entry, now, chance);
    }

    protected override void OnRemoved(CacheEntry query)
    {
        _order.Remove(query.ListNode!);
        if (query.UnwatchedNode is { List: not null } node) _unwatched.Remove(node);
        Bytes -= query.Bytes;
    }

    private void TrackUnwatched(CacheEntry entry)
    {
        if (!entry.Rules.Refreshes) return;
        LinkedListNode<CacheEntry> node = entry.UnwatchedNode ??= new(entry);
        if (node.List is not null) _unwatched.Remove(node);
        if (entry is { HasWaiters: false, IsEnded: false }) _unwatched.AddFirst(node);
        if (_unwatched.Count > Limits.Unwatched) _unwatched.Last!.Value.End();
    }

    private static bool Next(CacheEntry entry, TimeSpan now, double chance)
    {
        // Types without background refresh are fetched again only when a request needs them.
        bool continues = entry.Rules.Refreshes && !entry.IsEnded && now - entry.UsedAt < Lifetime;
        entry.Phase = continues ? FetchPhase.Pausing : FetchPhase.Idle;
        entry.FetchAt = now + Retries.GetDelay(entry.Failures, chance);
        return continues;
    }

    private void SetBytes(CacheEntry entry, long bytes)
    {
        if (entry.IsEnded) return;
        Bytes += bytes - entry.Bytes;
        entry.Bytes = bytes;
    }

    private void DropExpired(TimeSpan now)
    {
        while (_order.Last is { } last && now - last.Value.UsedAt >= Lifetime)
        {
            last.Value.End();
            Expired++;
        }
    }

    /// <summary>Spares entries with waiters, which would fetch their results again immediately, and so evict each other forever.</summary>
    private void DropExcess()
    {
        for (LinkedListNode<CacheEntry>? node = _order.Last; node is not null && Bytes > Limits.Bytes;)
        {
            CacheEntry entry = node.Value;
            node = node.Previous;
            if (!entry.HasWaiters) entry.End();
        }
    }
}
