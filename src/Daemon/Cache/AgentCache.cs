using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Cache.Core;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Net.Metrics;
using Consul.Fast.Net.Tasks;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Cache;

/// <summary>
/// The agent cache. Caches RPC results and keeps most of them up to date with blocking queries, so that repeated requests put no load on
/// the servers. Identical concurrent requests share one fetch. Thread safe.
/// </summary>
/// <param name="services">The RPC services used to fetch results.</param>
/// <param name="authorizer">Checks that a token's permissions have not changed since its entry was fetched.</param>
/// <param name="contacts">Reports how current the servers are that refresh the entries.</param>
/// <param name="datacenter">The agent's datacenter.</param>
internal sealed class AgentCache(
    RpcServices services, DeliveryAuthorizer authorizer, LeaderContacts contacts, string datacenter, CacheLimits limits, TimeProvider time,
    IMetrics metrics, ILogger logger) : IDisposable
{
    /// <summary>The maximum age of a result that is not refreshed in the background and must not be served indefinitely.</summary>
    internal static readonly TimeSpan DefaultMaxAge = TimeSpan.FromSeconds(1);

    /// <summary>How long a fetch may take before requests that outlast an outage get the expired result.</summary>
    internal static readonly TimeSpan RevalidationWait = TimeSpan.FromMilliseconds(800);

    private readonly long _start = time.GetTimestamp();
    private int _noted = -1;
    private int _notedExpired;

    public RpcServices Services => services;

    public string Datacenter => datacenter;

    public DeliveryAuthorizer Authorizer => authorizer;

    public Wakeups Wakeups { get; } = new();

    internal CacheCore Core { get; } = new(limits);

    /// <summary>Guards <see cref="Core"/> and all entries.</summary>
    internal Lock Gate => Core.Gate;

    internal CacheMetrics Metrics { get; } = new(metrics);

    internal TimeProvider Time => time;

    internal ILogger Logger => logger;

    internal TimeSpan Now => time.GetElapsedTime(_start);

    /// <summary>Sets new limits, which also apply to existing entries.</summary>
    public void Reload(CacheLimits next)
    {
        lock (Gate) Core.Limits = next;
    }

    /// <summary>Returns a result, with metadata that shows how current it is now rather than when it was fetched.</summary>
    public async ValueTask<CacheResult<TReply>> GetAsync<TRequest, TReply>(CacheType<TRequest, TReply> type, TRequest request)
        where TRequest : QueryRequest
    {
        if (!TryGet(type, request, out CacheResult<TReply> cached)) cached = await WaitAsync(type, request);
        if (cached.Entry is not { } entry) return cached;
        if (type.Rules.IsDiscovery && request is { MinQueryIndex: 0, IsUrgent: false } && entry.ConfirmedWakeups != Wakeups.Count
            && await FindNewerAsync(type, request, entry, cached.Result.Meta.Index) is { } newer)
        {
            return new CacheResult<TReply>(newer, IsHit: false, default);
        }

        LeaderContact contact = await contacts.GetAsync(entry.Feed.Server, request);
        return cached with
        {
            Result = RpcResult<TReply>.Ok(cached.Result.Value, contact.Apply(cached.Result.Meta)),
            Age = contact.GetAge(cached.Age),
        };
    }

    /// <summary>Returns the cached result if it satisfies the request and the token can be authorized without waiting.</summary>
    public bool TryGet<TRequest, TReply>(CacheType<TRequest, TReply> type, TRequest request, out CacheResult<TReply> result)
        where TRequest : QueryRequest
    {
        result = default;
        ValueTask<ResolvedToken?> resolving = ResolveAsync(type.Rules, request);
        return resolving.IsCompletedSuccessfully && resolving.Result is var caller && caller?.Error is null
            && TryGetCached(type, request, caller, out result);
    }

    /// <summary>Waits for a result after <see cref="TryGet"/> missed.</summary>
    public async ValueTask<CacheResult<TReply>> WaitAsync<TRequest, TReply>(CacheType<TRequest, TReply> type, TRequest request)
        where TRequest : QueryRequest
    {
        ValueTask<ResolvedToken?> resolving = ResolveAsync(type.Rules, request);
        bool hasMissed = resolving.IsCompleted;
        ResolvedToken? caller = await resolving;
        while (caller?.Error is null)
        {
            if (!hasMissed && TryGetCached(type, request, caller, out CacheResult<TReply> cached)) return cached;
            CacheResult<TReply> fetched = await FetchAsync(type, request, caller);
            ResolvedToken? current = await ResolveAsync(type.Rules, request);
            if (DeliveryAuthorizer.MayDeliver(caller?.PermissionsVersion, current)) return fetched;
            (request, caller, hasMissed) = ((TRequest)request.CopyWithoutBlocking(), current, true);
        }

        // Leave a token that this agent cannot resolve to the servers, because it may be local to the target datacenter.
        var uncached = (TRequest)request.Copy();
        uncached.AllowStale = true;
        return new CacheResult<TReply>(await services.CallAsync(type.Method, uncached), IsHit: false, default);
    }

    public void Dispose() => Core.Shutdown();

    /// <summary>Updates the entry metrics. Requires <see cref="Gate"/>.</summary>
    internal void NoteEntries()
    {
        if (_noted != Core.Count) Metrics.NoteEntries(_noted = Core.Count);
        Metrics.NoteExpired(Core.Expired - _notedExpired);
        _notedExpired = Core.Expired;
    }

    /// <summary>Returns the leader's result if its index is higher. Otherwise the entry counts as confirmed.</summary>
    private async ValueTask<RpcResult<TReply>?> FindNewerAsync<TRequest, TReply>(
        CacheType<TRequest, TReply> type, TRequest request, CacheEntry entry, ulong index)
        where TRequest : QueryRequest
    {
        int wakeups = Wakeups.Count;
        using var timeout = new CancellationTokenSource(Wakeups.ConfirmationTimeout, time);
        var current = (TRequest)request.Copy();
        current.RequireLeader();
        current.Cancellation = timeout.Token;
        RpcResult<TReply> reply = await services.CallAsync(type.Method, current);
        if (reply.Error is null && reply.Meta.Index > index) return reply;
        entry.ConfirmedWakeups = wakeups;
        return null;
    }

    private ValueTask<ResolvedToken?> ResolveAsync(CacheRules rules, QueryRequest request) =>
        rules.IsPublic ? default : authorizer.ResolveAsync(request.Token, request.Datacenter);

    private bool TryGetCached<TRequest, TReply>(
        CacheType<TRequest, TReply> type, TRequest request, ResolvedToken? caller, out CacheResult<TReply> result)
        where TRequest : QueryRequest
    {
        CacheDemand demand = GetDemand(request, type.Rules);
        CacheKey key = type.GetKey(request, datacenter);
        lock (Gate)
        {
            CachedReply<TRequest, TReply> entry = Open(key, type, request, caller);
            if (entry.Satisfies(demand, Now))
            {
                entry.Metrics.NoteHit();
                result = Cached(entry, isHit: true);
                return true;
            }

            entry.Metrics.NoteMiss(demand.MinIndex > 0);
            result = default;
            return false;
        }
    }

    /// <summary>Waits for the entry's next fetch that satisfies the request.</summary>
    private async ValueTask<CacheResult<TReply>> FetchAsync<TRequest, TReply>(
        CacheType<TRequest, TReply> type, TRequest request, ResolvedToken? caller)
        where TRequest : QueryRequest
    {
        CacheDemand demand = GetDemand(request, type.Rules);
        CacheKey key = type.GetKey(request, datacenter);
        TimeSpan limit = LocalWait.Get(request);
        TimeSpan start = Now;
        ulong? known = null;
        while (true)
        {
            CachedReply<TRequest, TReply> entry;
            Task<CachedReply<TRequest, TReply>.FetchEnd> fetched;
            TimeSpan left;
            lock (Gate)
            {
                // After the first iteration, the caller's permissions may be older than the entry's, so they must not evict it.
                entry = Open(key, type, request, known is null ? caller : null);
                // Another fetch may have completed in the meantime.
                if (entry.Satisfies(demand, Now)) return new CacheResult<TReply>(entry.Reply, IsHit: false, default);
                known ??= entry.Index;
                left = start + IndexRollback.LimitWait(limit, demand.MinIndex, entry.Index, entry.RolledBackFrom) - Now;
                if (left <= TimeSpan.Zero || request.Cancellation.IsCancellationRequested) return OutOfTime(entry, limit);
                fetched = entry.FetchAsync(Now);
                if (demand.OutlastsOutage && entry.Value is not null)
                {
                    left = TimeSpan.FromTicks(Math.Min(left.Ticks, (entry.FetchAt + RevalidationWait - Now).Ticks));
                    if (left <= TimeSpan.Zero) return Cached(entry, isHit: true);
                }

                Core.SetWaiting(entry, isWaiting: true);
            }

            await fetched.WaitAtMostAsync(left, time, request.Cancellation);
            lock (Gate) Core.SetWaiting(entry, isWaiting: false);
            if (!fetched.IsCompleted) continue;
            (RpcResult<TReply> reply, bool isLost) = await fetched;
            if (isLost && !Core.IsShutDown) continue;
            if (reply.Error is not null) return OnError(entry, demand, reply);
            // An index that went backwards is also a change: the servers have restored a snapshot.
            ulong index = Math.Max(reply.Meta.Index, 1);
            if (!type.Rules.Blocks || demand.MinIndex == 0 || index > demand.MinIndex || index < known)
            {
                return new CacheResult<TReply>(reply, IsHit: false, default);
            }

            demand = demand with { MustRevalidate = false };
        }
    }

    private static CacheDemand GetDemand(QueryRequest request, CacheRules rules)
    {
        var demand = new CacheDemand(request.MinQueryIndex, request.MaxAge, request.MustRevalidate, request.StaleIfError);
        bool hasPolicy = request.MaxAge > TimeSpan.Zero || request.MustRevalidate || request.StaleIfError > TimeSpan.Zero;
        if (rules.Refreshes || !(request.IsUrgent || rules.ExpiresByDefault)) return demand;
        if (request.MaxAge <= TimeSpan.Zero) demand = demand with { MaxAge = DefaultMaxAge };
        return demand with { OutlastsOutage = request.IsUrgent || !hasPolicy };
    }

    /// <summary>Returns an entry's result. Requires <see cref="Gate"/>.</summary>
    private CacheResult<TReply> Cached<TRequest, TReply>(CachedReply<TRequest, TReply> entry, bool isHit)
        where TRequest : QueryRequest => new(entry.Reply, isHit, entry.Age(Now)) { Entry = entry.Rules.Refreshes ? entry : null };

    /// <summary>Returns a request's entry, creating it if necessary. Requires <see cref="Gate"/>.</summary>
    internal CachedReply<TRequest, TReply> Open<TRequest, TReply>(
        in CacheKey key, CacheType<TRequest, TReply> type, TRequest request, ResolvedToken? caller)
        where TRequest : QueryRequest => (CachedReply<TRequest, TReply>)Core.Open(
            key,
            (Cache: this, type, request),
            static (key, state) => new CachedReply<TRequest, TReply>(state.Cache, key, state.type, state.request),
            Now,
            caller);

    private CacheResult<TReply> OnError<TRequest, TReply>(
        CachedReply<TRequest, TReply> entry, in CacheDemand demand, in RpcResult<TReply> failure)
        where TRequest : QueryRequest
    {
        lock (Gate)
        {
            return entry.SatisfiesOnError(demand, Now)
                ? Cached(entry, isHit: true)
                : new CacheResult<TReply>(failure, IsHit: false, default);
        }
    }

    /// <summary>Returns the last result, if there is one, when a wait times out without a change.</summary>
    private CacheResult<TReply> OutOfTime<TRequest, TReply>(CachedReply<TRequest, TReply> entry, TimeSpan limit)
        where TRequest : QueryRequest => entry.Value is not null
            ? Cached(entry, isHit: false)
            : new CacheResult<TReply>(RpcResult<TReply>.Fail(LocalWait.FormatTimeout(limit)), IsHit: false, default);
}
