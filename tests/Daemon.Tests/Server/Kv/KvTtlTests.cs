using System.Buffers;
using System.Text;
using System.Text.Json;
using Consul.Fast.Daemon.Pools;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Server.Leader;
using Consul.Fast.Daemon.Tests.Pools;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.State.Downgrade;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Tests.Server;

/// <summary>Tests key TTLs through the HTTP API. The monotonic clock moves only when a test advances it.</summary>
public sealed class KvTtlTests : IAsyncLifetime
{
    private const long Second = 1_000_000_000;

    private readonly FakeTimeProvider _clock = new();
    private readonly PollTimers _timers = new();
    private SkewedTime _time = null!;
    private TestServer _server = null!;
    private KeyExpirer _expirer = null!;

    private ClusterState State => _server.Store.Current;

    public async ValueTask InitializeAsync()
    {
        _time = new SkewedTime(_clock) { Timers = _timers };
        _server = await TestServer.StartAsync(time: _time);
        _expirer = new KeyExpirer(_server, _server.Commands, NullLogger.Instance);
    }

    public async ValueTask DisposeAsync()
    {
        await _expirer.StopAsync();
        await _server.DisposeAsync();
    }

    [Fact]
    public async Task Reads_show_the_TTL_only_until_a_write_without_one()
    {
        await PutAsync("a?ttl=90s");
        JsonElement entry = (await _server.GetAsync("/v1/kv/a")).Json[0];
        Assert.Equal("1m30s", entry.GetProperty("TTL").GetString());
        Assert.Equal(_time.GetUtcNow().AddSeconds(90), entry.GetProperty("ExpiresAt").GetDateTimeOffset());
        Assert.Contains("\"TTL\":\"1m30s\"", (await _server.GetAsync("/v1/kv/?recurse")).Body, StringComparison.Ordinal);
        Assert.Equal(3, State.Level);

        await PutAsync("a");
        Assert.DoesNotContain("TTL", (await _server.GetAsync("/v1/kv/a")).Body, StringComparison.Ordinal);
        Assert.Equal(0, State.KvTtlCount);
    }

    [Theory]
    [InlineData("30", "must be a duration with a unit")]
    [InlineData("soon", "must be a duration with a unit")]
    [InlineData("0", "must be between 1s and 8760h0m0s")]
    [InlineData("-5s", "must be between")]
    [InlineData("999ms", "must be between")]
    [InlineData("8761h", "must be between")]
    public async Task Invalid_TTL_is_rejected(string ttl, string cause)
    {
        await ExpectRejectedAsync($"/v1/kv/a?ttl={ttl}", "1", cause);
        await ExpectRejectedAsync("/v1/txn", $$"""[{"KV":{"Verb":"set","Key":"a","TTL":"{{ttl}}"} }]""", cause);
    }

    [Fact]
    public async Task TTL_that_would_have_no_effect_is_rejected()
    {
        await ExpectRejectedAsync("/v1/kv/a?ttl", "1", "must be a duration");
        await ExpectRejectedAsync("/v1/txn", """[{"KV":{"Verb":"delete","Key":"a","TTL":"5s"}}]""", "does not write a value");
        await ExpectRejectedAsync("/v1/txn", """[{"KV":{"Verb":"set","Key":"a","TTL":5}}]""", "TTL");
    }

    [Fact]
    public async Task Write_fails_while_a_server_is_too_old()
    {
        _server.FindLevelTags = static _ => null;
        await ExpectRejectedAsync("/v1/kv/a?ttl=5s", "1", "key TTLs");
        await ExpectRejectedAsync("/v1/txn", """[{"KV":{"Verb":"set","Key":"a","TTL":"5s"}}]""", "key TTLs");
    }

