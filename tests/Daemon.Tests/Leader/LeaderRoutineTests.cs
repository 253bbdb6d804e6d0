using System.Net;
using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Server;
using Consul.Fast.Daemon.Server.Leader;
using Consul.Fast.Daemon.Tests.Pools;
using Consul.Fast.Daemon.Tests.Server;
using Consul.Fast.Gossip.Membership;
using Consul.Fast.Net.Timers;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Snapshots;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Watches;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Tests.Leader;

public sealed class LeaderRoutineTests : IDisposable
{
    private readonly TimerWheel _timers = new();
    private readonly FakeTimeProvider _time = new();
    private readonly StateStore _store;
    private readonly FakeConsensus _raft;
    private readonly CommandProposer _commands;

    public LeaderRoutineTests()
    {
        _store = new StateStore(new WatchHub(_timers), TimeProvider.System);
        _raft = new FakeConsensus(_store, new MemorySnapshotStore(TimeProvider.System));
        _commands = new CommandProposer(_raft);
    }

    public void Dispose() => _timers.Dispose();

    [Fact]
    public async Task Alive_server_is_registered_once_with_its_service_and_check()
    {
        MemberReconciler reconciler = Reconciler(Server("n1", MemberStatus.Alive));
        await reconciler.ReconcileAsync();
        Assert.Equal("10.0.0.1", _store.Current.FindNode("n1")!.Address);
        Assert.Equal(CheckStatus.Passing, _store.Current.NodeCheck("n1", "serfHealth")!.Status);
        Assert.Equal(8300, _store.Current.NodeService("n1", "consul")!.Port);
        int proposals = _raft.Proposals;
        await reconciler.ReconcileAsync();
        Assert.Equal(proposals, _raft.Proposals);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Failed_server_that_still_responds_causes_a_state_exchange_to_find_its_leave_intent(bool responds)
    {
        await Reconciler(Server("n1", MemberStatus.Alive), Server("n2", MemberStatus.Alive)).ReconcileAsync();
        Member failed = Server("n2", MemberStatus.Failed);
        var pool = new Pool([Server("n1", MemberStatus.Alive), failed]) { Responds = responds };
        await new MemberReconciler(pool, _store, _commands, "dc1", NullLogger.Instance).ReconcileAsync([new ChangedMember(failed, IsReap: false)]);
        Assert.Equal(CheckStatus.Critical, _store.Current.NodeCheck("n2", "serfHealth")!.Status);
        Assert.Equal(responds, pool.WasRefreshed);
    }

    [Fact]
    public async Task Concurrent_node_registration_by_the_agent_is_preserved()
    {
        Member member = Server("n1", MemberStatus.Alive);
        var own = new RegisterRequest
        {
            Datacenter = "dc1",
            Node = "n1",
            Id = member.Tag("id"),
            Address = "10.0.0.1",
            NodeMeta = SortedMap<string>.Create([new("rack", "7")]),
        };
        _raft.Meanwhile = () => _commands.ProposeAsync(own).AsTask().GetAwaiter().GetResult();
        await Reconciler(member).ReconcileAsync();
        Assert.Equal("7", Assert.Single(_store.Current.FindNode("n1")!.Meta!).Value);
        Assert.Equal(CheckStatus.Passing, _store.Current.NodeCheck("n1", "serfHealth")!.Status);
    }

    [Fact]
    public async Task Reinstalled_host_reclaims_its_name_although_the_old_node_is_passing()
    {
        const string before = "11111111-0000-0000-0000-000000000000", after = "22222222-0000-0000-0000-000000000000";
        await Reconciler(Server("n1", MemberStatus.Alive), WithId("n2", before)).ReconcileAsync();
        var holder = new Session { Id = "33333333-0000-0000-0000-000000000000", Node = "n2", NodeChecks = ["serfHealth"] };
        await _commands.ProposeAsync(new SessionRequest { Op = SessionRequest.Create, Session = holder });
        Assert.NotNull(_store.Current.Session(holder.Id, null).Value);
        await Reconciler(Server("n1", MemberStatus.Alive), WithId("n2", after)).ReconcileAsync();
        Assert.Equal(after, _store.Current.FindNode("n2")!.Id);
        Assert.Equal(CheckStatus.Passing, _store.Current.NodeCheck("n2", "serfHealth")!.Status);
        // Sessions on the old node are invalidated, because their holders no longer exist.
        Assert.Null(_store.Current.Session(holder.Id, null).Value);
        int proposals = _raft.Proposals;
        await Reconciler(Server("n1", MemberStatus.Alive), WithId("n2", after)).ReconcileAsync();
        Assert.Equal(proposals, _raft.Proposals);

        static Member WithId(string name, string id)
        {
            Member member = Server(name, MemberStatus.Alive);
            return member with { Tags = [.. member.Tags.Select(tag => tag.Key == "id" ? new(tag.Key, id) : tag)] };
        }
    }

    [Fact]
    public async Task Failed_member_turns_critical_and_an_unknown_one_is_deregistered()
    {
        await Reconciler(Server("n1", MemberStatus.Alive), Server("n2", MemberStatus.Alive)).ReconcileAsync();
        await Reconciler(Server("n1", MemberStatus.Alive), Server("n2", MemberStatus.Failed)).ReconcileAsync();
        Assert.Equal(CheckStatus.Critical, _store.Current.NodeCheck("n2", "serfHealth")!.Status);
        await Reconciler(Server("n1", MemberStatus.Alive)).ReconcileAsync();
        Assert.Null(_store.Current.FindNode("n2"));
        Assert.NotNull(_store.Current.FindNode("n1"));
    }

    [Theory]
    [InlineData(MemberStatus.Left, false)]
    [InlineData(MemberStatus.Failed, true)]
    public async Task Left_or_reaped_member_is_deregistered_unless_it_is_the_leader(MemberStatus status, bool isReap)
    {
        MemberReconciler reconciler = Reconciler(Server("n1", MemberStatus.Alive), Server("n2", MemberStatus.Alive));
        await reconciler.ReconcileAsync();
        await reconciler.ReconcileAsync([new ChangedMember(Server("n2", MemberStatus.Leaving), IsReap: false)]);
        Assert.NotNull(_store.Current.FindNode("n2"));
        await reconciler.ReconcileAsync([new ChangedMember(Server("n2", status), isReap)]);
        await reconciler.ReconcileAsync([new ChangedMember(Server("n1", status), isReap)]);
        Assert.Null(_store.Current.FindNode("n2"));
        Assert.NotNull(_store.Current.FindNode("n1"));
    }

    [Fact]
    public async Task Failure_of_a_member_that_is_not_in_the_catalog_is_ignored()
    {
        await Reconciler(Server("n1", MemberStatus.Alive), Server("n2", MemberStatus.Failed)).ReconcileAsync();
        Assert.Null(_store.Current.FindNode("n2"));
    }

    [Fact]
    public async Task Member_without_the_tags_of_a_server_is_left_alone()
    {
        Member odd = Server("odd", MemberStatus.Alive) with { Tags = [new("dc", "dc1"), new("role", "consul"), new("port", "8300")] };
        await Reconciler(Server("n1", MemberStatus.Alive), odd).ReconcileAsync();
        Assert.Null(_store.Current.FindNode("odd"));
    }

    [Fact]
    public async Task Loop_reconciles_a_member_when_it_changes()
    {
        await using LeaderLoop loop = Loop();
        int elected = 0;
        loop.Elected += () => elected++;
        loop.Start();
        await Until.True(() => loop.ConsistentReadReady && _store.Current.FindNode("n1") is not null);
        loop.OnMemberChanged(Server("n2", MemberStatus.Alive), isReap: false);
        await Until.True(() => _store.Current.FindNode("n2") is not null);
        loop.OnMemberChanged(Server("n2", MemberStatus.Failed), isReap: true);
        await Until.True(() => _store.Current.FindNode("n2") is null);
        Assert.Equal(1, elected);
    }

    [Fact]
    public async Task Server_that_has_become_a_client_loses_its_service_but_a_client_keeps_one_that_it_registered()
    {
        Member leader = Server("n1", MemberStatus.Alive), client = TestMembers.ClientMember("n2", ("id", ""));
        await Reconciler(leader, Server("n2", MemberStatus.Alive)).ReconcileAsync();
        await Reconciler(leader, client).ReconcileAsync();
        Assert.Equal("n1", Assert.Single(_store.Current.ServiceNodes("consul", null).Value).Node.Name);

        var own = new NodeService { Id = "consul", Service = "consul", Port = 8500 };
        await _commands.ProposeAsync(new RegisterRequest { Node = "n2", Address = client.Address.ToString(), Service = own });
        await Reconciler(leader, client).ReconcileAsync();
        Assert.Equal(8500, _store.Current.NodeService("n2", "consul")?.Port);
    }

    [Fact]
    public async Task Loop_reconciles_every_change_of_a_burst()
    {
        await using LeaderLoop loop = Loop();
        loop.Start();
        await Until.True(() => loop.ConsistentReadReady && _store.Current.FindNode("n1") is not null);
        Member[] clients = [.. Enumerable.Range(0, 5000).Select(static i => TestMembers.ClientMember($"c{i}", ("id", "")))];

        foreach (Member client in clients) loop.OnMemberChanged(client, isReap: false);
        await Until.True(() => _store.Current.CountChecks().Passing == clients.Length + 1);
        foreach (Member client in clients) loop.OnMemberChanged(client with { Status = MemberStatus.Failed }, isReap: false);
        await Until.True(() => _store.Current.CountChecks().Critical == clients.Length);
    }

    [Fact]
    public async Task Node_updates_overlap_unless_they_share_a_name_or_an_ID()
    {
        var updates = new NodeUpdates(CancellationToken.None);
        var commits = new List<TaskCompletionSource>();
        await updates.StartAsync("old", "id-1", Propose);
        await updates.StartAsync("a", "", Propose);
        await updates.StartAsync("b", "", Propose);

        foreach ((string name, string id) in new[] { ("renamed", "ID-1"), ("RENAMED", "id-2") })
        {
            int before = commits.Count;
            Task started = updates.StartAsync(name, id, Propose).AsTask();
            Assert.Equal(before, commits.Count);
            foreach (TaskCompletionSource commit in commits.ToArray()) commit.TrySetResult();
            await started.WaitAsync(Until.Deadline);
            Assert.Equal(before + 1, commits.Count);
        }

        ValueTask Propose()
        {
            commits.Add(new TaskCompletionSource());
            return new ValueTask(commits[^1].Task);
        }
    }

    [Fact]
    public async Task Members_of_other_datacenters_and_external_nodes_are_left_alone()
    {
        await _commands.ProposeAsync(new RegisterRequest { Node = "external", Address = "10.9.9.9" });
        Member foreign = Server("far", MemberStatus.Alive) with { Tags = [new("dc", "dc2"), new("role", "consul")] };
        await Reconciler(Server("n1", MemberStatus.Alive), foreign).ReconcileAsync();
        Assert.Null(_store.Current.FindNode("far"));
        Assert.NotNull(_store.Current.FindNode("external"));
    }

    [Fact]
    public async Task Session_that_is_not_renewed_is_destroyed_after_twice_its_ttl()
    {
        using var timers = new TimerWheel(_time);
        var sessions = new SessionTimers(_store, _commands, timers, NullLogger.Instance);
        Session renewed = await CreateSessionAsync("00000000-0000-0000-0000-000000000001", "60ms");
        Session retained = await CreateSessionAsync("00000000-0000-0000-0000-000000000002", "1h");
        Session forever = await CreateSessionAsync("00000000-0000-0000-0000-000000000003", "");
        sessions.Start();
        Assert.Equal(2, sessions.Count);
        _time.Advance(TimeSpan.FromMilliseconds(2 * 60) + TimerWheel.Resolution);
        await Until.True(() => _store.Current.Session(renewed.Id, null).Value is null);
        await Until.True(() => sessions.Count == 1);
        Assert.NotNull(_store.Current.Session(retained.Id, null).Value);
        Assert.NotNull(_store.Current.Session(forever.Id, null).Value);
        sessions.Stop();
        Assert.Equal(0, sessions.Count);
        Assert.Equal(0, timers.Scheduled);
    }

    [Fact]
    public async Task Tombstones_are_reaped_fifteen_minutes_after_their_deletion()
    {
        var skewed = new SkewedTime(_time);
        var reaper = new TombstoneReaper(_store, _commands, skewed, NullLogger.Instance);
        reaper.Start(0);
        await SetAndDeleteAsync("a");
        await reaper.RunAsync();
        skewed.StepWallClock(TimeSpan.FromHours(-1));
        _time.Advance(TimeSpan.FromMinutes(14));
        await reaper.RunAsync();
        ulong marked = _store.Current.KvList("a"u8, null).Index;
        int proposals = _raft.Proposals;
        _time.Advance(TimeSpan.FromMinutes(1));
        await reaper.RunAsync();
        Assert.Equal(proposals + 1, _raft.Proposals);
        Assert.Equal(marked, _store.Current.KvTableIndex);
    }

    [Fact]
    public async Task Loop_establishes_and_revokes_leadership()
    {
        await using LeaderLoop loop = Loop();
        loop.Start();
        await Until.True(() => loop.ConsistentReadReady && _store.Current.FindNode("n1") is not null);
        Assert.Null(await loop.ReestablishAsync(default).AsTask().WaitAsync(Until.Deadline));
        Assert.True(loop.ConsistentReadReady);
        _raft.Role = RaftRole.Follower;
        await Until.True(() => !loop.ConsistentReadReady);
        Assert.Equal(RaftErrors.NotLeader, await loop.ReestablishAsync(default).AsTask().WaitAsync(Until.Deadline));
        _raft.Role = RaftRole.Leader;
        await Until.True(() => loop.ConsistentReadReady);
    }

    private LeaderLoop Loop() => new(
        _raft,
        new SessionTimers(_store, _commands, _timers, NullLogger.Instance),
        new TombstoneReaper(_store, _commands, TimeProvider.System, NullLogger.Instance),
        Reconciler(Server("n1", MemberStatus.Alive)),
        TimeProvider.System,
        NullLogger.Instance);

    private static Member Server(string name, MemberStatus status) => new(
        name,
        IPAddress.Parse("10.0.0.1"),
        8301,
        [
            new("build", "1.10.12:"), new("dc", "dc1"), new("id", ""), new("port", "8300"), new("raft_vsn", "3"), new("role", "consul"),
            new("vsn", "2"),
        ],
        status);

    private MemberReconciler Reconciler(params Member[] members) => new(new Pool(members), _store, _commands, "dc1", NullLogger.Instance);

    private async Task<Session> CreateSessionAsync(string id, string ttl)
    {
        await _commands.ProposeAsync(new RegisterRequest { Node = "n1", Address = "10.0.0.1" });
        var session = new Session { Id = id, Node = "n1", Behavior = "release", Ttl = ttl };
        ProposalResult result = await _commands.ProposeAsync(new SessionRequest { Op = SessionRequest.Create, Session = session });
        Assert.Equal(id, result.Value);
        return session;
    }

    private async Task SetAndDeleteAsync(string key)
    {
        byte[] bytes = System.Text.Encoding.UTF8.GetBytes(key);
        await _commands.ProposeAsync(new KvsRequest { Op = KvsOp.Set, DirEnt = new DirEntry { Key = bytes, Value = [1] } });
        await _commands.ProposeAsync(new KvsRequest { Op = KvsOp.Delete, DirEnt = new DirEntry { Key = bytes } });
    }

    private sealed class Pool(IReadOnlyList<Member> members) : IMembership
    {
        public Member Local => members[0];

        public MemberList Members => [.. members];

        public bool Responds { get; init; }

        public bool WasRefreshed { get; private set; }

        public Task<bool> PingAsync(Member member) => Task.FromResult(Responds);

        public Task RefreshAsync() => Task.FromResult(WasRefreshed = true);
    }
}
