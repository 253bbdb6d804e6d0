using System.Threading.Channels;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Cache.Views;
using Consul.Fast.Daemon.Cache.Views.Core;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Tests.Acl;
using Consul.Fast.Storage.Records;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Tests.Cache;

public sealed class ServiceViewTests : IDisposable
{
    private const string NotFound = "rpc error: code = Unknown desc = ACL not found";

    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan s_step = TimeSpan.FromMilliseconds(100);

    private readonly FakeTimeProvider _time = new();
    private readonly ScriptedFeed _feed = new();
    private readonly ServiceViews _views;

    public ServiceViewTests() => _views = new ServiceViews(_feed, DeliveryAuthorizer.Open, Caches.Contacts(), "dc1", _time, NullLogger.Instance, capacity: 16);

    public void Dispose() => _views.Dispose();

    [Fact]
    public async Task All_requests_share_one_subscription()
    {
        Task<RpcResult<ServiceState>>[] pending =
            [.. Enumerable.Range(0, 200).Select(i => QueryAsync(service: i % 2 == 0 ? "web" : "WEB"))];
        Subscription subscription = await _feed.NextAsync();
        subscription.View.Replace(5, [ServiceEventsTests.Instance("n1", "web", 1)]);
        foreach (Task<RpcResult<ServiceState>> one in pending) Assert.Equal("5", (await one.WaitAsync(s_timeout)).Value.IndexText);
        Assert.Equal((1, 0), (_views.Count, _feed.Waiting));
    }

    [Fact]
    public async Task Successful_reconnect_is_invisible_to_blocking_queries()
    {
        Task<RpcResult<ServiceState>> waiting = await LoadedAsync(5);
        Subscription first = await _feed.NextAsync();
        first.End(FeedEnd.Lost("gone"));
        Subscription second = await _feed.NextAsync();
        Assert.False(waiting.IsCompleted);
        second.View.Replace(6, []);
        Assert.Equal(6UL, (await waiting.WaitAsync(s_timeout)).Value.Index);
    }

    [Fact]
    public async Task Outage_is_reported_and_the_last_state_is_retained_with_its_age()
    {
        Task<RpcResult<ServiceState>> waiting = await LoadedAsync(5);
        for (int i = 0; i < 3; i++)
        {
            (await _feed.NextAsync()).End(FeedEnd.Lost("gone"));
            // Skip the backoff before the third attempt.
            if (i == 1) await _time.AdvanceUntil(s_step, () => _feed.Waiting > 0);
        }

        Assert.Equal("gone", (await waiting.WaitAsync(s_timeout)).Error);
        ServiceView view = _views.Open(new ServiceSpecificRequest { ServiceName = "web" }, caller: null, out _);
        Assert.Equal(5UL, view.State!.Index);
        TimeSpan age = view.Age;
        _time.Advance(TimeSpan.FromMilliseconds(1));
        Assert.Equal(age + TimeSpan.FromMilliseconds(1), view.Age);
        // A blocking query cuts the backoff short.
        waiting = QueryAsync(index: 5);
        (await _feed.NextAsync()).View.Replace(6, []);
        Assert.Equal(6UL, (await waiting.WaitAsync(s_timeout)).Value.Index);
        Assert.Equal(TimeSpan.Zero, view.Age);
    }

    [Fact]
    public async Task First_failure_of_a_new_view_is_reported_immediately()
    {
        Task<RpcResult<ServiceState>> waiting = QueryAsync();
        (await _feed.NextAsync()).End(FeedEnd.Lost(RpcErrors.NoServers));
        Assert.Equal(RpcErrors.NoServers, (await waiting.WaitAsync(s_timeout)).Error);
    }

