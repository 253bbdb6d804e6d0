using System.Collections.Concurrent;
using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Pools;
using Consul.Fast.Daemon.Server;
using Consul.Fast.Daemon.Server.Leader;
using Consul.Fast.Daemon.Tests.Pools;
using Consul.Fast.Gossip.Membership;
using Consul.Fast.Gossip.Node;
using Consul.Fast.Net.Timers;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Watches;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Tests.Leader;

/// <summary>Tests gaining and losing leadership at every stage of the leader loop.</summary>
public sealed class LeaderLoopTests : IAsyncDisposable
{
    private static readonly TimeSpan s_step = TimeSpan.FromSeconds(1);

    private readonly TimerWheel _timers = new();
    private readonly FakeTimeProvider _time = new();
    private readonly SkewedTime _skewed;
    private readonly StubConsensus _raft = new();
    private readonly FakePool _pool = new() { Members = [TestMembers.ServerMember("n1"), TestMembers.ServerMember("n2")] };
    private readonly RecordingMembership _membership = new();
    private readonly FakeRoutine _first = new();
    private readonly FakeRoutine _second = new();
    private readonly ServerLookup _servers = new("dc1");
    private readonly StateStore _store;
    private readonly LeaderLoop _loop;

    public LeaderLoopTests()
    {
        _store = new StateStore(new WatchHub(_timers), TimeProvider.System);
        _skewed = new SkewedTime(_time);
        var commands = new CommandProposer(_raft);
        _loop = new LeaderLoop(
            _raft,
            new SessionTimers(_store, commands, _timers, NullLogger.Instance),
            new TombstoneReaper(_store, commands, TimeProvider.System, NullLogger.Instance),
            new MemberReconciler(_pool, _store, commands, "dc1", NullLogger.Instance, raft: _membership, servers: _servers),
            _skewed,
            NullLogger.Instance,
            routines: [_first, _second]);
        _loop.Start();
    }

    public async ValueTask DisposeAsync()
    {
        await _loop.DisposeAsync();
        _timers.Dispose();
    }

    [Fact]
    public async Task Routines_start_after_the_barrier_and_stop_in_reverse_on_leadership_loss()
    {
        var barrier = new TaskCompletionSource();
        _raft.Barrier = barrier.Task;
        _raft.Lead(true);
        await Until.True(() => _raft.Barriers == 1);
        Assert.False(_first.Runs);
        barrier.SetResult();
        await Until.True(() => _loop.ConsistentReadReady);
        Assert.True(_first.Runs && _second.Runs);
        _raft.Lead(false);
        await Until.True(() => !_first.Runs);
        Assert.False(_second.Runs);
        Assert.False(_loop.ConsistentReadReady);
        Assert.True(_first.Leadership.IsCancellationRequested);
    }

    [Fact]
    public async Task Leadership_loss_during_the_barrier_does_not_block_the_next_term()
    {
        _raft.Barrier = new TaskCompletionSource().Task;
        _raft.Lead(true);
        await Until.True(() => _raft.Barriers == 1);
        _raft.Lead(false);
        _raft.Barrier = Task.CompletedTask;
        _raft.Lead(true);
        await Until.True(() => _loop.ConsistentReadReady);
        Assert.Equal(2, _raft.Barriers);
        Assert.Equal(1, _first.Starts);
    }

    [Fact]
    public async Task Leadership_loss_while_a_routine_starts_stops_all_routines()
    {
        _second.Start = static async leadership =>
        {
            await Task.Delay(Timeout.Infinite, leadership);
            return null;
        };
        _raft.Lead(true);
        await Until.True(() => _second.Starts == 1);
        _raft.Lead(false);
        await Until.True(() => !_first.Runs && !_second.Runs);
        Assert.Equal(0, _raft.Transfers);
        Assert.False(_loop.ConsistentReadReady);
    }

    [Fact]
    public async Task Leadership_loss_during_reconciliation_skips_the_remaining_members()
    {
        _membership.OnAdd = _ =>
        {
            _raft.Lead(false);
            return null;
        };
        _raft.Lead(true);
        await Until.True(() => _membership.Calls.Count == 1 && !_first.Runs);
        Assert.Equal(["add n1"], _membership.Calls);
    }

    [Fact]
    public async Task Server_that_cannot_establish_leadership_transfers_it_after_a_delay()
    {
        _second.Start = static _ => Task.FromResult<string?>("no luck");
        long elected = _time.GetTimestamp();
        _raft.Lead(true);
        await Until.True(() => _second.Starts == 1 && !_first.Runs);
        await _time.AdvanceUntil(s_step, () => _raft.Transfers == 1 && !_raft.IsLeader);
        Assert.True(_time.GetElapsedTime(elected) >= LeaderLoop.HandOverDelay);
        Assert.False(_loop.ConsistentReadReady);
        Assert.Empty(_membership.Calls);
        _second.Start = static _ => Task.FromResult<string?>(null);
        _raft.Lead(true);
        await _time.AdvanceUntil(s_step, () => _loop.ConsistentReadReady);
    }

    [Fact]
    public async Task Transfer_is_tried_three_times_before_leadership_is_established_again()
    {
        _raft.TransferError = "cannot find peer";
        _first.Start = _ => Task.FromResult(_raft.Transfers == 0 ? "no luck" : null);
        _raft.Lead(true);
        await _time.AdvanceUntil(s_step, () => _loop.ConsistentReadReady);
        Assert.Equal(3, _raft.Transfers);
        Assert.Equal(2, _first.Starts);
    }

