using Consul.Fast.Daemon.Cache.Core;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Net.Tasks;

namespace Consul.Fast.Daemon.Cache;

/// <summary>A cache entry and its fetch loop. All waiting requests share the in-flight fetch.</summary>
internal sealed class CachedReply<TRequest, TReply> : CacheEntry
    where TRequest : QueryRequest
{
    /// <summary>The maximum wait time of a fetch's blocking query.</summary>
    private static readonly TimeSpan BlockingTime = TimeSpan.FromMinutes(10);

    private static readonly TimeSpan s_catchUpTime = TimeSpan.FromSeconds(2);

    private readonly AgentCache _cache;
    private readonly CacheType<TRequest, TReply> _type;
    private readonly TRequest _request;
    private readonly QueryLoop _loop;
    private TaskCompletionSource<FetchEnd> _ended = NewEnd();

    /// <param name="request">The first request. Requests that share the entry are equivalent to it.</param>
    public CachedReply(AgentCache cache, in CacheKey key, CacheType<TRequest, TReply> type, TRequest request)
        : base(key, type.Rules)
    {
        _cache = cache;
        _type = type;
        _request = (TRequest)request.Copy();
        _request.Cancellation = default;
        _loop = new QueryLoop(CacheCore.Retries, cache.Time, Stopping);
        Metrics = cache.Metrics.Get(type.Rules.Name);
    }

    public CacheMetrics.TypeMetrics Metrics { get; }

    /// <summary>The last successful reply. Valid only if there is one, and requires the cache's lock.</summary>
    public RpcResult<TReply> Reply => ((CachedResult)Value!).Reply;

    /// <summary>The error and end time of the last fetch; null unless it failed. Requires the cache's lock.</summary>
    public (string Error, TimeSpan At)? Failure { get; private set; }

    /// <summary>Completes with the current or next fetch, without triggering one. Requires the cache's lock.</summary>
    public Task NextFetch => _ended.Task;

    /// <summary>Triggers the next fetch and returns a task for its outcome. Requires the cache's lock.</summary>
    public Task<FetchEnd> FetchAsync(TimeSpan now)
    {
        _loop.SkipDelay();
        if (CacheCore.Want(this, now)) _ = Task.Run(SuperviseAsync);
        return _ended.Task;
    }

    private static TaskCompletionSource<FetchEnd> NewEnd() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    private Task SuperviseAsync() =>
        BackgroundTask.SuperviseAsync("agent cache fetch", _ => RunAsync(), _cache.Time, _cache.Logger, Stopping);

    private async Task RunAsync()
    {
        // A stopped entry also completes its fetch, with an error, so that the waiting requests return.
        do await _loop.NextAsync();
        while (Complete(await FetchAsync()));
    }

    private async Task<RpcResult<TReply>> FetchAsync()
    {
        TimeSpan held;
        ulong index;
        bool wasLost;
        lock (_cache.Gate)
        {
            held = _cache.Core.Begin(this, _cache.Now);
            (index, wasLost) = (Index, LostAt is not null);
        }

        if (!await _cache.Time.SleepAsync(held, Stopping)) return RpcResult<TReply>.Fail(RpcErrors.Canceled);
        try
        {
            return await _cache.Services.CallAsync(_type.Method, RequestFor(index, wasLost));
        }
        catch (Exception exception)
        {
            // Waiting requests must be notified of the failure.
            CacheLog.FetchBroke(_cache.Logger, exception, _type.Rules.Name);
            return RpcResult<TReply>.Fail($"internal error: {exception.Message}");
        }
    }

    /// <param name="wasLost">
    /// Whether the previous fetch failed. The cluster may have been rebuilt with lower indexes since, so the fetch waits only long enough
    /// for a lagging server to catch up.
    /// </param>
    private TRequest RequestFor(ulong index, bool wasLost)
    {
        var next = (TRequest)_request.Copy();
        next.AllowStale = true;
        next.RequireConsistent = false;
        next.MaxStale = default;
        next.UseCache = false;
        next.MinQueryIndex = _type.Rules.Blocks ? index : 0;
        next.MaxQueryTime = !_type.Rules.Blocks ? default : wasLost ? s_catchUpTime : BlockingTime;
        next.AllowNotModified = index > 0 && !wasLost;
        next.Cancellation = Stopping;
        next.IsUrgent = _request.IsUrgent && index == 0;
        next.Affinity = Feed = new ServerAffinity();
        return next;
    }

    /// <summary>Records the outcome of a fetch and notifies all waiting requests.</summary>
    /// <returns>Whether to fetch again.</returns>
    private bool Complete(RpcResult<TReply> reply)
    {
        bool isRejected = reply.Error is { } error && RpcErrors.IsAclDenied(error);
        bool isRemoved = reply.Error is not null && _type.IsDeleted(reply.Error);
        bool notModified = reply.Error is null && reply.Meta.NotModified;
        long bytes = reply.Error is null && !notModified
            ? CacheLimits.EntryBytes + DecodedSize.Estimate(_type.Method.WriteReply, reply) : 0;
        double chance = Random.Shared.NextDouble();
        TaskCompletionSource<FetchEnd> ended;
        FetchEnd end;
        bool continues;
        lock (_cache.Gate)
        {
            bool wasDropped = IsEnded;
            Failure = reply.Error is null ? null : (reply.Error, _cache.Now);
            if (reply.Error is null && Rules.Blocks) Pace(reply.Meta.Index);
            continues = reply.Error is null
                ? _cache.Core.Succeeded(this, notModified ? null : new CachedResult(reply), reply.Meta.Index, bytes, _cache.Now, chance)
                : CacheCore.Failed(this, isRejected || isRemoved, _cache.Now, chance);
            end = reply.Error is null ? new FetchEnd(Reply, IsLost: false) : new FetchEnd(reply, wasDropped);
            _loop.Delay(CacheCore.TimeToFetch(this, _cache.Now));
            ended = _ended;
            _ended = NewEnd();
            _cache.NoteEntries();
        }

        if (reply.Error is null) Metrics.NoteFetched(notModified);
        else if (!Stopping.IsCancellationRequested) Metrics.NoteFailed(isRejected);
        ended.SetResult(end);
        return continues && !Stopping.IsCancellationRequested;
    }

    /// <summary>A waiting request skips the backoff, so only this limits the fetches that return without blocking.</summary>
    private void Pace(ulong index)
    {
        if (index == 0) _loop.Throttle();
        else _loop.Pace(hasChanged: index != Index);
    }

    /// <summary>The outcome of a fetch.</summary>
    /// <param name="Reply">The current result, or the error.</param>
    /// <param name="IsLost">True if the entry was evicted, so waiting requests must retry.</param>
    internal readonly record struct FetchEnd(RpcResult<TReply> Reply, bool IsLost);

    private sealed class CachedResult(RpcResult<TReply> reply)
    {
        public RpcResult<TReply> Reply => reply;
    }
}