    [Fact]
    public async Task Acl_reset_discards_the_old_state_without_failing_requests()
    {
        Task<RpcResult<ServiceState>> waiting = await LoadedAsync(50);
        (await _feed.NextAsync()).End(new FeedEnd(FeedEndKind.Reset, "reset"));
        Subscription second = await _feed.NextAsync();
        ServiceView view = _views.Open(new ServiceSpecificRequest { ServiceName = "web" }, caller: null, out _);
        Assert.Null(view.State);
        Task<RpcResult<ServiceState>> late = QueryAsync(index: 50);
        second.View.Replace(20, []);
        _feed.ReplyAsLeader(20);
        // A restored state has a lower index but still counts as a change.
        Assert.Equal(20UL, (await waiting.WaitAsync(s_timeout)).Value.Index);
        Assert.Equal(20UL, (await late.WaitAsync(s_timeout)).Value.Index);
    }

    [Fact]
    public async Task Lagging_server_does_not_move_the_index_backwards()
    {
        Task<RpcResult<ServiceState>> waiting = await LoadedAsync(50);
        (await _feed.NextAsync()).End(FeedEnd.Moved);
        ServiceView view = (await _feed.NextAsync()).View;
        view.Replace(20, []);
        Assert.Equal(50UL, view.State!.Index);
        _feed.FailAsLeader(RpcErrors.NoLeader);
        _feed.ReplyAsLeader(51);
        Assert.Equal(51UL, (await waiting.WaitAsync(s_timeout)).Value.Index);
        view.Replace(30, []);
        Assert.Equal(51UL, view.State.Index);
        view.Replace(52, []);
        Assert.Equal(52UL, view.State.Index);
    }

    [Fact]
    public async Task Restore_during_a_reconnect_reaches_waiting_and_later_requests()
    {
        Task<RpcResult<ServiceState>> waiting = await LoadedAsync(50);
        (await _feed.NextAsync()).End(FeedEnd.Lost("gone"));
        (await _feed.NextAsync()).View.Replace(20, []);
        _feed.ReplyAsLeader(20);
        Assert.Equal(20UL, (await waiting.WaitAsync(s_timeout)).Value.Index);
        Task<RpcResult<ServiceState>> late = QueryAsync(index: 50), current = QueryAsync(index: 20);
        _time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal(20UL, (await late.WaitAsync(s_timeout)).Value.Index);
        Assert.False(current.IsCompleted);
    }

    [Fact]
    public async Task Reset_view_accepts_an_older_state_while_there_is_no_leader()
    {
        Task<RpcResult<ServiceState>> waiting = await LoadedAsync(50);
        (await _feed.NextAsync()).End(new FeedEnd(FeedEndKind.Reset, "reset"));
        (await _feed.NextAsync()).View.Replace(20, []);
        _feed.FailAsLeader(RpcErrors.NoLeader);
        Assert.Equal(20UL, (await waiting.WaitAsync(s_timeout)).Value.Index);
    }

    [Fact]
    public async Task Cached_read_after_a_wakeup_is_confirmed_once_with_the_leader()
    {
        await LoadedAsync(50);
        var request = new ServiceSpecificRequest { ServiceName = "web", UseCache = true };
        ServiceView view = _views.Open(request, caller: null, out _);
        _feed.ReplyAsLeader(51);
        _feed.FailAsLeader(RpcErrors.NoLeader);
        _feed.ReplyAsLeader(52);
        var indexes = new List<ulong>();
        foreach (int wakeups in (int[])[0, 1, 1, 2, 2, 3])
            indexes.Add((await _views.ReadAsync(view, request, isNew: false, wakeups)).Value.Index);
        Assert.Equal([50, 51, 51, 51, 51, 52], indexes);
    }

    [Fact]
    public async Task Deleted_token_ends_the_view()
    {
        Task<RpcResult<ServiceState>> waiting = await LoadedAsync(5);
        (await _feed.NextAsync()).End(FeedEnd.Create(NotFound));
        Assert.Equal(NotFound, (await waiting.WaitAsync(s_timeout)).Error);
        Assert.Equal(0, _views.Count);
        Task<RpcResult<ServiceState>> next = QueryAsync();
        (await _feed.NextAsync()).End(FeedEnd.Create(NotFound));
        Assert.Equal(NotFound, (await next.WaitAsync(s_timeout)).Error);
        Assert.Equal(0, _feed.Waiting);
    }

