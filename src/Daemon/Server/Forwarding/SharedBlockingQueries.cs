using System.Buffers;
using System.Runtime.CompilerServices;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Net.MsgPack;
using Consul.Fast.Net.Timers;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Daemon.Server.Forwarding;

/// <summary>
/// Forwards one method's blocking queries, with one RPC for all queries that have the same encoding, and therefore the same token and
/// index. Thread safe.
/// </summary>
/// <remarks>
/// The reply to the shared RPC may have been computed before a query joined it, so it only ends the wait. Such queries then receive the
/// reply to a second RPC, which is sent after the last of them arrived, and is as current and as authorized as their own would be.
/// </remarks>
/// <param name="forward">Sends an RPC to the leader or to another datacenter.</param>
/// <param name="limitWait">Returns the wait time that applies to a requested one, without jitter.</param>
internal sealed class SharedBlockingQueries<TRequest, TReply>(
    ServiceMethod<TRequest, TReply> method, Func<TRequest, ValueTask<RpcResult<TReply>>> forward, Func<TimeSpan, TimeSpan> limitWait,
    TimerWheel timers)
{
    private readonly Lock _gate = new();
    private readonly ArrayBufferWriter<byte> _encoded = new();

    /// <summary>The queries that joined each RPC in flight, by the encoded request.</summary>
    private readonly Dictionary<byte[], List<JoinedQuery>> _rounds = new(BytesComparer.Instance);

    /// <summary>Forwards a request. Consistent queries are not shared, because lock holders must learn of a failure promptly.</summary>
    public ValueTask<RpcResult<TReply>> ForwardAsync(TRequest request)
    {
        if (method.AsRead(request) is not { MinQueryIndex: > 0, RequireConsistent: false } query || !method.IsRepeatable(request))
            return forward(request);
        TimeSpan wait = limitWait(query.MaxQueryTime);
        (JoinedQuery? joined, byte[]? key) = Join(request, joinsNewRound: false);
        return joined is null ? RunAsync(key!, request, wait) : WaitAsync(joined, request, wait);
    }

    /// <summary>Joins the round of an identical request. If there is none, opens one and returns its key; the caller must run it.</summary>
    private (JoinedQuery? Joined, byte[]? Key) Join(TRequest request, bool joinsNewRound)
    {
        (JoinedQuery? joined, byte[]? key) = (null, null);
        lock (_gate)
        {
            _encoded.ResetWrittenCount();
            method.WriteRequest(new MsgPackWriter(_encoded), request);
            if (!_rounds.GetAlternateLookup<ReadOnlySpan<byte>>().TryGetValue(_encoded.WrittenSpan, out List<JoinedQuery>? round))
                _rounds.Add(key = _encoded.WrittenSpan.ToArray(), round = []);
            if (key is null || joinsNewRound) round.Add(joined = new JoinedQuery());
        }

        return (joined, key);
    }

    /// <summary>Forwards the first query of a round, and returns its own reply.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<RpcResult<TReply>> RunAsync(byte[] key, TRequest request, TimeSpan wait)
    {
        long start = timers.Time.GetTimestamp();
        try
        {
            return await forward(request);
        }
        finally
        {
            List<JoinedQuery>? round;
            lock (_gate) _rounds.Remove(key, out round);
            if (round is [_, ..]) _ = CompleteAsync(round, request, hasWaited: timers.Time.GetElapsedTime(start) >= wait);
        }
    }

    private async Task CompleteAsync(List<JoinedQuery> round, TRequest request, bool hasWaited)
    {
        try
        {
            RpcResult<TReply> result = await forward(HoldTimer.WithoutWait(request));
            // Encoding thousands of replies must not hold up the connection that delivered this one.
            await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
            bool isUnchanged = result.Error is null && result.Meta.Index == method.AsRead(request)!.MinQueryIndex;
            var outcome = new Outcome(result, HasTimedOut: hasWaited && isUnchanged);
            foreach (JoinedQuery query in round) query.Ending.TrySetResult(outcome);
        }
        catch (Exception ex)
        {
            foreach (JoinedQuery query in round) query.Ending.TrySetException(ex);
        }
    }

    /// <summary>Waits for the round's outcome. A query that outlasts its round spends the rest of its wait time in the next one.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<RpcResult<TReply>> WaitAsync(JoinedQuery joined, TRequest request, TimeSpan wait)
    {
        long start = timers.Time.GetTimestamp();
        TimeSpan limit = BlockingQuery.AddJitter(wait), left = limit;
        while (true)
        {
            timers.Schedule(joined, left);
            Outcome? outcome = await joined.Ending.Task;
            timers.Cancel(joined);
            if (outcome is null) return await forward(HoldTimer.WithoutWait(request));
            left = limit - timers.Time.GetElapsedTime(start);
            if (!outcome.HasTimedOut || left <= TimeSpan.Zero) return outcome.Result;

            // The next round waits for the full time. If it ended with this query, all other queries would have to rejoin each time.
            (JoinedQuery? next, byte[]? key) = Join(request, joinsNewRound: true);
            if (key is not null) _ = RunAsync(key, request, wait).AsTask();
            joined = next!;
        }
    }

    private sealed record Outcome(RpcResult<TReply> Result, bool HasTimedOut);

    private sealed class JoinedQuery : TimerEntry, IThreadPoolWorkItem
    {
        /// <summary>Completes with null if the query's own wait time ends first.</summary>
        public TaskCompletionSource<Outcome?> Ending { get; } = new();

        void IThreadPoolWorkItem.Execute() => Ending.TrySetResult(null);

        protected override void OnTimer() => ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
    }
}
