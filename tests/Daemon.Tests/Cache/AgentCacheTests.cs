using System.Threading.Channels;
using Consul.Fast.Daemon.Cache;
using Consul.Fast.Daemon.Cache.Core;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Tests.Rpc;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Cache;

public sealed class AgentCacheTests : IDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    private readonly TimerCountingTime _time = new();
    private readonly Catalog _catalog = new();
    private readonly AgentCache _cache;

    public AgentCacheTests() => _cache = Caches.Create(_catalog.Services, _time);

    public void Dispose() => _cache.Dispose();

    [Fact]
    public async Task Concurrent_misses_share_one_fetch_and_later_requests_hit()
    {
        Task<CacheResult<IReadOnlyList<ServiceTags>>>[] pending = [.. Enumerable.Range(0, 200).Select(_ => GetAsync(Request()))];
        (await _catalog.NextAsync()).Respond(5, "web");
        foreach (Task<CacheResult<IReadOnlyList<ServiceTags>>> one in pending)
        {
            CacheResult<IReadOnlyList<ServiceTags>> result = await one.WaitAsync(Timeout);
            Assert.Equal((false, "web"), (result.IsHit, Assert.Single(result.Result.Value).Service));
        }

        CacheResult<IReadOnlyList<ServiceTags>> hit = await GetAsync(Request());
        Assert.Equal((true, 5UL, TimeSpan.Zero), (hit.IsHit, hit.Result.Meta.Index, hit.Age));
        // The only other RPC is the background refresh's blocking query.
        Call refresh = await _catalog.NextAsync();
        Assert.Equal((5UL, true, TimeSpan.FromMinutes(10)), (refresh.Request.MinQueryIndex, refresh.Request.AllowStale, refresh.Request.MaxQueryTime));
        Assert.Equal(0, _catalog.Waiting);
    }

    [Fact]
    public async Task Hit_after_a_wakeup_is_not_older_than_the_leader()
    {
        Task<CacheResult<IReadOnlyList<ServiceTags>>> first = GetAsync(Request());
        (await _catalog.NextAsync()).Respond(5, "web");
        await first.WaitAsync(Timeout);
        await _catalog.NextAsync();
        _cache.Wakeups.Note(Request(index: 5), new QueryMeta { Index = 6 });
        Assert.Equal((false, 6UL), await ReadAsync(leaderIndex: 6));
        Assert.Equal((true, 5UL), await ReadAsync(leaderIndex: 5));
        Assert.True((await _cache.GetAsync(CacheTypes.CatalogListServices, Request()).AsTask().WaitAsync(Timeout)).IsHit);

        async Task<(bool IsHit, ulong Index)> ReadAsync(ulong leaderIndex)
        {
            Task<CacheResult<IReadOnlyList<ServiceTags>>> read = _cache.GetAsync(CacheTypes.CatalogListServices, Request()).AsTask();
            Call confirmation = await _catalog.NextAsync();
            Assert.False(confirmation.Request.AllowStale);
            confirmation.Respond(leaderIndex, "web");
            CacheResult<IReadOnlyList<ServiceTags>> result = await read.WaitAsync(Timeout);
            return (result.IsHit, result.Result.Meta.Index);
        }
    }

    [Fact]
    public async Task Refresh_after_an_outage_does_not_wait_for_an_index_of_a_lost_cluster()
    {
        Task<CacheResult<IReadOnlyList<ServiceTags>>> first = GetAsync(Request());
        (await _catalog.NextAsync()).Respond(500, "web");
        await first.WaitAsync(Timeout);
        (await _catalog.NextAsync()).Fail(RpcErrors.NoServers);
        Call retry = await _catalog.NextAsync();
        Assert.Equal(TimeSpan.FromSeconds(2), retry.Request.MaxQueryTime);
        retry.Respond(20, "db");
        Call refresh = await _catalog.NextAsync();
        Assert.Equal((20UL, TimeSpan.FromMinutes(10)), (refresh.Request.MinQueryIndex, refresh.Request.MaxQueryTime));
    }

    [Theory]
    [InlineData(0UL, 1)]
    [InlineData(5UL, 5)]
    public async Task Waiting_request_does_not_hurry_fetches_that_return_without_blocking(ulong index, int immediateFetches)
    {
        Task<CacheResult<IReadOnlyList<ServiceTags>>> waiting = GetAsync(Request(index: 5));
        for (int i = 0; i < immediateFetches; i++) (await _catalog.NextAsync()).Respond(index, "web");
        // One timer is the request's, and the other delays the fetch.
        await Until.True(() => _time.PendingTimers == 2);
        Assert.Equal(0, _catalog.Waiting);
        _time.Advance(TimeSpan.FromSeconds(1));
        (await _catalog.NextAsync()).Respond(6, "db");
        Assert.Equal(6UL, (await waiting.WaitAsync(Timeout)).Result.Meta.Index);
    }

    [Fact]
    public async Task Change_wakes_blocking_queries()
    {
        Task<CacheResult<IReadOnlyList<ServiceTags>>> first = GetAsync(Request());
        (await _catalog.NextAsync()).Respond(5, "web");
        await first.WaitAsync(Timeout);
        Task<CacheResult<IReadOnlyList<ServiceTags>>> waiting = GetAsync(Request(index: 5));
        Call refresh = await _catalog.NextAsync();
        Assert.False(waiting.IsCompleted);
        refresh.Respond(6, "db");
        CacheResult<IReadOnlyList<ServiceTags>> result = await waiting.WaitAsync(Timeout);
        Assert.Equal((false, 6UL, "db"), (result.IsHit, result.Result.Meta.Index, Assert.Single(result.Result.Value).Service));
    }

    [Fact]
    public async Task Lower_index_after_a_restore_wakes_blocking_queries()
    {
        Task<CacheResult<IReadOnlyList<ServiceTags>>> first = GetAsync(Request());
        (await _catalog.NextAsync()).Respond(50, "web");
        await first.WaitAsync(Timeout);
        Task<CacheResult<IReadOnlyList<ServiceTags>>> waiting = GetAsync(Request(index: 50));
        (await _catalog.NextAsync()).Respond(20, "old");
        Assert.Equal(20UL, (await waiting.WaitAsync(Timeout)).Result.Meta.Index);
    }

    [Fact]
    public async Task Request_that_missed_a_restore_returns_early()
    {
        Task<CacheResult<IReadOnlyList<ServiceTags>>> first = GetAsync(Request());
        (await _catalog.NextAsync()).Respond(50, "web");
        await first.WaitAsync(Timeout);
        (await _catalog.NextAsync()).Respond(20, "old");
        await _catalog.NextAsync();
        Task<CacheResult<IReadOnlyList<ServiceTags>>> late = GetAsync(Request(index: 50)), current = GetAsync(Request(index: 20));
        _time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal(20UL, (await late.WaitAsync(Timeout)).Result.Meta.Index);
        Assert.False(current.IsCompleted);
    }

    [Fact]
    public async Task Blocking_query_times_out_with_the_cached_result()
    {
        Task<CacheResult<IReadOnlyList<ServiceTags>>> first = GetAsync(Request());
        (await _catalog.NextAsync()).Respond(5, "web");
        await first.WaitAsync(Timeout);
        await _catalog.NextAsync();
        Task<CacheResult<IReadOnlyList<ServiceTags>>> waiting = GetAsync(Request(index: 5, wait: TimeSpan.FromSeconds(2)));
        Assert.False(waiting.IsCompleted);
        _time.Advance(TimeSpan.FromSeconds(2));
        CacheResult<IReadOnlyList<ServiceTags>> result = await waiting.WaitAsync(Timeout);
        Assert.Equal((false, 5UL), (result.IsHit, result.Result.Meta.Index));
    }

    [Fact]
    public async Task Timeout_without_a_cached_result_is_an_error()
    {
        Task<CacheResult<IReadOnlyList<ServiceTags>>> waiting = GetAsync(Request(wait: TimeSpan.FromSeconds(2)));
        await _catalog.NextAsync();
        await Until.True(() => _time.PendingTimers > 0);
        _time.Advance(TimeSpan.FromSeconds(2));
        Assert.Equal("no reply from the servers within 2s", (await waiting.WaitAsync(Timeout)).Result.Error);
    }

    [Fact]
    public async Task Outage_fails_blocking_queries_and_ages_cache_hits()
    {
        Task<CacheResult<IReadOnlyList<ServiceTags>>> first = GetAsync(Request());
        (await _catalog.NextAsync()).Respond(5, "web");
        await first.WaitAsync(Timeout);
        Task<CacheResult<IReadOnlyList<ServiceTags>>> waiting = GetAsync(Request(index: 5));
        (await _catalog.NextAsync()).Fail(RpcErrors.NoServers);
        Assert.Equal(RpcErrors.NoServers, (await waiting.WaitAsync(Timeout)).Result.Error);
        Call next = await _catalog.NextAsync();
        _time.Advance(TimeSpan.FromSeconds(7));
        CacheResult<IReadOnlyList<ServiceTags>> hit = await GetAsync(Request());
        Assert.Equal((true, TimeSpan.FromSeconds(7)), (hit.IsHit, hit.Age));
        next.Respond(5, "web");
        await _catalog.NextAsync();
        Assert.Equal(TimeSpan.Zero, (await GetAsync(Request())).Age);
    }

    [Fact]
    public async Task Errors_are_not_cached()
    {
        Task<CacheResult<IReadOnlyList<ServiceTags>>> first = GetAsync(Request());
        for (int i = 0; i < 6; i++)
        {
            (await _catalog.NextAsync()).Fail(RpcErrors.NoServers);
            Assert.Equal(RpcErrors.NoServers, (await first.WaitAsync(Timeout)).Result.Error);
            // A client request bypasses the backoff after repeated failures.
            first = GetAsync(Request());
        }

        Call last = await _catalog.NextAsync();
        last.Respond(5, "web");
        Assert.Null((await first.WaitAsync(Timeout)).Result.Error);
    }

    [Fact]
    public async Task Deleted_token_evicts_its_cached_result()
    {
        Task<CacheResult<IReadOnlyList<ServiceTags>>> first = GetAsync(Request());
        (await _catalog.NextAsync()).Respond(5, "web");
        await first.WaitAsync(Timeout);
        (await _catalog.NextAsync()).Fail("rpc error making call: ACL not found");
        await Until.True(() => _cache.Core.Count == 0);
        Task<CacheResult<IReadOnlyList<ServiceTags>>> second = GetAsync(Request());
        (await _catalog.NextAsync()).Fail("rpc error making call: ACL not found");
        Assert.Equal("rpc error making call: ACL not found", (await second.WaitAsync(Timeout)).Result.Error);
        Assert.Equal(0, _catalog.Waiting);
    }

    [Fact]
    public async Task Entry_with_a_waiter_stays_above_the_size_limit()
    {
        Task<CacheResult<IReadOnlyList<ServiceTags>>> first = GetAsync(Request());
        (await _catalog.NextAsync()).Respond(5, "web");
        await first.WaitAsync(Timeout);
        Call old = await _catalog.NextAsync();
        Task<CacheResult<IReadOnlyList<ServiceTags>>> waiting = GetAsync(Request(index: 5));
        _cache.Reload(CacheLimits.Default with { Bytes = 1 });
        Task<CacheResult<IReadOnlyList<ServiceTags>>> other = GetAsync(Request(token: "other"));
        (await _catalog.NextAsync()).Respond(5, "db");
        Assert.Equal("db", Assert.Single((await other.WaitAsync(Timeout)).Result.Value).Service);
        Assert.False(old.Request.Cancellation.IsCancellationRequested);
        old.Respond(6, "new");
        Assert.Equal("new", Assert.Single((await waiting.WaitAsync(Timeout)).Result.Value).Service);
    }

    [Fact]
    public void Cache_key_includes_every_field_that_affects_the_result()
    {
        var same = new ServiceSpecificRequest { ServiceName = "web", ServiceTags = ["b", "a"], TagFilter = true };
        ServiceSpecificRequest[] others =
        [
            new() { ServiceName = "web" },
            new() { ServiceName = "web", TagFilter = true },
            new() { ServiceName = "web", TagFilter = true, ServiceTags = ["a1:b"] },
            new() { ServiceName = "web", TagFilter = true, ServiceTags = [""] },
            new() { ServiceName = "web", Connect = true },
            new() { ServiceName = "web", Filter = "Node.Node == n" },
            new() { ServiceName = "web", Token = "t" },
            new() { ServiceName = "web", Datacenter = "dc2" },
            new() { ServiceName = "web", NodeMetaFilters = SortedMap<string>.Create([new("k", "v")]) },
            new() { ServiceName = "web", Source = new QuerySource("dc1", "", "n1", "") },
            new() { ServiceName = "web", Source = new QuerySource("dc1", "", "n2", "") },
        ];
        CacheKey[] keys = [.. others.Append(same).Select(static request => CacheTypes.HealthServices.GetKey(request, "dc1"))];
        Assert.Equal(keys.Length, keys.Distinct().Count());
        var swapped = new ServiceSpecificRequest { ServiceName = "WEB", Datacenter = "dc1", ServiceTags = ["a", "b"], TagFilter = true };
        Assert.Equal(keys[^1], CacheTypes.HealthServices.GetKey(swapped, "dc1"));
    }

    private static DcSpecificRequest Request(ulong index = 0, TimeSpan wait = default, string token = "") =>
        new() { MinQueryIndex = index, MaxQueryTime = wait, Token = token };

    private async Task<CacheResult<IReadOnlyList<ServiceTags>>> GetAsync(DcSpecificRequest request) =>
        _cache.TryGet(CacheTypes.CatalogListServices, request, out CacheResult<IReadOnlyList<ServiceTags>> result)
            ? result
            : await _cache.WaitAsync(CacheTypes.CatalogListServices, request);

    /// <summary>Fake servers whose replies the test supplies.</summary>
    private sealed class Catalog
    {
        private readonly Channel<Call> _calls = Channel.CreateUnbounded<Call>();

        public Catalog() => Services = new MethodTable().Serve(CatalogMethods.ListServices, QueryAsync).AsServices();

        public RpcServices Services { get; }

        /// <summary>The number of RPCs that the test has not yet dequeued.</summary>
        public int Waiting => _calls.Reader.Count;

        public Task<Call> NextAsync() => _calls.Reader.ReadAsync().AsTask().WaitAsync(Timeout);

        private async ValueTask<RpcResult<IReadOnlyList<ServiceTags>>> QueryAsync(DcSpecificRequest request)
        {
            var call = new Call(request);
            _calls.Writer.TryWrite(call);
            using CancellationTokenRegistration canceled = request.Cancellation.Register(() => call.Fail(RpcErrors.Canceled));
            return await call.Done.Task;
        }
    }

    private sealed class Call(DcSpecificRequest request)
    {
        public DcSpecificRequest Request => request;

        public TaskCompletionSource<RpcResult<IReadOnlyList<ServiceTags>>> Done { get; } =
            new(TaskCreationOptions.RunContinuationsAsynchronously);

        public void Respond(ulong index, string service) => Done.TrySetResult(
            RpcResult<IReadOnlyList<ServiceTags>>.Ok([new ServiceTags(service, [])], new QueryMeta(index, TimeSpan.Zero, knownLeader: true)));

        public void Fail(string error) => Done.TrySetResult(RpcResult<IReadOnlyList<ServiceTags>>.Fail(error));
    }
}
