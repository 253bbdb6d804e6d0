using System.Buffers;
using System.Runtime.CompilerServices;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Net.MsgPack;
using Consul.Fast.Net.Tasks;
using Consul.Fast.Net.Timers;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Daemon.Server.Forwarding;

/// <summary>
/// Forwards one method's blocking queries, with one RPC for all queries that have the same encoding, and therefore the same token and
/// index. The RPC is cancelled when all its queries have left. Thread safe.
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

    /// <summary>The RPCs in flight, by their encoded request.</summary>
    private readonly Dictionary<byte[], Round> _rounds = new(BytesComparer.Instance);

    /// <summary>Forwards a request. Consistent queries are not shared, because lock holders must learn of a failure promptly.</summary>
    public ValueTask<RpcResult<TReply>> ForwardAsync(TRequest request) =>
        method.AsRead(request) is { MinQueryIndex: > 0, RequireConsistent: false } query && method.IsRepeatable(request)
            ? WaitAsync(request, query) : forward(request);

    /// <summary>Waits for a round's outcome. A query that outlasts its round spends the rest of its wait time in the next one.</summary>
    [AsyncMethodBuilder(typeof(PooledTaskBuilder<>))]
    private async ValueTask<RpcResult<TReply>> WaitAsync(TRequest request, QueryRequest query)
    {
        long start = timers.Time.GetTimestamp();
        TimeSpan wait = limitWait(query.MaxQueryTime), limit = BlockingQuery.AddJitter(wait), left = limit;
        for (bool isFirst = true; ; isFirst = false)
        {
            var joined = new JoinedQuery();
            (Round round, bool isNew) = Join(request, joined);
            // The next round waits for the full time. If it ended with this query, all other queries would have to rejoin each time.
            JoinedQuery? opener = isNew && isFirst ? joined : null;
            if (opener is null) timers.Schedule(joined, left);
            if (isNew) _ = RunAsync(round, Copy(query, round.Abandoned.Token), wait, opener);
            Outcome? outcome;
            using (query.Cancellation.UnsafeRegister(static state => ((JoinedQuery)state!).Execute(), joined))
                outcome = await joined.Ending.Task;
            timers.Cancel(joined);
            if (outcome is null)
            {
                Leave(round, joined);
                return query.Cancellation.IsCancellationRequested
                    ? RpcResult<TReply>.Fail(RpcErrors.Canceled) : await forward(HoldTimer.WithoutWait(request));
            }

            left = limit - timers.Time.GetElapsedTime(start);
            if (!outcome.HasTimedOut || left <= TimeSpan.Zero) return outcome.Result;
        }
    }

    /// <summary>A round can outlive the query that opened it, whose request object is then reused.</summary>
    private static TRequest Copy(QueryRequest query, CancellationToken cancellation)
    {
        QueryRequest copy = query.Copy();
        copy.Cancellation = cancellation;
        return (TRequest)(object)copy;
    }

    /// <summary>Joins the round of an identical request. If there is none, opens one, which the caller must run.</summary>
    private (Round Round, bool IsNew) Join(TRequest request, JoinedQuery joined)
    {
        lock (_gate)
        {
            _encoded.ResetWrittenCount();
            method.WriteRequest(new MsgPackWriter(_encoded), request);
            if (!_rounds.GetAlternateLookup<ReadOnlySpan<byte>>().TryGetValue(_encoded.WrittenSpan, out Round? round))
            {
                round = new Round(_encoded.WrittenSpan.ToArray(), new CancellationTokenSource());
                _rounds.Add(round.Key, round);
            }

            round.Queries.Add(joined);
            return (round, IsNew: round.Queries.Count == 1);
        }
    }

    /// <summary>Removes a query that has timed out or was abandoned. The last query to leave cancels the round's RPC.</summary>
    private void Leave(Round round, JoinedQuery joined)
    {
        lock (_gate)
        {
            if (round.IsClosed || !round.Queries.Remove(joined) || round.Queries.Count > 0) return;
            CloseLocked(round);
        }

        round.Abandoned.Cancel();
    }

    private void CloseLocked(Round round)
    {
        if (!round.IsClosed) _rounds.Remove(round.Key);
        round.IsClosed = true;
    }

    /// <param name="opener">The query that arrived before the RPC was sent, and therefore gets its reply; null if there is none.</param>
    private async Task RunAsync(Round round, TRequest request, TimeSpan wait, JoinedQuery? opener)
    {
        long start = timers.Time.GetTimestamp();
        try
        {
            RpcResult<TReply> result;
            try
            {
                result = await forward(request);
            }
            finally
            {
                lock (_gate) CloseLocked(round);
            }

            bool hasWaited = timers.Time.GetElapsedTime(start) >= wait;
            if (opener is not null && round.Queries.Remove(opener)) opener.Ending.TrySetResult(new Outcome(result, HasTimedOut: false));
            if (round.Queries.Count == 0) return;
            result = await forward(HoldTimer.WithoutWait(request));
            // Encoding thousands of replies must not hold up the connection that delivered this one.
            await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
            bool isUnchanged = result.Error is null && result.Meta.Index == method.AsRead(request)!.MinQueryIndex;
            var outcome = new Outcome(result, HasTimedOut: hasWaited && isUnchanged);
            foreach (JoinedQuery query in round.Queries) query.Ending.TrySetResult(outcome);
        }
        catch (Exception ex)
        {
            foreach (JoinedQuery query in round.Queries) query.Ending.TrySetException(ex);
        }
    }

    private sealed record Outcome(RpcResult<TReply> Result, bool HasTimedOut);

    /// <summary>One forwarded RPC. The lock guards it until it is closed; from then on, only <see cref="RunAsync"/> uses it.</summary>
    private sealed record Round(byte[] Key, CancellationTokenSource Abandoned)
    {
        public HashSet<JoinedQuery> Queries { get; } = [];

        public bool IsClosed { get; set; }
    }

    private sealed class JoinedQuery : TimerEntry, IThreadPoolWorkItem
    {
        /// <summary>Completes with null if the query's own wait time ends first, or its caller leaves.</summary>
        public TaskCompletionSource<Outcome?> Ending { get; } = new();

        public void Execute() => Ending.TrySetResult(null);

        protected override void OnTimer() => ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
    }
}