    [Fact]
    public async Task Timeout_returns_the_last_state_or_an_error()
    {
        Task<RpcResult<ServiceState>> unknown = QueryAsync(wait: TimeSpan.FromSeconds(2));
        Subscription subscription = await _feed.NextAsync();
        await _time.AdvanceUntil(s_step, () => unknown.IsCompleted);
        Assert.Equal("no reply from the servers within 2s", (await unknown).Error);
        subscription.View.Replace(5, []);
        Task<RpcResult<ServiceState>> known = QueryAsync(index: 5, wait: TimeSpan.FromSeconds(2));
        await _time.AdvanceUntil(s_step, () => known.IsCompleted);
        Assert.Equal(5UL, (await known).Value.Index);
    }

    [Fact]
    public async Task Unused_view_is_closed()
    {
        Task<RpcResult<ServiceState>> pending = QueryAsync();
        Subscription subscription = await _feed.NextAsync();
        subscription.View.Replace(5, []);
        await pending.WaitAsync(s_timeout);
        for (int i = 0; i < 19; i++) _time.Advance(TimeSpan.FromMinutes(1));
        Assert.Equal(1, _views.Count);
        for (int i = 0; i < 2; i++) _time.Advance(TimeSpan.FromMinutes(1));
        Assert.Equal(0, _views.Count);
        await subscription.Stopped.WaitAsync(s_timeout);
    }

    [Fact]
    public async Task Views_without_waiters_are_evicted_at_capacity()
    {
        Task<RpcResult<ServiceState>> waiting = await LoadedAsync(5);
        await _feed.NextAsync();
        for (int i = 0; i < 100; i++) _views.Open(new ServiceSpecificRequest { ServiceName = $"s{i}" }, caller: null, out _);
        Assert.InRange(_views.Count, 1, 16);
        Assert.False(waiting.IsCompleted);
    }

    [Fact]
    public void Views_without_waiters_are_evicted_by_size()
    {
        const int Limit = 1 << 20;
        using var views = new ServiceViews(
            _feed, DeliveryAuthorizer.Open, Caches.Contacts(), "dc1", _time, NullLogger.Instance, idleBytesMax: Limit);
        CheckServiceNode[] instances = [.. Enumerable.Range(0, 100).Select(static i => ServiceEventsTests.Instance($"n{i}", "web", 1))];
        List<ServiceView> opened = [];
        for (int i = 0; i < 50; i++)
        {
            _time.Advance(s_step);
            opened.Add(views.Open(new ServiceSpecificRequest { ServiceName = $"s{i}" }, caller: null, out _));
            opened[i].Replace(5, instances);
        }

        long each = opened[0].Bytes;
        Assert.InRange(each, 50_000, 200_000);
        Assert.InRange(views.Count * each, Limit - each, Limit + each);
        Assert.DoesNotContain(opened.TakeLast(views.Count), static view => view.IsEnded);
    }

    [Fact]
    public void Backoff_grows_to_a_minute()
    {
        int[] failures = [1, 2, 3, 4, 9, 10, 11, 99];
        double[] pauses = [.. failures.Select(static count => ServiceView.Retries.GetDelay(count, 0).TotalSeconds)];
        Assert.Equal([0, 0.2, 0.4, 0.8, 25.6, 51.2, 60, 60], pauses);
        Assert.Equal(TimeSpan.FromSeconds(90), ServiceView.Retries.GetDelay(99, 0.5));
    }

