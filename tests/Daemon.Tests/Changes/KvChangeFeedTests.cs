using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Cache.Changes;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Tests.Rpc;
using Consul.Fast.Daemon.Tests.Server;
using Consul.Fast.Net.Metrics;
using Consul.Fast.Net.Timers;
using Microsoft.Extensions.Logging.Abstractions;
using static Consul.Fast.Daemon.Tests.Changes.ChangeText;

namespace Consul.Fast.Daemon.Tests.Changes;

/// <summary>An agent's shared subscriptions, with a test-controlled link to a real server.</summary>
public sealed class KvChangeFeedTests : IAsyncLifetime, IDisposable
{
    private readonly TimerWheel _timers;
    private readonly KvChangeFeeds _feeds;
    private readonly FakeTimeProvider _time = new();
    private TestServer _server = null!;
    private int _calls;

    /// <summary>Replaces the server's reply, unless it returns <see cref="Unchanged"/>.</summary>
    private volatile Func<KvChangesRequest, RpcResult<KvChangeSet>?> _intercept = static _ => Unchanged;

    public KvChangeFeedTests()
    {
        _timers = new TimerWheel(_time);
        RpcServices link = new MethodTable().Serve(KvsMethods.Changes, ForwardAsync).AsServices();
        _feeds = new KvChangeFeeds(link, DeliveryAuthorizer.Open, "dc1", _timers, NoMetrics.Instance, NullLogger.Instance);
    }

    private static RpcResult<KvChangeSet>? Unchanged => null;

    public async ValueTask InitializeAsync() => _server = await TestServer.StartAsync();

    public async ValueTask DisposeAsync()
    {
        await _server.DisposeAsync();
        Dispose();
    }

    public void Dispose()
    {
        _feeds.Dispose();
        _timers.Dispose();
    }

    [Fact]
    public async Task Consumers_share_one_subscription_and_one_result()
    {
        Task<RpcResult<KvChangeSet>>[] waiting = [await WaitAsync(1), .. Enumerable.Range(0, 999).Select(_ => NextAsync(1))];
        Assert.Equal((1000, 1, 2), (_feeds.Waiting, _feeds.Count, _calls));
        await _server.PutAsync("/v1/kv/a/1", "x");
        RpcResult<KvChangeSet>[] results = await Task.WhenAll(waiting);
        Assert.Equal("a/1=x", Format(results[0]));
        Assert.All(results, result => Assert.Same(results[0].Value, result.Value));
        Assert.InRange(_calls, 2, 3);
    }

    [Fact]
    public async Task Shutdown_ends_a_wait_like_a_timeout()
    {
        Task<RpcResult<KvChangeSet>> waiting = await WaitAsync(1);
        _feeds.Dispose();
        RpcResult<KvChangeSet> result = await waiting.WaitAsync(Until.Deadline);
        Assert.Null(result.Error);
        Assert.True(result.Value.IsEmpty);
    }

    [Fact]
    public async Task Waiting_consumer_allocates_less_than_1_KiB()
    {
        await WaitAsync(1);
        KvChangesRequest request = Request("a/", 1);
        var waiting = new List<Task>(1000);
        long before = GC.GetAllocatedBytesForCurrentThread();
        for (int i = 0; i < waiting.Capacity; i++) waiting.Add(_feeds.NextAsync(request).AsTask());
        Assert.InRange((GC.GetAllocatedBytesForCurrentThread() - before) / waiting.Count, 0, 1024);
    }

    [Fact]
    public async Task Consumer_behind_the_ring_is_served_by_the_server()
    {
        for (ulong index = 1; index <= 3; index++)
        {
            Task<RpcResult<KvChangeSet>> next = await WaitAsync(index);
            await _server.PutAsync($"/v1/kv/a/{index}", new byte[KvChangeRing.MaxBytes / 3]);
            await next;
        }

        await WaitAsync(4);
        int calls = _calls;
        Assert.Equal([3UL, 4], (await NextAsync(2)).Value.Commits.Select(static commit => commit.Index));
        Assert.Equal(calls, _calls);
        Assert.Equal([2UL, 3, 4], (await NextAsync(1)).Value.Commits.Select(static commit => commit.Index));
        Assert.Equal(calls + 1, _calls);
    }