    [Fact]
    public async Task Key_expires_at_its_deadline_and_wakes_watches()
    {
        Reply txn = await _server.PutAsync("/v1/txn", """[{"KV":{"Verb":"set","Key":"a","TTL":"10s"}}]""");
        Assert.Contains("\"TTL\":\"10s\"", txn.Body, StringComparison.Ordinal);
        await TickAsync(0);
        Task<Reply> watch = _server.GetAsync($"/v1/kv/a?index={State.KvTableIndex}");
        await TickAsync((10 * Second) - 1);
        Assert.True(Has("a"));
        await TickAsync(10 * Second);
        Assert.Equal(404, (await watch).Status);
        Assert.Equal((0, 0L), (State.KvTtlCount, State.KvTtlClock));
    }

    [Fact]
    public async Task Renewal_that_overtakes_the_expiry_command_keeps_the_key()
    {
        await PutAsync("a?ttl=10s");
        await PutAsync("other?ttl=1h");
        await TickAsync(0);
        KvExpiryRequest late = Tick(10 * Second);
        await PutAsync("a?ttl=10s");
        await _server.Commands.ProposeAsync(late);
        Assert.True(Has("a"));

        // The late command measured its time before the renewal, so it must not have started the new TTL.
        await TickAsync(12 * Second);
        await TickAsync(21 * Second);
        Assert.True(Has("a"));
        await TickAsync(22 * Second);
        Assert.False(Has("a"));
    }

    [Fact]
    public async Task Refresh_restarts_the_TTL_without_a_change_that_a_client_could_watch()
    {
        await _server.PutAsync("/v1/operator/kv-history/");
        await PutAsync("a?ttl=10s");
        await TickAsync(0);
        (ulong written, string history) = (State.KvTableIndex, (await _server.GetAsync("/v1/kv-history/a")).Body);
        Task<Reply> watch = _server.GetAsync($"/v1/kv/a?index={written}");
        await Until.True(() => _server.Store.Watches.Sleeping == 1, "the query to block");
        _clock.Advance(TimeSpan.FromSeconds(9));
        Assert.Equal("true", (await _server.PutAsync($"/v1/kv-refresh/a?cas={written}")).Body);
        await TickAsync(9 * Second);
        await TickAsync((19 * Second) - 1);

        Reply read = await _server.GetAsync("/v1/kv/a");
        Assert.Equal((written, written, false), (read.Index, State.KvTableIndex, watch.IsCompleted));
        Assert.Equal(_time.GetUtcNow().AddSeconds(10), read.Json[0].GetProperty("ExpiresAt").GetDateTimeOffset());
        Assert.Equal(history, (await _server.GetAsync("/v1/kv-history/a")).Body);
        List<KvLogEntry> changes = [];
        Assert.True(State.TryReadKvChanges(written, new KvSelector(default, isPrefix: true), long.MaxValue, changes, out _));
        Assert.Empty(changes);
        await TickAsync(19 * Second);
        Assert.Equal(404, (await watch).Status);
    }

    [Theory]
    [InlineData(3, true)]
    [InlineData(2, false)]
    public async Task Refresh_that_overtakes_the_expiry_command_keeps_the_key_also_in_a_snapshot(int level, bool retainsRefresh)
    {
        await PutAsync("a?ttl=10s");
        await PutAsync("other?ttl=1h");
        await TickAsync(0);
        KvExpiryRequest late = Tick(10 * Second);
        Assert.Equal("true", (await _server.PutAsync("/v1/kv-refresh/a")).Body);
        using var stream = new MemoryStream();
        _server.Store.Capture().WriteTo(stream, CancellationToken.None);
        stream.Position = 0;
        using var converted = new DowngradedState(stream, level);
        using var saved = new MemoryStream();
        await converted.CopyToAsync(saved);
        Assert.Equal((0, retainsRefresh), (converted.Warnings.Count, saved.ToArray().AsSpan().IndexOf("RefreshIndex"u8) >= 0));
        saved.Position = 0;
        _server.Store.Restore(saved);

        // The late command measured its time before the refresh, so it must not start the TTL. A downgrade has no command in flight.
        if (retainsRefresh) await _server.Commands.ProposeAsync(late);
        await PutAsync("plain");
        await TickAsync(12 * Second);
        await TickAsync(21 * Second);
        Assert.True(Has("a"));
        await TickAsync(22 * Second);
        Assert.False(Has("a"));
    }