    [Fact]
    public async Task Query_returns_without_a_second_wait_when_changed_permissions_replace_its_view()
    {
        ResolvedToken before = new() { Authorizer = Authorizer.AllowAll, PermissionsVersion = "1" };
        ResolvedToken after = new() { Authorizer = Authorizer.AllowAll, PermissionsVersion = "2" };
        // The query learns of the new permissions only after the test has opened their view.
        var resolved = new TaskCompletionSource<ResolvedToken>();
        var tokens = new ScriptedResolver { Resolve = _ => resolved.Task };
        var authorizer = new DeliveryAuthorizer(tokens, "dc1", deniesWhenDown: false, _time);
        using var views = new ServiceViews(_feed, authorizer, Caches.Contacts(), "dc1", _time, NullLogger.Instance);
        var request = new ServiceSpecificRequest { ServiceName = "web", MinQueryIndex = 5 };
        Task<RpcResult<ServiceState>> waiting = views.WaitAsync(views.Open(request, before, out _), request).AsTask();
        (await _feed.NextAsync()).View.Replace(5, []);

        views.Open(request, after, out bool isNew).Replace(5, []);
        Assert.True(isNew);
        resolved.SetResult(after);
        Assert.Equal(5UL, (await waiting.WaitAsync(s_timeout)).Value.Index);
    }

    /// <summary>Loads the view, then starts a blocking query for its next state.</summary>
    private async Task<Task<RpcResult<ServiceState>>> LoadedAsync(ulong index)
    {
        Task<RpcResult<ServiceState>> first = QueryAsync();
        Subscription subscription = await _feed.NextAsync();
        subscription.View.Replace(index, []);
        await first.WaitAsync(s_timeout);
        _feed.Return(subscription);
        return QueryAsync(index: index);
    }

    private Task<RpcResult<ServiceState>> QueryAsync(string service = "web", ulong index = 0, TimeSpan wait = default)
    {
        var request = new ServiceSpecificRequest { ServiceName = service, MinQueryIndex = index, MaxQueryTime = wait };
        return _views.WaitAsync(_views.Open(request, caller: null, out _), request).AsTask();
    }

    /// <summary>A fake feed whose subscriptions the test updates and ends.</summary>
    private sealed class ScriptedFeed : IViewFeed
    {
        private readonly Channel<Subscription> _begun = Channel.CreateUnbounded<Subscription>();
        private readonly Channel<RpcResult<IReadOnlyList<CheckServiceNode>>> _leaderReplies =
            Channel.CreateUnbounded<RpcResult<IReadOnlyList<CheckServiceNode>>>();

        /// <summary>The number of subscriptions that the test has not yet dequeued.</summary>
        public int Waiting => _begun.Reader.Count;

        public Task<Subscription> NextAsync() => _begun.Reader.ReadAsync().AsTask().WaitAsync(s_timeout);

        public void Return(Subscription subscription) => _begun.Writer.TryWrite(subscription);

        public void ReplyAsLeader(ulong index) =>
            _leaderReplies.Writer.TryWrite(RpcResult<IReadOnlyList<CheckServiceNode>>.Ok([], new QueryMeta(index, 0, KnownLeader: true)));

        public void FailAsLeader(string error) => _leaderReplies.Writer.TryWrite(RpcResult<IReadOnlyList<CheckServiceNode>>.Fail(error));

        public ValueTask<RpcResult<IReadOnlyList<CheckServiceNode>>> ReadFromLeaderAsync(ViewKey key, CancellationToken cancellation) =>
            _leaderReplies.Reader.ReadAsync(CancellationToken.None);

        public async Task<FeedEnd> FollowAsync(ServiceView view, CancellationToken cancellation)
        {
            var subscription = new Subscription(view);
            _begun.Writer.TryWrite(subscription);
            using CancellationTokenRegistration stopped = cancellation.Register(() => subscription.End(FeedEnd.Moved));
            return await subscription.Ended;
        }
    }

    private sealed class Subscription(ServiceView view)
    {
        private readonly TaskCompletionSource<FeedEnd> _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public ServiceView View => view;

        public Task<FeedEnd> Ended => _ended.Task;

        public Task Stopped => _ended.Task;

        public void End(FeedEnd end) => _ended.TrySetResult(end);
    }
}
