using System.Buffers;
using System.Runtime.CompilerServices;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Net.MsgPack;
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
    TimeProvider time)
{
    private readonly Lock _gate = new();
    private readonly ArrayBufferWriter<byte> _encoded = new();
    private readonly Dictionary<byte[], Round> _rounds = new(BytesComparer.Instance);

    /// <summary>Forwards a request. Consistent queries are not shared, because lock holders must learn of a failure promptly.</summary>
    public ValueTask<RpcResult<TReply>> ForwardAsync(TRequest request)
    {
        if (method.AsRead(request) is not { MinQueryIndex: > 0, RequireConsistent: false } query || !method.IsRepeatable(request))
            return forward(request);
        TimeSpan wait = limitWait(query.MaxQueryTime);
        Round round = Join(request, out bool isNew, subscribeIfNew: false);
        return isNew ? LeadAsync(round, request, wait) : FollowAsync(round, request, wait);
    }

    private Round Join(TRequest request, out bool isNew, bool subscribeIfNew)
    {
        lock (_gate)
        {
            _encoded.ResetWrittenCount();
            method.WriteRequest(new MsgPackWriter(_encoded), request);
            isNew = !_rounds.GetAlternateLookup<ReadOnlySpan<byte>>().TryGetValue(_encoded.WrittenSpan, out Round? round);
            if (round is null)
            {
                round = new Round(_encoded.WrittenSpan.ToArray());
                _rounds.Add(round.Key, round);
            }

            if (!isNew || subscribeIfNew) round.Followers ??= new();
            return round;
        }
    }

    /// <summary>Forwards the first query of a round, and returns its own reply.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<RpcResult<TReply>> LeadAsync(Round round, TRequest request, TimeSpan wait)
    {
        long start = time.GetTimestamp();
        try
        {
            return await forward(request);
        }
        finally
        {
            lock (_gate) _rounds.Remove(round.Key);
            if (round.Followers is { } followers) _ = ReadAgainAsync(followers, request, time.GetElapsedTime(start) >= wait);
        }
    }

    private async Task ReadAgainAsync(TaskCompletionSource<Outcome> followers, TRequest request, bool hasWaited)
    {
        try
        {
            RpcResult<TReply> result = await forward(HoldTimer.WithoutWait(request));
            // Encoding thousands of replies must not hold up the connection that delivered this one.
            await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
            bool isUnchanged = result.Error is null && result.Meta.Index == method.AsRead(request)!.MinQueryIndex;
            followers.SetResult(new Outcome(result, HasTimedOut: hasWaited && isUnchanged));
        }
        catch (Exception ex)
        {
            followers.SetException(ex);
        }
    }

    /// <summary>Waits for the round's outcome. A query that outlasts its round spends the rest of its wait time in the next one.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<RpcResult<TReply>> FollowAsync(Round round, TRequest request, TimeSpan wait)
    {
        long start = time.GetTimestamp();
        TimeSpan limit = BlockingQuery.AddJitter(wait);
        for (TimeSpan left = limit; ;)
        {
            Task<Outcome> ending = round.Followers!.Task;
            await ((Task)ending).WaitAsync(left, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!ending.IsCompleted) return await forward(HoldTimer.WithoutWait(request));
            Outcome outcome = await ending;
            left = limit - time.GetElapsedTime(start);
            if (!outcome.HasTimedOut || left <= TimeSpan.Zero) return outcome.Result;
            round = Join(request, out bool isNew, subscribeIfNew: true);
            if (isNew) _ = LeadAsync(round, request, wait).AsTask();
        }
    }

    private readonly record struct Outcome(RpcResult<TReply> Result, bool HasTimedOut);

    /// <summary>One forwarded blocking query, and the queries that joined it.</summary>
    private sealed class Round(byte[] key)
    {
        public byte[] Key => key;

        /// <summary>Null until a query joins.</summary>
        public TaskCompletionSource<Outcome>? Followers { get; set; }
    }
}
