using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Net.Metrics;
using Consul.Fast.Net.Timers;
using Consul.Fast.Storage.Watches;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Cache.Changes;

/// <summary>
/// Serves the KV change streams of an agent. Consumers of the same keys with the same token share one upstream subscription, a loop of
/// <c>KVS.Changes</c> RPCs. A consumer whose position the subscription does not cover queries the servers once, and then joins.
/// Thread safe.
/// </summary>
/// <remarks>
/// A token is checked on arrival, because the ring was authorized earlier. A server has just authorized whatever ends a wait.
/// </remarks>
/// <param name="datacenter">The local datacenter.</param>
internal sealed class KvChangeFeeds(
    RpcServices services, DeliveryAuthorizer authorizer, string datacenter, TimerWheel timers, IMetrics metrics, ILogger logger)
    : SharedQueries<KvFeedKey, KvChangeFeed>, IDisposable
{
    /// <summary>Beyond this many subscriptions, each further consumer has its own RPC.</summary>
    private const int MaxFeeds = 4096;

    /// <summary>Consecutive upstream failures that consumers do not see, in addition to the retries of each RPC.</summary>
    private const int HiddenFailures = 2;

    /// <summary>
    /// The wait time of an upstream RPC. It bounds the time until a revoked token or an unused subscription is noticed, and the age of
    /// the index from which a subscription resumes on another server.
    /// </summary>
    private static readonly TimeSpan s_upstreamWait = TimeSpan.FromSeconds(30);

    private static readonly BackoffPolicy s_backoff = BackoffPolicy.Constant(TimeSpan.FromMilliseconds(250));

    private readonly WatchHub _hub = new(timers);
    private readonly IMetricSeries _subscriptions = metrics.Series(MetricKind.Gauge, "kvs.changes.subscriptions");

    /// <summary>The number of consumers that wait for a subscription.</summary>
    public int Waiting => _hub.Sleeping;

    /// <summary>
    /// Returns what <c>KVS.Changes</c> would. Consumers at the same position get the same object. The position is not modified.
    /// </summary>
    public ValueTask<RpcResult<KvChangeSet>> NextAsync(KvChangesRequest request) =>
        request.MinQueryIndex == 0 || request.RequireConsistent || request.LimitsStaleness() ? FetchAsync(request) : WaitAsync(request);

    public void Dispose() => Shutdown();

    protected override void OnRemoved(KvChangeFeed query) => _subscriptions.Record(Count);

    private async ValueTask<RpcResult<KvChangeSet>> WaitAsync(KvChangesRequest request)
    {
        KvFeedKey key = KvFeedKey.Create(request, datacenter);
        TimeSpan limit = LocalWait.Get(request);
        long start = timers.Time.GetTimestamp();
        (ulong after, string view) = (request.MinQueryIndex, request.View);
        for (bool isProbed = false; ;)
        {
            ResolvedToken? caller = await authorizer.ResolveAsync(request.Token, request.Datacenter);
            TimeSpan left = limit - timers.Time.GetElapsedTime(start);
            KvChangeFeed? feed = Find(key, caller);
            RpcResult<KvChangeSet>? next = feed is null ? null : await feed.NextAsync(after, view, left, request.Cancellation);
            // A shutdown ends the wait like a timeout, as it does for other blocking queries.
            if (next is null && feed is not null && IsShutDown)
                return RpcResult<KvChangeSet>.Ok(new KvChangeSet { Index = after, View = view }, new QueryMeta { Index = after });
            if (next is null)
            {
                // The first RPC only catches up. If the consumer still cannot join, it waits on a server.
                left = limit - timers.Time.GetElapsedTime(start);
                next = await FetchAndSubscribeAsync(key, Resume(request, after, view, isProbed ? left : TimeSpan.Zero), caller);
                isProbed = true;
            }

            RpcResult<KvChangeSet> result = next!.Value;
            bool isOver = request.Cancellation.IsCancellationRequested || timers.Time.GetElapsedTime(start) >= limit;
            if (result.Error is not null || !result.Value.IsEmpty || isOver) return result;
            (after, view) = (result.Value.Index, result.Value.View);
        }
    }

    /// <summary>Has the result type of <see cref="KvChangeFeed.NextAsync"/>, so that a waiting consumer needs one awaiter.</summary>
    private async ValueTask<RpcResult<KvChangeSet>?> FetchAndSubscribeAsync(KvFeedKey key, KvChangesRequest request, ResolvedToken? caller)
    {
        RpcResult<KvChangeSet> reply = await FetchAsync(request);
        if (reply is { Error: null, Value.Behind: false } && caller?.Error is null) Subscribe(key, reply, caller);
        return reply;
    }

    private static KvChangesRequest Resume(KvChangesRequest request, ulong after, string view, TimeSpan wait)
    {
        var copy = (KvChangesRequest)request.CopyWithoutBlocking();
        (copy.MinQueryIndex, copy.View) = (after, view);
        if (wait > TimeSpan.Zero) copy.MaxQueryTime = wait;
        return copy;
    }

    private ValueTask<RpcResult<KvChangeSet>> FetchAsync(KvChangesRequest request) =>
        ChangeFetcher.FetchAsync(services, KvsMethods.Changes, request);

    /// <summary>Starts a subscription after a server's reply, or confirms the reply's index to the existing subscription.</summary>
    private void Subscribe(KvFeedKey key, RpcResult<KvChangeSet> reply, ResolvedToken? caller)
    {
        lock (Gate)
        {
            if (Find(key, caller: null) is { } existing)
            {
                existing.Confirm(reply.Value.Index);
            }
            else if (!IsShutDown && Count < MaxFeeds)
            {
                KvChangeFeed feed = Add(new KvChangeFeed(key, _hub, reply), caller);
                _subscriptions.Record(Count);
                KvChangesRequest upstream = key.CreateRequest();
                (upstream.MinQueryIndex, upstream.View) = (reply.Value.Index, reply.Value.View);
                (upstream.MaxQueryTime, upstream.Cancellation) = (s_upstreamWait, feed.Stopping);
                _ = Task.Run(() => FollowAsync(feed, upstream));
            }
        }
    }

    private async Task FollowAsync(KvChangeFeed feed, KvChangesRequest upstream)
    {
        var loop = new QueryLoop(s_backoff, timers.Time, feed.Stopping);
        long checkedAt = timers.Time.GetTimestamp();
        try
        {
            while (await loop.NextAsync())
            {
                RpcResult<KvChangeSet> reply = await FetchAsync(upstream);
                if (reply.Error is { } error)
                {
                    if (loop.Fail() > HiddenFailures || !ChangeFetcher.IsTransient(error)) feed.End(error);
                    continue;
                }

                loop.ResetBackoff();
                loop.Pace(hasChanged: reply.Value.Index != upstream.MinQueryIndex);
                feed.Add(reply);
                (upstream.MinQueryIndex, upstream.View) = (reply.Value.Index, reply.Value.View);
                if (timers.Time.GetElapsedTime(checkedAt) < s_upstreamWait) continue;
                if (!feed.TakeUse()) feed.End();
                checkedAt = timers.Time.GetTimestamp();
            }
        }
        catch (Exception ex)
        {
            CacheLog.FetchBroke(logger, ex, "kv-changes");
            feed.End($"internal error: {ex.Message}");
        }
    }
}