    [Fact]
    public async Task Index_beyond_the_subscription_is_checked_by_the_server()
    {
        await WaitAsync(1);
        Assert.Equal("resync", Format(await NextAsync(1000)));
    }

    [Fact]
    public async Task Leader_decides_about_an_index_that_a_stale_server_lacks()
    {
        _intercept = static request => request is { AllowStale: true, MinQueryIndex: 1000 }
            ? RpcResult<KvChangeSet>.Ok(new() { Index = request.MinQueryIndex, Behind = true }) : Unchanged;
        KvChangesRequest request = Request("a/", 1000);
        request.AllowStale = true;
        Assert.Equal("resync", Format(await _feeds.NextAsync(request)));
    }

    [Fact]
    public async Task Subscription_resumes_after_a_failure_and_reports_a_lasting_one()
    {
        Task<RpcResult<KvChangeSet>> waiting = await WaitAsync(1);
        int failures = 1;
        _intercept = _ => Interlocked.Decrement(ref failures) >= 0 ? RpcResult<KvChangeSet>.Fail(RpcErrors.NoLeader) : Unchanged;
        await _server.PutAsync("/v1/kv/a/1", "x");
        await AdvanceAsync(waiting);
        Assert.Equal("a/1=x", Format(await waiting));

        waiting = await WaitAsync(2);
        failures = int.MaxValue;
        await _server.PutAsync("/v1/kv/a/1", "y");
        await AdvanceAsync(waiting);
        Assert.Equal(RpcErrors.NoLeader, Format(await waiting));
        await Until.True(() => _feeds.Count == 0, "the subscription ends");
    }

    [Fact]
    public async Task Unused_subscription_ends()
    {
        using var cancellation = new CancellationTokenSource();
        KvChangesRequest request = Request("a/", 1);
        request.Cancellation = cancellation.Token;
        Task<RpcResult<KvChangeSet>> waiting = _feeds.NextAsync(request).AsTask();
        await Until.True(() => _feeds.Waiting == 1, "the request waits");
        await cancellation.CancelAsync();
        Assert.True((await waiting).Value.IsEmpty);
        await Until.True(
            async () =>
            {
                _time.Advance(TimeSpan.FromMinutes(1));
                await _server.PutAsync("/v1/kv/a/1", Guid.NewGuid().ToString());
                return _feeds.Count == 0;
            },
            "the subscription ends");
    }

    [Fact]
    public async Task Server_without_the_method_causes_a_clear_error()
    {
        _intercept = static _ => RpcResult<KvChangeSet>.Fail("rpc error making call: rpc: can't find method KVS.Changes");
        Assert.Equal(ChangeFetcher.NotSupported, Format(await NextAsync(0)));
    }

    private async ValueTask<RpcResult<KvChangeSet>> ForwardAsync(KvChangesRequest request)
    {
        Interlocked.Increment(ref _calls);
        RpcResult<KvChangeSet> reply = await _server.Services.CallAsync(KvsMethods.Changes, request);
        return _intercept(request) ?? reply;
    }

    private Task AdvanceAsync(Task waiting) => Until.True(
        () =>
        {
            _time.Advance(TimeSpan.FromMilliseconds(100));
            return waiting.IsCompleted;
        },
        "the wait ends");

    private Task<RpcResult<KvChangeSet>> NextAsync(ulong index) => _feeds.NextAsync(Request("a/", index)).AsTask();

    /// <summary>Returns the pending request once it waits on the agent, and its subscription on the server.</summary>
    private async Task<Task<RpcResult<KvChangeSet>>> WaitAsync(ulong index)
    {
        Task<RpcResult<KvChangeSet>> waiting = NextAsync(index);
        await Until.True(() => _feeds.Waiting == 1 && _server.Store.Watches.Sleeping == 1, "the request waits");
        return waiting;
    }
}