    [Fact]
    public async Task Loop_survives_an_unexpected_exception()
    {
        _first.Start = _ => _first.Starts == 1 ? throw new InvalidOperationException("oops") : Task.FromResult<string?>(null);
        _raft.Lead(true);
        await _time.AdvanceUntil(s_step, () => _loop.ConsistentReadReady);
        Assert.Equal(2, _first.Starts);
    }

    [Fact]
    public async Task Member_that_cannot_be_reconciled_does_not_revoke_leadership()
    {
        _membership.OnAdd = static _ => throw new InvalidOperationException("oops");
        _raft.Lead(true);
        await _time.AdvanceUntil(s_step, () => _membership.Calls.Count >= 3);
        Assert.True(_loop.ConsistentReadReady);
        Assert.Equal(1, _first.Starts);
    }

    [Fact]
    public async Task Servers_are_added_when_alive_and_removed_when_they_leave_but_never_the_leader()
    {
        _raft.Lead(true);
        await Until.True(() => _membership.Calls.Count == 2);
        Assert.Equal(["add n1", "add n2"], _membership.Calls);
        _loop.OnMemberChanged(TestMembers.ServerMember("n2") with { Status = MemberStatus.Left }, isReap: false);
        _loop.OnMemberChanged(TestMembers.ServerMember("n3") with { Status = MemberStatus.Failed }, isReap: true);
        _loop.OnMemberChanged(TestMembers.ServerMember("n1") with { Status = MemberStatus.Left }, isReap: false);
        _loop.OnMemberChanged(TestMembers.ClientMember("c1") with { Status = MemberStatus.Left }, isReap: false);
        _loop.OnMemberChanged(TestMembers.ServerMember("n4"), isReap: false);
        await Until.True(() => _membership.Calls.Count == 5);
        Assert.Equal(["remove n2", "remove n3", "add n4"], _membership.Calls[2..]);
    }

    [Fact]
    public async Task Renamed_server_stays_in_raft()
    {
        _servers.OnMemberEvent(new MemberEvent(MemberEventKind.Join, TestMembers.ServerMember("new", ("id", "same"))));
        _raft.Lead(true);
        await Until.True(() => _membership.Calls.Count == 2);
        _loop.OnMemberChanged(TestMembers.ServerMember("old", ("id", "same")) with { Status = MemberStatus.Failed }, isReap: true);
        _loop.OnMemberChanged(TestMembers.ServerMember("n2"), isReap: false);
        await Until.True(() => _membership.Calls.Count == 3);
        Assert.Equal("add n2", _membership.Calls[2]);
    }

    [Fact]
    public async Task All_members_are_reconciled_every_minute()
    {
        _raft.Lead(true);
        await _time.AdvanceUntil(s_step, () => _membership.Calls.Count >= 4);
        Assert.True(_raft.Barriers >= 2);
        Assert.Equal(1, _first.Starts);
    }

    [Fact]
    public async Task Setting_the_clock_back_does_not_stop_reconciliation()
    {
        _raft.Lead(true);
        await Until.True(() => _membership.Calls.Count >= 2);
        // Further back than the test can advance the clock before its deadline.
        _skewed.StepWallClock(TimeSpan.FromDays(-30));
        await _time.AdvanceUntil(s_step, () => _membership.Calls.Count >= 6);
    }

    [Fact]
    public async Task Reasserting_leadership_fails_when_it_is_lost_concurrently()
    {
        _raft.Lead(true);
        await Until.True(() => _loop.ConsistentReadReady);
        _raft.Barrier = new TaskCompletionSource().Task;
        Task<string?> retaking = _loop.ReestablishAsync(CancellationToken.None).AsTask();
        await Until.True(() => !_loop.ConsistentReadReady);
        _raft.Lead(false);
        Assert.Equal(RaftErrors.NotLeader, await retaking.WaitAsync(Until.Deadline));
        Assert.Equal(RaftErrors.NotLeader, await _loop.ReestablishAsync(CancellationToken.None).AsTask().WaitAsync(Until.Deadline));
    }

    [Fact]
    public async Task Restore_that_fails_a_starting_routine_causes_no_transfer()
    {
        _second.Start = _ => Task.FromResult(_second.Starts == 1 ? $"failed to write: {RaftErrors.SnapshotRestored}" : null);
        _raft.Lead(true);
        await Until.True(() => _second.Starts == 1);
        Assert.Null(await _loop.ReestablishAsync(CancellationToken.None).AsTask().WaitAsync(Until.Deadline));
        Assert.True(_loop.ConsistentReadReady);
    }

    private sealed class FakeRoutine : ILeaderRoutine
    {
        private int _starts;

        public int Starts => Volatile.Read(ref _starts);

        public volatile bool Runs;

        public Func<CancellationToken, Task<string?>> Start { get; set; } = static _ => Task.FromResult<string?>(null);

        public CancellationToken Leadership { get; private set; }

        public async ValueTask<string?> StartAsync(CancellationToken leadership)
        {
            Leadership = leadership;
            Runs = true;
            Interlocked.Increment(ref _starts);
            return await Start(leadership);
        }

        public ValueTask StopAsync()
        {
            Runs = false;
            return default;
        }
    }

    private sealed class RecordingMembership : IServerMembership
    {
        private readonly ConcurrentQueue<string> _calls = new();

        public List<string> Calls => [.. _calls];

        public bool IsPoolSplit => false;

        public Func<string, string?> OnAdd { get; set; } = static _ => null;

        public ValueTask<string?> AddAsync(Member member, ServerTags server)
        {
            _calls.Enqueue($"add {member.Name}");
            return new(OnAdd(member.Name));
        }

        public ValueTask<string?> RemoveAsync(string name, ServerTags server)
        {
            _calls.Enqueue($"remove {name}");
            return default;
        }
    }
}
