using System.Threading.Channels;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Server.Forwarding;
using Consul.Fast.Net.Timers;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Server.Forwarding;

/// <summary>Tests which forwarded blocking queries share an RPC, and which reply each of them receives.</summary>
public sealed class SharedBlockingQueriesTests : IDisposable
{
    private static readonly TimeSpan s_wait = TimeSpan.FromSeconds(160);

    private readonly FakeTimeProvider _time = new();
    private readonly Channel<SentRpc> _sent = Channel.CreateUnbounded<SentRpc>();
    private readonly TimerWheel _timers;
    private readonly SharedBlockingQueries<KeyRequest, KvRow?> _queries;

    public SharedBlockingQueriesTests()
    {
        _timers = new TimerWheel(_time);
        _queries = new(KvsMethods.Get, Forward, static _ => s_wait, _timers);
    }

    public void Dispose() => _timers.Dispose();

    [Fact]
    public async Task Queries_that_join_receive_a_reply_that_was_requested_after_they_arrived()
    {
        Task<RpcResult<KvRow?>> first = Query();
        Task<RpcResult<KvRow?>>[] others = [.. Enumerable.Range(0, 100).Select(_ => Query())];
        Assert.Equal(1, _sent.Reader.Count);

        (await NextAsync()).Reply(index: 8);
        Assert.Equal(8UL, (await first).Meta.Index);
        SentRpc second = await NextAsync();
        Assert.Equal((7UL, TimeSpan.FromMilliseconds(1)), (second.Request.MinQueryIndex, second.Request.MaxQueryTime));

        // A query that arrives after the second RPC was sent must not receive its reply.
        Task<RpcResult<KvRow?>> late = Query();
        second.Reply(index: 9);
        Assert.All(await Task.WhenAll(others), static result => Assert.Equal(9UL, result.Meta.Index));
        (await NextAsync()).Reply(index: 10);
        Assert.Equal(10UL, (await late).Meta.Index);
        Assert.Equal(0, _sent.Reader.Count);
    }

    [Fact]
    public async Task A_token_that_is_revoked_before_a_query_joins_gets_no_data()
    {
        _ = Query();
        Task<RpcResult<KvRow?>> joined = Query();
        (await NextAsync()).Reply(index: 8);
        (await NextAsync()).Result.SetResult(RpcResult<KvRow?>.Fail("ACL not found"));
        Assert.Equal("ACL not found", (await joined).Error);
    }

    [Fact]
    public void Only_identical_blocking_queries_without_the_consistent_mode_are_shared()
    {
        Action<KeyRequest>[] variations =
        [
            static _ => { },
            static request => request.Token = "other",
            static request => request.Key = "other"u8.ToArray(),
            static request => request.Datacenter = "dc2",
            static request => request.MinQueryIndex = 6,
            static request => request.MaxQueryTime = TimeSpan.FromSeconds(1),
            static request => request.MinQueryIndex = 0,
            static request => request.MinQueryIndex = 0,
            static request => request.RequireConsistent = true,
            static request => request.RequireConsistent = true,
        ];
        foreach (Action<KeyRequest> vary in variations) _ = Query(vary);
        Assert.Equal(variations.Length, _sent.Reader.Count);
    }

    [Fact]
    public async Task A_query_that_outlasts_its_round_waits_for_the_rest_of_its_own_time()
    {
        _ = Query();
        _time.Advance(s_wait / 2);
        Task<RpcResult<KvRow?>> joined = Query();
        _time.Advance(s_wait / 2);
        (await NextAsync()).Reply(index: 7);
        (await NextAsync()).Reply(index: 7);

        Assert.Equal(TimeSpan.Zero, (await NextAsync()).Request.MaxQueryTime);
        Assert.False(joined.IsCompleted);
        await Until.True(() =>
        {
            _time.Advance(TimeSpan.FromSeconds(10));
            return _sent.Reader.Count > 0;
        }, static () => "the query's own RPC");
        SentRpc own = await NextAsync();
        Assert.Equal(TimeSpan.FromMilliseconds(1), own.Request.MaxQueryTime);
        own.Reply(index: 7);
        Assert.Equal(7UL, (await joined).Meta.Index);
    }