    [Theory]
    [InlineData("missing", 404, "found no key \"missing\"")]
    [InlineData("plain", 409, "\"plain\" has no TTL")]
    [InlineData("a?cas=1", 409, "not 1")]
    [InlineData("a?cas=x", 400, "Invalid cas")]
    [InlineData("a?ttl=1h", 400, "cannot change the TTL")]
    [InlineData("", 400, "Missing key name")]
    public async Task Failed_refresh_names_its_cause_and_does_not_raise_the_level(string target, int status, string cause)
    {
        await _server.PutAsync("/v1/operator/raft/state-level?level=2");
        await PutAsync("plain");
        await PutAsync("a?ttl=10s");
        Reply reply = await _server.PutAsync($"/v1/kv-refresh/{target}");
        Assert.Equal((status, 2), (reply.Status, State.Level));
        Assert.Contains(cause, reply.Body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Refresh_fails_while_a_server_lacks_level_3()
    {
        await _server.PutAsync("/v1/operator/raft/state-level?level=2");
        await PutAsync("lease?ttl=10s");
        _server.FindLevelTags = static _ => null;
        await ExpectRejectedAsync("/v1/kv-refresh/lease", "", "TTL refreshes need newer servers");
    }

    [Fact]
    public async Task Renewal_is_not_skipped_as_unchanged()
    {
        await PutAsync("a?ttl=10s");
        DirEntry stored = State.KvGet("a"u8, null)!.Value.ToEntry();
        var command = new ArrayBufferWriter<byte>();
        CommandCodec.Encode(new KvsRequest { Op = KvsOp.Set, DirEnt = stored }, command);
        Assert.False(UnchangedCommands.TryGetResult(State, command.WrittenSpan, out _));
    }

    [Fact]
    public async Task Deadline_outlives_a_session_but_not_a_delete_or_a_failed_transaction()
    {
        string session = await _server.CreateSessionAsync();
        await PutAsync($"locked?ttl=10s&acquire={session}");
        await PutAsync("tree/a?ttl=10s");
        await TickAsync(0);
        await TickAsync(9 * Second);
        await _server.PutAsync($"/v1/session/destroy/{session}");
        await _server.DeleteAsync("/v1/kv/tree?recurse");
        await PutAsync("tree/a");
        const string Failing = """[{"KV":{"Verb":"set","Key":"tree/a","TTL":"1s"}},{"KV":{"Verb":"get","Key":"none"}}]""";
        Assert.Equal(409, (await _server.PutAsync("/v1/txn", Failing)).Status);
        await TickAsync(10 * Second);
        Assert.Equal((false, true, 0), (Has("locked"), Has("tree/a"), State.KvTtlCount));
    }

    [Fact]
    public async Task Restore_resumes_the_remaining_time_and_ignores_commands_of_the_replaced_state()
    {
        await PutAsync("a?ttl=10s");
        await TickAsync(0);
        await TickAsync(4 * Second);
        await PutAsync("unstarted?ttl=1s");
        byte[] snapshot = await _server.Http.Client.GetByteArrayAsync(new Uri("/v1/snapshot", UriKind.Relative));
        await TickAsync(9 * Second);
        KvExpiryRequest late = Tick(11 * Second);
        Assert.Equal(200, (await _server.PutAsync("/v1/snapshot", snapshot)).Status);
        await _server.Commands.ProposeAsync(late);
        Assert.Equal((2, 4 * Second), (State.KvTtlCount, State.KvTtlClock));
        await TickAsync(10 * Second);
        Assert.Equal((false, true), (Has("a"), Has("unstarted")));
    }

    [Fact]
    public async Task Snapshot_for_a_lower_level_drops_TTLs_with_a_warning()
    {
        await PutAsync("a?ttl=10s");
        await TickAsync(0);
        using var stream = new MemoryStream();
        _server.Store.Capture().WriteTo(stream, CancellationToken.None);
        stream.Position = 0;
        Assert.Equal(2, SnapshotLevel.Measure(stream).Required.Level);
        stream.Position = 0;
        using var lowered = new DowngradedState(stream, level: 1);
        _server.Store.Restore(lowered);
        Assert.Contains("keys: dropped unsupported fields: ExpiresAt, TTL", lowered.Warnings);
        Assert.Equal((true, 0, 0L), (Has("a"), State.KvTtlCount, State.KvTtlClock));
    }

    [Fact]
    public async Task New_leader_resumes_the_TTL_whatever_its_wall_clock_shows()
    {
        await PutAsync("a?ttl=1h");
        await _expirer.StartAsync(default);
        await Until.True(() => State.KvNextDeadline(null) > 0);
        _clock.Advance(TimeSpan.FromMinutes(59));
        await Until.True(() => State.KvTtlClock == 59 * 60 * Second);
        await _expirer.StopAsync();

        _time.StepWallClock(TimeSpan.FromDays(1));
        _clock.Advance(TimeSpan.FromHours(1));
        await PutAsync("marker?ttl=1s");
        await _expirer.StartAsync(default);
        await Until.True(() => State.KvNextDeadline(null) > 0);
        _clock.Advance(TimeSpan.FromSeconds(59));
        await Until.True(() => !Has("marker"));
        Assert.True(Has("a"));
        _clock.Advance(TimeSpan.FromSeconds(1));
        await Until.True(() => !Has("a"));
    }

    [Fact]
    public async Task Key_expires_although_each_leader_lasts_one_second()
    {
        await PutAsync("a?ttl=4s");
        for (int seconds = 1; seconds <= 4; seconds++)
        {
            Assert.True(Has("a"));
            await LeadAsync(TimeSpan.FromSeconds(1));
        }

        Assert.False(Has("a"));
    }

    [Fact]
    public async Task Grace_period_spares_a_key_for_a_limited_time_across_leaders()
    {
        _expirer = new KeyExpirer(_server, _server.Commands, NullLogger.Instance, static _ => new TaskCompletionSource().Task);
        await PutAsync("live?ttl=1s");
        await PutAsync("dead?ttl=1s");
        await LeadAsync(ExpiryGrace.Duration / 2);
        Assert.Equal((true, true), (Has("live"), Has("dead")));

        await PutAsync("live?ttl=1h");
        await LeadAsync((ExpiryGrace.Duration / 2) + TimeSpan.FromSeconds(1));
        Assert.Equal((true, false), (Has("live"), Has("dead")));
    }

    [Theory]
    [InlineData(false, 0)]
    [InlineData(true, 0)]
    [InlineData(true, 1)]
    public async Task Only_a_server_that_hangs_causes_a_grace_period(bool hangs, int brokenConnections)
    {
        var clock = new FakeTimeProvider();
        await using TestServer server = await TestServer.StartAsync(time: clock);
        Assert.True(ServerTags.TryRead(TestMembers.ServerMember("other"), out ServerTags other));
        Task grace = new ExpiryGrace(server, () => [other], ProbeAsync).WaitAsync(default);
        long start = clock.GetTimestamp();
        await Until.True(() =>
        {
            if (!grace.IsCompleted) clock.Advance(TimeSpan.FromSeconds(1));
            return grace.IsCompleted;
        });
        Assert.Equal(hangs, clock.GetElapsedTime(start) >= ExpiryGrace.Duration);

        async ValueTask<RpcResult<RaftStats>> ProbeAsync(ServerTags _, CancellationToken cancellation)
        {
            if (brokenConnections-- > 0) return RpcResult<RaftStats>.Fail("EOF");
            if (hangs) await Task.Delay(Timeout.Infinite, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return RpcResult<RaftStats>.Fail("no reply");
        }
    }

    [Fact]
    public async Task Write_results_are_released_with_the_state()
    {
        await _server.PutAsync("/v1/operator/raft/state-level?level=2");
        await new ResultClockStarter(_server.Commands.Envelopes).StartAsync(default);
        _clock.Advance(TimeSpan.FromSeconds(3));
        await PutAsync("a");

        _server.Store.Release();

        Assert.Equal(0, _server.Store.WriteResults.Clock);
    }

    [Fact]
    public async Task Write_results_age_from_the_start_of_a_leadership()
    {
        await _server.PutAsync("/v1/operator/raft/state-level?level=2");
        await new ResultClockStarter(_server.Commands.Envelopes).StartAsync(default);
        _clock.Advance(TimeSpan.FromSeconds(3));
        await PutAsync("a");
        Assert.Equal(3000, _server.Store.WriteResults.Clock);
    }

    [Fact]
    public async Task Many_keys_expire_and_are_reaped_in_bounded_commands()
    {
        const int Batches = 5;
        TxnOp[] ops =
        [
            .. Enumerable.Range(0, Batches * KeyExpirer.BatchSize).Select(static n =>
                new TxnOp { Kv = new(KvsOp.Set, new DirEntry { Key = BitConverter.GetBytes(n) }.With(new KvExpiry(Second))) }),
        ];
        await _server.Commands.ProposeAsync(new TxnRequest { Ops = ops });
        await _expirer.StartAsync(default);
        await Until.True(() => State.KvNextDeadline(null) > 0);
        _clock.Advance(TimeSpan.FromSeconds(1));
        await Until.True(() => State.KvTtlCount == 0);
        Assert.Equal(Batches, State.TombstoneIndexes(ulong.MaxValue).Distinct().Count());

        var reaper = new TombstoneReaper(_server.Store, _server.Commands, _time, NullLogger.Instance);
        reaper.Start(State.KvTableIndex);
        _clock.Advance(TimeSpan.FromMinutes(15));
        int proposals = _server.Raft.Proposals;
        await reaper.RunAsync();
        Assert.Equal(proposals + 3, _server.Raft.Proposals);
        Assert.Empty(State.TombstoneIndexes(ulong.MaxValue));
    }

    /// <summary>Runs the expirer as one leader, and waits until the TTL clock has been advanced by the given time.</summary>
    private async Task LeadAsync(TimeSpan duration)
    {
        long end = State.KvTtlClock + GoDuration.ToNanoseconds(duration);
        int timers = _timers.Created;
        await _expirer.StartAsync(default);
        await Until.True(() => _timers.Created > timers, "the expirer's first round");
        _clock.Advance(duration);
        await Until.True(() => State.KvTtlClock == end || State.KvTtlCount == 0, "a checkpoint");
        await _expirer.StopAsync();
    }

    private bool Has(string key) => State.KvGet(Encoding.UTF8.GetBytes(key), null) is not null;

    private async Task PutAsync(string target) => Assert.Equal("true", (await _server.PutAsync($"/v1/kv/{target}", "1")).Body);

    private async Task ExpectRejectedAsync(string target, string body, string cause)
    {
        Reply reply = await _server.PutAsync(target, body);
        Assert.Equal(400, reply.Status);
        Assert.Contains(cause, reply.Body, StringComparison.Ordinal);
        Assert.False(Has("a"));
    }

    private KvExpiryRequest Tick(long now) => new() { From = State.KvTtlClock, Now = now, WriteIndex = State.LastIndex, Limit = 10 };

    private async Task TickAsync(long now) => Assert.Null((await _server.Commands.ProposeAsync(Tick(now))).Error);

    /// <summary>Creates real timers, and counts those that end a round of the expirer.</summary>
    private sealed class PollTimers : TimeProvider
    {
        private int _created;

        public int Created => Volatile.Read(ref _created);

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            if (dueTime == KeyExpirer.PollInterval && period == Timeout.InfiniteTimeSpan) Interlocked.Increment(ref _created);
            return base.CreateTimer(callback, state, dueTime, period);
        }
    }
}
