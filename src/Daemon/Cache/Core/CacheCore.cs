namespace Consul.Fast.Daemon.Cache.Core;

/// <summary>The entries of the agent's cache: what is answered at once, what is fetched when, and what has to go.</summary>
/// <remarks>
/// Pure: times are arguments, counted from any moment, and the fetches are made by the caller, who
/// 1. finds the entry with <see cref="Open"/> and answers when it <see cref="CacheEntry.Satisfies"/> the request;
/// 2. else calls <see cref="Want"/>, and when that is true begins to fetch:
/// 3. waits as long as <see cref="TimeToFetch"/> says, again after each <see cref="Want"/> meanwhile;
/// 4. calls <see cref="Begin"/>, fetches, and calls <see cref="Succeeded"/> or <see cref="Failed"/>;
/// 5. goes on with 3 when that was true. It stops as well when the entry <see cref="CacheEntry.IsDropped"/>.
/// One caller at a time.
/// </remarks>
internal sealed class CacheCore(CacheLimits limits)
{
    /// <summary>For so long an answer is kept, and kept up to date, after the last request for it.</summary>
    internal static readonly TimeSpan Lifetime = TimeSpan.FromHours(72);

    /// <summary>So many failures are followed by the next attempt at once.</summary>
    private const int FailuresWithoutPause = 3;

    private static readonly TimeSpan LongestPause = TimeSpan.FromMinutes(1);

    private readonly Dictionary<CacheKey, CacheEntry> _entries = [];

    /// <summary>The one asked for last in front.</summary>
    private readonly LinkedList<CacheEntry> _order = [];

    /// <summary>They hold for existing entries too.</summary>
    public CacheLimits Limits { get; set; } = limits;

    public int Count => _entries.Count;

    /// <summary>What all answers take together.</summary>
    public long Bytes { get; private set; }

    /// <summary>Entries that went because nobody asked for them any more.</summary>
    public int Expired { get; private set; }

    /// <summary>The entry of a request that has come, a new one when there is none.</summary>
    /// <param name="permissionsVersion">The token's current permissions; null if unknown. An entry with other ones is replaced.</param>
    public CacheEntry Open<TState>(
        in CacheKey key, TState state, Func<CacheKey, TState, CacheEntry> create, TimeSpan now, string? permissionsVersion = null)
    {
        DropExpired(now);
        if (_entries.TryGetValue(key, out CacheEntry? entry) && permissionsVersion is not null
            && permissionsVersion != entry.PermissionsVersion)
        {
            Drop(entry);
            entry = null;
        }

        if (entry is null)
        {
            entry = create(key, state);
            entry.PermissionsVersion = permissionsVersion;
            entry.Place = _order.AddFirst(entry);
            _entries.Add(key, entry);
        }
        else if (!ReferenceEquals(_order.First, entry.Place))
        {
            _order.Remove(entry.Place!);
            _order.AddFirst(entry.Place!);
        }

        entry.AskedAt = now;
        return entry;
    }

    /// <summary>A request has to wait for the next answer. A pause after failures ends with that.</summary>
    /// <returns>True when nobody fetches for the entry, so that the caller has to.</returns>
    public static bool Want(CacheEntry entry, TimeSpan now)
    {
        if (entry.Phase == FetchPhase.Fetching) return false;
        if (entry.FetchAt > now) entry.FetchAt = now;
        bool isIdle = entry.Phase == FetchPhase.Idle;
        entry.Phase = FetchPhase.Pausing;
        return isIdle;
    }

    /// <summary>How long the next fetch has to wait; not positive when it may begin.</summary>
    public static TimeSpan TimeToFetch(CacheEntry entry, TimeSpan now) => entry.FetchAt - now;

    /// <summary>A fetch is to begin.</summary>
    /// <returns>How long the limit of fetches holds it up; no request ends that.</returns>
    public TimeSpan Begin(CacheEntry entry, TimeSpan now)
    {
        TimeSpan held = entry.Bucket.Take(Limits, now);
        entry.Phase = FetchPhase.Fetching;
        entry.FetchAt = now + held;
        return held;
    }

    /// <summary>A fetch brought an answer.</summary>
    /// <param name="value">Null when the one at hand still holds.</param>
    /// <param name="index">As the server gave it. None counts as a failure for the next pause, as such a server does not block.</param>
    /// <param name="bytes">What the answer takes.</param>
    /// <param name="chance">From 0 to 1, at random.</param>
    /// <returns>Whether to go on with the next fetch.</returns>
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
        entry.Failures = index == 0 ? entry.Failures + 1 : 0;
        bool goesOn = Next(entry, now, chance);
        DropExcess();
        return goesOn && !entry.IsDropped;
    }

    /// <summary>A fetch failed; the last good answer stays.</summary>
    /// <param name="isRefused">ACLs denied the fetch, so the cached result must be evicted.</param>
    /// <param name="chance">From 0 to 1, at random.</param>
    /// <returns>Whether to go on with the next fetch.</returns>
    public bool Failed(CacheEntry entry, bool isRefused, TimeSpan now, double chance)
    {
        entry.LostAt ??= now;
        entry.Failures++;
        if (isRefused) Drop(entry);
        return Next(entry, now, chance);
    }

    /// <summary>The pause after so many failures in a row.</summary>
    internal static TimeSpan Pause(int failures, double chance)
    {
        if (failures <= FailuresWithoutPause) return TimeSpan.Zero;
        // Beyond this shift the pause is the longest in any case.
        TimeSpan pause = TimeSpan.FromSeconds(1L << Math.Min(failures - FailuresWithoutPause, 10));
        return (pause > LongestPause ? LongestPause : pause) * (1 + chance);
    }

    private static bool Next(CacheEntry entry, TimeSpan now, double chance)
    {
        // What is not refreshed is fetched again when a request needs it, and not before.
        bool goesOn = entry.Rules.Refreshes && !entry.IsDropped && now - entry.AskedAt < Lifetime;
        entry.Phase = goesOn ? FetchPhase.Pausing : FetchPhase.Idle;
        entry.FetchAt = now + Pause(entry.Failures, chance);
        return goesOn;
    }

    private void SetBytes(CacheEntry entry, long bytes)
    {
        if (entry.IsDropped) return;
        Bytes += bytes - entry.Bytes;
        entry.Bytes = bytes;
    }

    private void DropExpired(TimeSpan now)
    {
        while (_order.Last is { } last && now - last.Value.AskedAt >= Lifetime)
        {
            Drop(last.Value);
            Expired++;
        }
    }

    private void DropExcess()
    {
        while (Bytes > Limits.Bytes && _order.Last is { } last) Drop(last.Value);
    }

    private void Drop(CacheEntry entry)
    {
        if (entry.IsDropped) return;
        entry.IsDropped = true;
        _order.Remove(entry.Place!);
        _entries.Remove(entry.Key);
        Bytes -= entry.Bytes;
        entry.OnDropped();
    }
}