    [Fact]
    public async Task An_early_reply_with_the_same_index_ends_every_wait()
    {
        _ = Query();
        Task<RpcResult<KvRow?>> joined = Query();
        (await NextAsync()).Reply(index: 7);
        (await NextAsync()).Reply(index: 7);
        Assert.Equal(7UL, (await joined.WaitAsync(Until.Deadline)).Meta.Index);
    }

    [Fact]
    public async Task An_exception_reaches_every_query()
    {
        Task<RpcResult<KvRow?>>[] queries = [Query(), Query()];
        (await NextAsync()).Result.SetCanceled();
        foreach (Task query in queries) await Assert.ThrowsAnyAsync<OperationCanceledException>(() => query);
    }

    [Fact]
    public async Task The_RPC_is_cancelled_only_when_its_last_query_has_left()
    {
        using CancellationTokenSource opener = new(), other = new();
        Task<RpcResult<KvRow?>> first = Query(request => request.Cancellation = opener.Token);
        Task<RpcResult<KvRow?>> second = Query(request => request.Cancellation = other.Token);
        SentRpc shared = await NextAsync();

        await opener.CancelAsync();
        Assert.Equal(RpcErrors.Canceled, (await first).Error);
        Assert.False(shared.Request.Cancellation.IsCancellationRequested);
        await other.CancelAsync();
        Assert.Equal(RpcErrors.Canceled, (await second).Error);
        Assert.True(shared.Request.Cancellation.IsCancellationRequested);

        Task<RpcResult<KvRow?>> later = Query();
        shared.Result.SetResult(RpcResult<KvRow?>.Fail(RpcErrors.Canceled));
        (await NextAsync()).Reply(index: 8);
        Assert.Equal((8UL, 0), ((await later).Meta.Index, _sent.Reader.Count));
    }

    [Fact]
    public async Task A_round_does_not_use_the_request_object_of_a_query_that_has_left()
    {
        using var opener = new CancellationTokenSource();
        KeyRequest? pooled = null;
        Task<RpcResult<KvRow?>> first = Query(request => (pooled = request).Cancellation = opener.Token);
        Task<RpcResult<KvRow?>> joined = Query();
        await opener.CancelAsync();
        await first;
        pooled!.Token = "the next caller's";

        (await NextAsync()).Reply(index: 8);
        SentRpc second = await NextAsync();
        Assert.Equal(("token", false), (second.Request.Token, second.Request.Cancellation.IsCancellationRequested));
        second.Reply(index: 8);
        Assert.Equal(8UL, (await joined).Meta.Index);
    }

    private Task<RpcResult<KvRow?>> Query(Action<KeyRequest>? vary = null)
    {
        var request = new KeyRequest { Key = "key"u8.ToArray(), Token = "token", MinQueryIndex = 7 };
        vary?.Invoke(request);
        return _queries.ForwardAsync(request).AsTask();
    }

    private ValueTask<RpcResult<KvRow?>> Forward(KeyRequest request)
    {
        var rpc = new SentRpc(request, new());
        Assert.True(_sent.Writer.TryWrite(rpc));
        return new(rpc.Result.Task);
    }

    private Task<SentRpc> NextAsync() => _sent.Reader.ReadAsync().AsTask().WaitAsync(Until.Deadline);

    private sealed record SentRpc(KeyRequest Request, TaskCompletionSource<RpcResult<KvRow?>> Result)
    {
        public void Reply(ulong index) => Result.SetResult(RpcResult<KvRow?>.Ok(null, new QueryMeta(index, 0, KnownLeader: true)));
    }
}
