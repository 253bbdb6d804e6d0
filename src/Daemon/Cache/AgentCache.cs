using Consul.Fast.Daemon.Cache.Core;
using Consul.Fast.Daemon.Calls;
using Consul.Fast.Net.Metrics;
using Consul.Fast.Net.Text;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Cache;

/// <summary>
/// Answers of the servers that this agent keeps, most of them up to date by blocking queries, so that asking again costs the
/// servers nothing. One fetch serves all who wait for the same. Thread safe.
/// </summary>
/// <param name="services">Where answers are fetched.</param>
/// <param name="datacenter">The agent's own.</param>
internal sealed class AgentCache(
    RpcServices services, string datacenter, CacheLimits limits, TimeProvider time, IMetrics metrics, ILogger logger) : IDisposable
{
    /// <summary>How long a request waits that does not say so.</summary>
    private static readonly TimeSpan DefaultWait = TimeSpan.FromMinutes(5);

    private static readonly TimeSpan LongestWait = TimeSpan.FromMinutes(10);

    private readonly CancellationTokenSource _stop = new();
    private readonly long _start = time.GetTimestamp();
    private int _noted = -1;
    private int _notedExpired;

    public RpcServices Services => services;

    internal CacheCore Core { get; } = new(limits);

    /// <summary>Guards <see cref="Core"/> with all entries.</summary>
    internal Lock Gate { get; } = new();

    internal CacheMetrics Metrics { get; } = new(metrics);

    internal TimeProvider Time => time;

    internal ILogger Logger => logger;

    internal CancellationToken Stopping => _stop.Token;

    internal TimeSpan Now => time.GetElapsedTime(_start);

    /// <summary>Sets limits that hold for existing entries too.</summary>
    public void Reload(CacheLimits next)
    {
        lock (Gate) Core.Limits = next;
    }

    /// <summary>Answers with what is at hand, if that will do.</summary>
    public bool TryGet<TRequest, TReply>(CacheType<TRequest, TReply> type, TRequest request, out CacheAnswer<TReply> answer)
        where TRequest : QueryRequest
    {
        CacheDemand demand = DemandOf(request);
        CacheKey key = type.KeyOf(request, datacenter);
        lock (Gate)
        {
            KeptReply<TRequest, TReply> entry = Open(key, type, request);
            if (entry.Satisfies(demand, Now))
            {
                entry.Metrics.NoteHit();
                answer = new CacheAnswer<TReply>(entry.Reply, IsHit: true, entry.Age(Now));
                return true;
            }

            entry.Metrics.NoteMiss(demand.MinIndex > 0);
            answer = default;
            return false;
        }
    }

    /// <summary>Waits for the next answer, after <see cref="TryGet"/> had none.</summary>
    public async ValueTask<CacheAnswer<TReply>> WaitAsync<TRequest, TReply>(CacheType<TRequest, TReply> type, TRequest request)
        where TRequest : QueryRequest
    {
        CacheDemand demand = DemandOf(request);
        CacheKey key = type.KeyOf(request, datacenter);
        TimeSpan limit = request.MaxQueryTime > TimeSpan.Zero ? request.MaxQueryTime : DefaultWait;
        if (limit > LongestWait) limit = LongestWait;
        TimeSpan start = Now;
        ulong? known = null;
        while (true)
        {
            KeptReply<TRequest, TReply> entry;
            Task<KeptReply<TRequest, TReply>.FetchEnd> fetched;
            TimeSpan left;
            lock (Gate)
            {
                entry = Open(key, type, request);
                // Another fetch may have ended in between.
                if (entry.Satisfies(demand, Now)) return new CacheAnswer<TReply>(entry.Reply, IsHit: false, default);
                known ??= entry.Index;
                left = start + IndexRollback.LimitWait(limit, demand.MinIndex, entry.Index, entry.RolledBackFrom) - Now;
                if (left <= TimeSpan.Zero || request.Cancellation.IsCancellationRequested) return OutOfTime(entry, limit);
                fetched = entry.FetchAsync(Now);
            }

            await ((Task)fetched.WaitAsync(left, time, request.Cancellation)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!fetched.IsCompleted) continue;
            (RpcResult<TReply> reply, bool isLost) = await fetched;
            if (isLost && !_stop.IsCancellationRequested) continue;
            if (reply.Error is not null) return OnError(entry, demand, reply);
            // An index that went back is news too: the servers have another state, restored from a snapshot.
            if (!type.Rules.Blocks || demand.MinIndex == 0 || reply.Meta.Index > demand.MinIndex || reply.Meta.Index < known)
            {
                return new CacheAnswer<TReply>(reply, IsHit: false, default);
            }

            demand = demand with { MustRevalidate = false };
        }
    }

    public void Dispose()
    {
        _stop.Cancel();
        _stop.Dispose();
    }

    /// <summary>Under <see cref="Gate"/>.</summary>
    internal void NoteEntries()
    {
        if (_noted != Core.Count) Metrics.NoteEntries(_noted = Core.Count);
        Metrics.NoteExpired(Core.Expired - _notedExpired);
        _notedExpired = Core.Expired;
    }

    private static CacheDemand DemandOf(QueryRequest request) =>
        new(request.MinQueryIndex, request.MaxAge, request.MustRevalidate, request.StaleIfError);

    private KeptReply<TRequest, TReply> Open<TRequest, TReply>(
        in CacheKey key, CacheType<TRequest, TReply> type, TRequest request)
        where TRequest : QueryRequest => (KeptReply<TRequest, TReply>)Core.Open(
            key,
            (Cache: this, type, request),
            static (key, state) => new KeptReply<TRequest, TReply>(state.Cache, key, state.type, state.request),
            Now);

    private CacheAnswer<TReply> OnError<TRequest, TReply>(
        KeptReply<TRequest, TReply> entry, in CacheDemand demand, in RpcResult<TReply> failure)
        where TRequest : QueryRequest
    {
        lock (Gate)
        {
            return entry.SatisfiesOnError(demand, Now)
                ? new CacheAnswer<TReply>(entry.Reply, IsHit: true, entry.Age(Now))
                : new CacheAnswer<TReply>(failure, IsHit: false, default);
        }
    }

    /// <summary>A wait without news ends with the last answer.</summary>
    private static CacheAnswer<TReply> OutOfTime<TRequest, TReply>(KeptReply<TRequest, TReply> entry, TimeSpan limit)
        where TRequest : QueryRequest => entry.Value is not null
            ? new CacheAnswer<TReply>(entry.Reply, IsHit: false, default)
            : new CacheAnswer<TReply>(
                RpcResult<TReply>.Fail($"no answer from the servers within {GoDuration.Format(limit)}"), IsHit: false, default);
}
