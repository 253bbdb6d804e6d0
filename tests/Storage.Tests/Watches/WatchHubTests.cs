using Consul.Fast.Net.Timers;
using Consul.Fast.Net.Transport;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Storage.Tests.Watches;

public sealed class WatchHubTests : IDisposable
{
    private static readonly TimeSpan Long = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan Deadline = Until.Deadline;

    private readonly TimerWheel _timers = new();
    private readonly WatchHub _hub;
    private ulong _version = 1;

    public WatchHubTests() => _hub = new WatchHub(_timers);

    public void Dispose() => _timers.Dispose();

    [Fact]
    public async Task Wait_on_a_key_wakes_on_that_key_only()
    {
        Task<WakeReason> waiting = WaitOnKey("a");
        Publish("b");
        Publish("aa");
        Assert.False(waiting.IsCompleted);
        Assert.Equal(1, _hub.Sleeping);
        Publish("a");
        Assert.Equal(WakeReason.Changed, await waiting.WaitAsync(Deadline));
        Assert.Equal(0, _hub.Sleeping);
    }

    [Fact]
    public async Task Wait_on_a_prefix_wakes_on_keys_below_it_only()
    {
        Task<WakeReason> waiting = WaitOnPrefix("cfg/");
        Publish("cf");
        Publish("cg/x");
        Assert.False(waiting.IsCompleted);
        Publish("cfg/x");
        Assert.Equal(WakeReason.Changed, await waiting.WaitAsync(Deadline));
    }

    [Theory]
    [InlineData("cfg/", true)]
    [InlineData("cfg/a/", true)]
    [InlineData("c", true)]
    [InlineData("other/", false)]
    public async Task Removed_range_wakes_prefixes_that_overlap_it(string range, bool wakes)
    {
        Task<WakeReason> waiting = WaitOnPrefix("cfg/");
        var changes = new ChangeSet();
        changes.AddRange(WatchTable.Kv, Bytes(range));
        _hub.Publish(changes, ++_version);
        Assert.Equal(wakes, _hub.Sleeping == 0);
        if (!wakes) Publish("cfg/");
        Assert.Equal(WakeReason.Changed, await waiting.WaitAsync(Deadline));
    }

    [Fact]
    public async Task Change_between_reading_and_waiting_is_not_missed()
    {
        ulong seen = _version;
        Publish("a");
        var watches = new WatchSet();
        watches.AddKey(WatchTable.Kv, Bytes("a"));
        Assert.Equal(WakeReason.Changed, await _hub.WaitAsync(watches, seen, Long, default).AsTask().WaitAsync(Deadline));
    }

    [Fact]
    public void Unrelated_change_between_reading_and_waiting_does_not_repeat_the_query()
    {
        ulong seen = _version;
        Publish("b");
        var watches = new WatchSet();
        watches.AddKey(WatchTable.Kv, Bytes("a"));
        _ = _hub.WaitAsync(watches, seen, Long, default).AsTask();
        Assert.Equal(1, _hub.Sleeping);
    }

    [Fact]
    public async Task Query_that_keeps_missing_changes_ends_with_its_caller()
    {
        using var leaving = new CancellationTokenSource();
        var watches = new WatchSet();
        watches.AddKey(WatchTable.Kv, Bytes("a"));
        Task following = FollowAsync();
        Publish("a");
        await following.WaitAsync(Deadline);

        async Task FollowAsync()
        {
            ulong seen = _version;
            await _hub.WaitAsync(watches, seen, Long, leaving.Token).ConfigureAwait(false);
            Assert.Equal(WakeReason.Changed, await _hub.WaitAsync(watches, seen, Long, leaving.Token).ConfigureAwait(false));
            await leaving.CancelAsync().ConfigureAwait(false);
            Assert.Equal(WakeReason.Cancelled, await _hub.WaitAsync(watches, seen, Long, leaving.Token).ConfigureAwait(false));
        }
    }

    [Fact]
    public async Task Query_that_does_not_return_holds_up_no_other()
    {
        using var others = new CountdownEvent(200);
        var watches = new WatchSet();
        watches.AddKey(WatchTable.Kv, Bytes("k"));
        Task<bool>[] queries = [.. Enumerable.Range(0, others.InitialCount + 1).Select(async position =>
        {
            await _hub.WaitAsync(watches, _version, Long, default).ConfigureAwait(false);
            return position == 0 ? others.Wait(Until.Deadline) : others.Signal();
        })];

        Publish("k");

        Assert.True((await Task.WhenAll(queries))[0]);
    }

    [Fact]
    public async Task Timeout_ends_the_wait_and_leaves_nothing_behind()
    {
        var watches = new WatchSet();
        watches.AddKey(WatchTable.Kv, Bytes("a"));
        ValueTask<WakeReason> waiting = _hub.WaitAsync(watches, _version, TimeSpan.FromMilliseconds(30), default);
        Assert.Equal(WakeReason.TimedOut, await waiting.AsTask().WaitAsync(Deadline));
        Assert.Equal(0, _hub.Sleeping);
        Assert.Equal(0, _timers.Scheduled);
    }

