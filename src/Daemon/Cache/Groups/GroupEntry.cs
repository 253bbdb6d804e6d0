using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Cache.Core;
using Consul.Fast.Daemon.Rpc;

namespace Consul.Fast.Daemon.Cache.Groups;

/// <summary>
/// The cache entry of a group lookup. It has no fetch loop: each lookup reads the members' entries, and merges them again only if one has
/// changed. Thread safe.
/// </summary>
internal sealed class GroupEntry<TRequest, TRow> : CacheEntry
    where TRequest : QueryRequest
{
    private readonly AgentCache _cache;
    private readonly GroupQuery<TRequest, TRow> _query;
    private readonly GroupMember[] _members;
    private readonly MemberFeed<TRequest, TRow>[] _feeds;

    /// <summary>Completes when a fetch of one of its entries ends. The waiting lookups share it.</summary>
    private (Task Task, CacheEntry[] Entries) _nextFetch = (Task.CompletedTask, []);

    private GroupEntry(AgentCache cache, in CacheKey key, GroupQuery<TRequest, TRow> query, TRequest request, ResolvedGroup group)
        : base(key, query.Rules)
    {
        (_cache, _query, _members) = (cache, query, group.Members);
        _feeds = Array.ConvertAll(_members, member =>
        {
            var read = (TRequest)request.CopyWithoutBlocking();
            (read.Datacenter, read.Cancellation) = (member.Name, default);
            return new MemberFeed<TRequest, TRow>(cache, query.Type, read, member, isRemote: member.Name != cache.Datacenter);
        });
    }

    /// <summary>Returns the current result of a lookup, without waiting for any member.</summary>
    public static GroupReading<TRequest, TRow> Read(
        AgentCache cache, GroupQuery<TRequest, TRow> query, TRequest request, ResolvedGroup group, ResolvedToken? caller)
    {
        CacheKey key = query.Type.GetKey(request, cache.Datacenter) with { Type = query.Rules.Name };
        GroupReading<TRequest, TRow> reading;
        MemberResult<TRow>[]? changed;
        lock (cache.Gate)
        {
            TimeSpan now = cache.Now;
            GroupEntry<TRequest, TRow> entry;
            while ((entry = Open(now))._members != group.Members) entry.End();
            reading = entry.ReadMembers(caller, now, out changed);
        }

        return changed is null ? reading : reading with { Result = reading.Entry.Merge(changed) };

        GroupEntry<TRequest, TRow> Open(TimeSpan now) => (GroupEntry<TRequest, TRow>)cache.Core.Open(
            key,
            (cache, query, request, group),
            static (key, state) => new GroupEntry<TRequest, TRow>(state.cache, key, state.query, state.request, state.group),
            now,
            caller);
    }

    /// <summary>Returns a task that completes when a result may have changed.</summary>
    /// <param name="held">Receives the entries that the result depends on.</param>
    public Task WatchAsync(GroupResult<TRow> seen, ResolvedToken? caller, HeldEntries held)
    {
        lock (_cache.Gate)
        {
            bool hasChanged = FindChanges(seen, caller, _cache.Now) is not null;
            CachedReply<TRequest, IReadOnlyList<TRow>>[] fetching =
                [.. _feeds.Select(static feed => feed.Entry).OfType<CachedReply<TRequest, IReadOnlyList<TRow>>>()];
            CacheEntry[] entries = [this, .. fetching];
            held.Replace(entries);
            if (_nextFetch.Task.IsCompleted || !_nextFetch.Entries.SequenceEqual(entries))
                _nextFetch = (Task.WhenAny(fetching.Select(static entry => entry.NextFetch)), entries);
            return hasChanged ? Task.CompletedTask : _nextFetch.Task;
        }
    }

    /// <summary>Waits until the reachable members' entries are as current as their leaders.</summary>
    public async Task CatchUpAsync(TimeSpan limit)
    {
        MemberFeed<TRequest, TRow>[] reachable;
        lock (_cache.Gate) reachable = Array.FindAll(_feeds, static feed => feed.IsReachable);
        using var timeout = new CancellationTokenSource(limit, _cache.Time);
        await Task.WhenAll(reachable.Select(feed => feed.CatchUpAsync(timeout.Token)));
    }

    /// <param name="changed">The members' contributions, if they differ from those of the last result.</param>
    private GroupReading<TRequest, TRow> ReadMembers(ResolvedToken? caller, TimeSpan now, out MemberResult<TRow>[]? changed)
    {
        var last = (GroupResult<TRow>?)Value;
        changed = FindChanges(last, caller, now);
        var reading = new GroupReading<TRequest, TRow>(this, last!);
        for (int i = 0; i < _feeds.Length; i++)
        {
            if (_feeds[i].PendingUntil > reading.PendingUntil) reading = reading with { PendingUntil = _feeds[i].PendingUntil };
            if (_feeds[i].FindRevocation(now) is { } denial) reading = reading with { Revocation = denial };
            bool isPresent = (changed ?? last!.Members)[i].Rows is not null;
            if (isPresent && now - _feeds[i].Entry!.LostAt is { } age && age >= (reading.Age ?? TimeSpan.Zero))
                reading = reading with { Age = age };
        }

        return reading;
    }

    /// <summary>Returns the members' contributions, or null if they are those of the known result.</summary>
    private MemberResult<TRow>[]? FindChanges(GroupResult<TRow>? known, ResolvedToken? caller, TimeSpan now)
    {
        MemberResult<TRow>[]? changed = known is null ? new MemberResult<TRow>[_feeds.Length] : null;
        for (int i = 0; i < _feeds.Length; i++)
        {
            MemberResult<TRow> current = _feeds[i].Read(caller, now);
            if (changed is null && current == known!.Members[i]) continue;
            (changed ??= [.. known!.Members])[i] = current;
        }

        return changed;
    }

    /// <summary>Counts the members' rows again, because the result retains them after their entries are replaced or evicted.</summary>
    private GroupResult<TRow> Merge(MemberResult<TRow>[] members)
    {
        var result = new GroupResult<TRow>(Key.Datacenter, members, _query.Merge);
        long bytes = CacheLimits.EntryBytes + members.Sum(static member => member.Bytes);
        lock (_cache.Gate)
        {
            // Lookups that wake together must get the same object, so that they share one response.
            if (Value is GroupResult<TRow> last && last.Members.AsSpan().SequenceEqual(members)) return last;
            // In a full cache, the entry would otherwise evict itself, and forget which members have denied the token.
            BeginWait();
            _cache.Core.Succeeded(this, result, result.Meta.Index, bytes, _cache.Now, chance: 0);
            EndWait();
        }

        return result;
    }
}

/// <summary>A group's result at one time.</summary>
internal readonly record struct GroupReading<TRequest, TRow>(GroupEntry<TRequest, TRow> Entry, GroupResult<TRow> Result)
    where TRequest : QueryRequest
{
    /// <summary>The time on the cache's clock until which a missing member's first result is worth waiting for.</summary>
    public TimeSpan PendingUntil { get; init; }

    /// <summary>For how long the oldest of the retained results has not been refreshed; null if all present members are current.</summary>
    public TimeSpan? Age { get; init; }

    /// <summary>The error that replaces the result, because a load balancer would otherwise drop a healthy member; null if none.</summary>
    public string? Revocation { get; init; }
}