    [Fact]
    public async Task Cancellation_ends_the_wait_also_when_requested_before()
    {
        using var source = new CancellationTokenSource();
        var watches = new WatchSet();
        watches.AddTable(WatchTable.Nodes);
        Task<WakeReason> waiting = _hub.WaitAsync(watches, _version, Long, source.Token).AsTask();
        source.Cancel();
        Assert.Equal(WakeReason.Cancelled, await waiting.WaitAsync(Deadline));
        Task<WakeReason> late = _hub.WaitAsync(watches, _version, Long, source.Token).AsTask();
        Assert.Equal(WakeReason.Cancelled, await late.WaitAsync(Deadline));
        Assert.Equal(0, _hub.Sleeping);
    }

    [Fact]
    public async Task Restore_wakes_all_waiters()
    {
        Task<WakeReason>[] waiting = [WaitOnKey("a"), WaitOnPrefix("b"), WaitOnPrefix("")];
        _hub.Abandon(++_version);
        foreach (Task<WakeReason> one in waiting) Assert.Equal(WakeReason.Abandoned, await one.WaitAsync(Deadline));
    }

    [Fact]
    public async Task Many_concurrent_rounds_lose_no_wake()
    {
        const int Rounds = 2000;
        const int Watchers = 8;
        long counter = 0;
        async Task Watch()
        {
            var watches = new WatchSet();
            for (long seenCounter = 0; seenCounter < Rounds;)
            {
                ulong seen = Volatile.Read(ref _version);
                seenCounter = Volatile.Read(ref counter);
                if (seenCounter >= Rounds) return;
                watches.Clear();
                watches.AddKey(WatchTable.Kv, Bytes("k"));
                WakeReason reason = await _hub.WaitAsync(watches, seen, Long, default);
                Assert.Equal(WakeReason.Changed, reason);
            }
        }

        Task[] tasks = [.. Enumerable.Range(0, Watchers).Select(_ => Task.Run(Watch))];
        await Task.Run(() =>
        {
            for (int i = 0; i < Rounds; i++)
            {
                Interlocked.Increment(ref counter);
                Publish("k");
            }
        });
        await Task.WhenAll(tasks).WaitAsync(Deadline);
        Assert.Equal(0, _hub.Sleeping);
    }

    [Fact]
    public async Task Woken_queries_resume_on_the_thread_pool_in_batches()
    {
        Task<bool>[] batched = [.. Enumerable.Range(0, 1000).Select(async _ =>
        {
            var watches = new WatchSet();
            watches.AddKey(WatchTable.Kv, Bytes("k"));
            await _hub.WaitAsync(watches, _version, Long, default).ConfigureAwait(false);
            return Thread.CurrentThread.IsThreadPoolThread && WorkBatch.TryDefer(new WorkItem(static () => { }));
        })];

        new Thread(() => Publish("k")).Start();

        Assert.DoesNotContain(false, await Task.WhenAll(batched).WaitAsync(Deadline));
    }

    /// <summary>The first, middle and last waiters are removed from the list, and a new waiter is added.</summary>
    [Fact]
    public async Task Canceling_waiters_does_not_affect_others_on_the_same_key()
    {
        using var leaving = new CancellationTokenSource();
        List<Task<WakeReason>> waits = [.. Enumerable.Range(0, 5).Select(i => WaitOnKey("k", i % 2 == 0 ? leaving.Token : default))];
        await leaving.CancelAsync();
        waits.Add(WaitOnKey("k"));

        Publish("k");

        Assert.Equal(
            waits.Select((_, i) => i % 2 == 0 ? WakeReason.Cancelled : WakeReason.Changed), await Task.WhenAll(waits).WaitAsync(Deadline));
    }

    [Fact]
    public async Task A_watch_set_can_be_reused_for_successive_waits()
    {
        var watches = new WatchSet();
        Task<WakeReason>[] waits = [.. "ab".Select(name =>
        {
            watches.Clear();
            watches.AddKey(WatchTable.Nodes, Bytes("other"));
            watches.AddKey(WatchTable.Kv, Bytes($"{name}"));
            return _hub.WaitAsync(watches, _version, Long, default).AsTask();
        })];

        Publish("a");

        Assert.Equal(WakeReason.Changed, await waits[0].WaitAsync(Deadline));
        Assert.Equal(1, _hub.Sleeping);
    }

    [Fact]
    public void Reusing_a_watch_set_allocates_nothing()
    {
        var watches = new WatchSet();
        Allocations.AssertNone(() =>
        {
            watches.Clear();
            watches.AddKey(WatchTable.Kv, "key"u8);
            watches.AddTable(WatchTable.Nodes);
        });
    }

    private static byte[] Bytes(string text) => System.Text.Encoding.UTF8.GetBytes(text);

    private Task<WakeReason> WaitOnKey(string key, CancellationToken cancellation = default)
    {
        var watches = new WatchSet();
        watches.AddKey(WatchTable.Kv, Bytes(key));
        return _hub.WaitAsync(watches, _version, Long, cancellation).AsTask();
    }

    private Task<WakeReason> WaitOnPrefix(string prefix)
    {
        var watches = new WatchSet();
        watches.AddPrefix(WatchTable.Kv, Bytes(prefix));
        return _hub.WaitAsync(watches, _version, Long, default).AsTask();
    }

    private void Publish(string key)
    {
        var changes = new ChangeSet();
        changes.Add(WatchTable.Kv, Bytes(key));
        ulong version = Volatile.Read(ref _version) + 1;
        Volatile.Write(ref _version, version);
        _hub.Publish(changes, version);
    }
}
