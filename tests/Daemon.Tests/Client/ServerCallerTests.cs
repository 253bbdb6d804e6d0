using Consul.Fast.Daemon.Client;
using Consul.Fast.Daemon.Pools;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Tests.Pools;
using Consul.Fast.Daemon.Tests.Server.Forwarding;
using Consul.Fast.Gossip.Membership;
using Consul.Fast.Gossip.Node;
using Consul.Fast.Net.Metrics;
using Consul.Fast.Net.Timers;
using Consul.Fast.Net.Transport;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Tests.Client;

/// <summary>Tests which server receives an RPC and when the RPC is retried.</summary>
public sealed class ServerCallerTests : IAsyncDisposable
{
    private static readonly TimeSpan Hold = TimeSpan.FromMilliseconds(800);

    private readonly TimerWheel _timers = new();

    /// <summary>Never fires, so that no read is hedged.</summary>
    private readonly TimerWheel _hedgeTimers = new(new FakeTimeProvider());
    private readonly ServerList _servers = new("c1", TimeProvider.System);
    private readonly RpcPool _pool;

    public ServerCallerTests() => _pool = new RpcPool(
        new RpcDialer(new TcpDialer()), new RpcPoolSettings { Datacenter = "dc1" }, _timers, NullLogger.Instance);

    public async ValueTask DisposeAsync()
    {
        await _pool.DisposeAsync();
        _timers.Dispose();
        _hedgeTimers.Dispose();
    }

    [Fact]
    public async Task Rpc_fails_without_known_servers() => Assert.Equal("No known Consul servers", (await Read()).Error);

    [Fact]
    public async Task Rpcs_over_the_rate_limit_are_rejected_immediately()
    {
        await using var server = new ScriptedServer("a", static _ => "x");
        _servers.Add(server.Address);
        ServerCaller caller = Caller(new RateLimiter(0.001, 2));
        Assert.Null((await Read(caller)).Error);
        Assert.Null((await Read(caller)).Error);
        Assert.Equal("RPC rate limit exceeded", (await Read(caller)).Error);
        Assert.Equal(2, server.Calls);
    }

    [Fact]
    public async Task Overload_rejection_is_not_retried_and_keeps_the_server_preferred()
    {
        await using var first = new ScriptedServer("a", static _ => RpcResult<string>.Fail(RpcErrors.ClientOverload));
        await using var second = new ScriptedServer("b", static _ => "x");
        _servers.Add(first.Address);
        _servers.Add(second.Address);
        Assert.Equal(RpcErrors.MakingCallPrefix + RpcErrors.ClientOverload, (await Read()).Error);
        Assert.Equal((1, 0), (first.Calls, second.Calls));
        Assert.Equal(first.Address, _servers.Head);
    }

    [Fact]
    public async Task Event_is_not_fired_again_after_a_broken_stream()
    {
        await using var server = new ScriptedServer("a", static _ => RpcResult<string>.Fail("rpc error making call: EOF"));
        _servers.Add(server.Address);
        ServerCaller caller = Caller(new RateLimiter(1000, 1000));
        Assert.EndsWith("EOF", (await caller.CallAsync(InternalMethods.EventFire, new EventFireRequest { Name = "deploy" })).Error);
        Assert.Equal(1, server.Calls);
    }

    [Fact]
    public async Task Denial_keeps_the_server_preferred()
    {
        await using var first = new ScriptedServer("a", static _ => RpcResult<string>.Fail("Permission denied"));
        _servers.Add(first.Address);
        _servers.Add(CreateUnreachable("b"));
        Assert.Equal(("rpc error making call: Permission denied", first.Address), ((await Read()).Error, _servers.Head));
    }

    [Fact]
    public async Task Failed_rpc_moves_its_server_to_the_end_of_the_list()
    {
        await using var first = new ScriptedServer("a", static _ => RpcResult<string>.Fail("No path to datacenter"));
        await using var second = new ScriptedServer("b", static _ => "leader");
        _servers.Add(first.Address);
        _servers.Add(second.Address);
        Assert.Equal("rpc error making call: No path to datacenter", (await Read()).Error);
        Assert.Equal("leader", (await Read()).Value);
        Assert.Equal("leader", (await Read()).Value);
        Assert.Equal((1, 2), (first.Calls, second.Calls));
    }

    [Fact]
    public async Task Rpc_is_retried_while_there_is_no_leader()
    {
        await using var server = new ScriptedServer("a", static call => call < 3 ? RpcResult<string>.Fail("No cluster leader") : "x");
        _servers.Add(server.Address);
        Assert.Null((await Write()).Error);
        Assert.Equal(3, server.Calls);
    }

    [Fact]
    public async Task Rpc_fails_over_when_a_server_is_leaving_or_has_no_leader()
    {
        await using var leaving = new ScriptedServer("a", static _ => RpcResult<string>.Fail("No cluster leader"));
        await using var lost = new ScriptedServer("b", static _ => RpcResult<string>.Fail("rpc error making call: No cluster leader"));
        await using var well = new ScriptedServer("c", static _ => "x");
        foreach (ScriptedServer server in new[] { leaving, lost, well }) _servers.Add(server.Address);
        Assert.Null((await Write()).Error);
        Assert.Equal("x", (await Read()).Value);
        Assert.Equal((1, 1, 2), (leaving.Calls, lost.Calls, well.Calls));
    }

    [Fact]
    public async Task Rpc_that_cannot_connect_is_retried_on_the_next_server_immediately()
    {
        _servers.Add(CreateUnreachable("a"));
        _servers.Add(CreateUnreachable("b"));
        await using var well = new ScriptedServer("c", static _ => "x");
        _servers.Add(well.Address);
        var time = new JumpingTime();
        Assert.True((await Write(Caller(time: time))).Value);
        Assert.Equal(("c", 1, 0), (_servers.Head!.Node, well.Calls, time.Pauses));
    }

    [Fact]
    public async Task Rpc_that_cannot_connect_waits_until_a_server_appears()
    {
        _servers.Add(CreateUnreachable("a"));
        RpcResult<bool> rejected = await Write();
        Assert.StartsWith("rpc error getting client: failed to get conn: dial tcp ", rejected.Error, StringComparison.Ordinal);
        ValueTask<RpcResult<bool>> write = Write(Caller(hold: Until.Deadline, time: TimeProvider.System));
        await using var late = new ScriptedServer("a", static _ => "x");
        _servers.Add(late.Address);
        Assert.True((await write).Value);
        Assert.Equal(1, late.Calls);
    }

    [Fact]
    public async Task Urgent_read_fails_without_backoff_when_no_server_accepts_a_connection()
    {
        _servers.Add(CreateUnreachable("a"));
        _servers.Add(CreateUnreachable("b"));
        var time = new JumpingTime();
        RpcResult<string> result = await Caller(time: time).CallAsync(StatusMethods.Leader, new DcSpecificRequest { IsUrgent = true });
        Assert.StartsWith("rpc error getting client: ", result.Error, StringComparison.Ordinal);
        Assert.Equal(0, time.Pauses);
    }

    [Theory]
    [InlineData("rpc error making call: EOF")]
    [InlineData("No cluster leader")]
    [InlineData("rpc error getting client: failed to get conn: connection refused")]
    public async Task Blocking_query_is_retried_when_it_loses_the_leader_after_the_hold_timeout(string error)
    {
        var time = new FakeTimeProvider();
        await using var server = new ScriptedServer("a", call =>
        {
            if (call > 1) return "x";
            time.Advance(TimeSpan.FromMinutes(1));
            return RpcResult<string>.Fail(error);
        });
        _servers.Add(server.Address);
        ServerCaller caller = Caller(hold: TimeSpan.FromSeconds(50), time: time);
        Task<RpcResult<string>> read = caller.CallAsync(StatusMethods.Leader, new DcSpecificRequest { MinQueryIndex = 5 }).AsTask();
        await time.AdvanceUntil(TimeSpan.FromMilliseconds(20), () => read.IsCompleted);
        Assert.Equal("x", (await read).Value);
    }

    [Fact]
    public async Task Read_with_an_affinity_goes_to_that_server_and_records_a_failover()
    {
        await using var first = new ScriptedServer("a", static _ => "a");
        await using var second = new ScriptedServer("b", static call => call == 1 ? "b" : RpcResult<string>.Fail("No cluster leader"));
        _servers.Add(first.Address);
        _servers.Add(second.Address);
        var request = new DcSpecificRequest { Affinity = new ServerAffinity { Server = second.Address } };
        Assert.Equal("b", (await Caller().CallAsync(StatusMethods.Leader, request)).Value);
        Assert.Equal(("a", first.Address), ((await Caller().CallAsync(StatusMethods.Leader, request)).Value, request.Affinity.Server));
    }

    [Fact]
    public async Task Rpc_is_not_retried_during_shutdown()
    {
        _servers.Add(CreateUnreachable("a"));
        await _pool.DisposeAsync();
        var time = new JumpingTime();
        Assert.EndsWith("rpc error: shutdown", (await Write(Caller(time: time))).Error, StringComparison.Ordinal);
        Assert.Equal(0, time.Pauses);
    }

    /// <summary>Returns the address of a server that refuses connections.</summary>
    private static RpcServerAddress CreateUnreachable(string node) => new("dc1", node, Loopback.ClosedPort(), 2);

    [Fact]
    public async Task Hold_timeout_returns_the_last_error()
    {
        await using var server = new ScriptedServer("a", static _ => RpcResult<string>.Fail("No cluster leader"));
        _servers.Add(server.Address);
        Assert.Equal("rpc error making call: No cluster leader", (await Read()).Error);
        Assert.True(server.Calls > 1);
    }

    [Fact]
    public async Task Interrupted_read_is_retried_and_a_write_is_not()
    {
        await using var server = new ScriptedServer("a", static call => call % 2 == 1 ? RpcResult<string>.Fail("stream closed") : "x");
        _servers.Add(server.Address);
        Assert.Null((await Read()).Error);
        Assert.Equal("rpc error making call: stream closed", (await Write()).Error);
        Assert.Equal(3, server.Calls);
    }

    [Theory]
    [InlineData("rpc error making call: EOF")]
    [InlineData("raft apply failed: leadership lost while committing log")]
    public async Task Write_with_an_unknown_outcome_is_retried_once_the_servers_announce_level_2(string error)
    {
        await using var server = new ScriptedServer("a", call => call < 4 ? RpcResult<string>.Fail(error) : "x");
        _servers.Add(server.Address);
        var outdated = new OutdatedServers();
        var ids = new WriteIdSupport(outdated, "dc1", TimeProvider.System);
        ServerCaller caller = Caller(hold: TimeSpan.FromSeconds(7), ids: ids);
        Assert.NotNull((await Write(caller)).Error);

        Member current = TestMembers.ServerMember("a", (ServerTags.LevelTag, "2"), (ServerTags.ClusterLevelTag, "2"));
        ids.OnMemberEvent(new MemberEvent(MemberEventKind.Join, current));
        outdated.OnMemberEvent(new MemberEvent(MemberEventKind.Join, TestMembers.ServerMember("old")));
        Assert.NotNull((await Write(caller)).Error);

        outdated.OnMemberEvent(new MemberEvent(MemberEventKind.Leave, TestMembers.ServerMember("old")));
        Assert.Null((await Write(caller)).Error);
        Assert.Equal(4, server.Calls);
    }

    [Fact]
    public async Task Write_gets_no_id_while_the_leader_declines_them()
    {
        await using var server = new ScriptedServer("a", static call => call switch
        {
            1 => RpcResult<string>.Ok("x").With(new WriteNotices { DeclinesIds = true }),
            2 or 4 => RpcResult<string>.Fail(RpcErrors.MakingCallPrefix + RpcErrors.EndOfFile),
            _ => "x",
        });
        _servers.Add(server.Address);
        var ids = new WriteIdSupport(new OutdatedServers(), "dc1", TimeProvider.System);
        ids.OnMemberEvent(new MemberEvent(
            MemberEventKind.Join, TestMembers.ServerMember("a", (ServerTags.LevelTag, "2"), (ServerTags.ClusterLevelTag, "2"))));
        ServerCaller caller = Caller(hold: TimeSpan.FromSeconds(7), ids: ids);

        List<bool> succeeded = [];
        for (int i = 0; i < 4; i++) succeeded.Add((await Write(caller)).Error is null);

        Assert.Equal([true, false, true, true], succeeded);
        Assert.Equal(5, server.Calls);
    }

    [Fact]
    public void Write_gets_an_id_again_a_minute_after_the_leader_declined_them()
    {
        var time = new TimerCountingTime();
        var ids = new WriteIdSupport(new OutdatedServers(), "dc1", time);
        ids.OnMemberEvent(new MemberEvent(
            MemberEventKind.Join, TestMembers.ServerMember("a", (ServerTags.LevelTag, "2"), (ServerTags.ClusterLevelTag, "2"))));
        var write = new KvsRequest { Op = KvsOp.Set, DirEnt = new DirEntry { Key = [1] } };
        ids.OnWritten(write, new WriteNotices { DeclinesIds = true });

        time.Advance(TimeSpan.FromSeconds(59));
        Assert.False(ids.NeedsId(write));
        time.Advance(TimeSpan.FromSeconds(1));
        Assert.True(ids.NeedsId(write));
    }

    [Fact]
    public async Task Overload_rejection_of_a_retry_reports_the_unknown_outcome()
    {
        await using var server = new ScriptedServer(
            "a", static call => RpcResult<string>.Fail(call == 1 ? RpcErrors.MakingCallPrefix + RpcErrors.EndOfFile : RpcErrors.ClientOverload));
        _servers.Add(server.Address);
        var write = new KvsRequest { Op = KvsOp.Set, DirEnt = new DirEntry { Key = [1] }, WriteId = new WriteId { Low = 1 } };
        Assert.EndsWith(RpcErrors.EndOfFile, (await Caller().CallAsync(KvsMethods.Apply, write)).Error);
        Assert.Equal(2, server.Calls);
    }

    [Fact]
    public void Error_after_an_unknown_outcome_does_not_invite_a_repeat()
    {
        var retry = new WriteRetry(new WriteId(), TimeProvider.System);
        Assert.Equal(RpcErrors.NoLeader, retry.Fail<bool>(RpcErrors.NoLeader).Error);
        Assert.True(retry.Allows(RpcOutcome.Broken, RpcErrors.EndOfFile));
        Assert.Equal(RpcErrors.EndOfFile, retry.Fail<bool>(RpcErrors.NoLeader).Error);
        Assert.Equal(RpcErrors.PermissionDenied, retry.Fail<bool>(RpcErrors.PermissionDenied).Error);
    }

    [Fact]
    public async Task Cancelled_read_returns_immediately()
    {
        await using var server = new ScriptedServer("a", static _ => RpcResult<string>.Fail("No cluster leader"));
        _servers.Add(server.Address);
        using var cancelled = new CancellationTokenSource();
        await cancelled.CancelAsync();
        RpcResult<string> result = await Caller().CallAsync(StatusMethods.Leader, new DcSpecificRequest { Cancellation = cancelled.Token });
        Assert.Contains("context canceled", result.Error, StringComparison.Ordinal);
        Assert.Equal(0, server.Calls);
    }

    [Fact]
    public async Task Removed_server_is_not_called()
    {
        await using var server = new ScriptedServer("a", static _ => "x");
        _servers.Add(server.Address);
        _servers.Add(server.Address);
        Assert.Equal(1, _servers.Count);
        _servers.Remove("a");
        Assert.Equal("No known Consul servers", (await Read()).Error);
    }

    private ServerCaller Caller(
        RateLimiter? limiter = null, TimeSpan? hold = null, TimeProvider? time = null, WriteIdSupport? ids = null) => new(
        _pool, _servers, new RpcLimiter(limiter ?? new RateLimiter(-1, 0), NoMetrics.Instance), hold ?? Hold, _hedgeTimers,
        time ?? new JumpingTime())
        {
            WriteIds = ids,
        };

    private ValueTask<RpcResult<string>> Read(ServerCaller? caller = null) =>
        (caller ?? Caller()).CallAsync(StatusMethods.Leader, new DcSpecificRequest());

    private ValueTask<RpcResult<bool>> Write(ServerCaller? caller = null) => (caller ?? Caller()).CallAsync(
        KvsMethods.Apply, new KvsRequest { Op = KvsOp.Set, DirEnt = new DirEntry { Key = [1] } });
}
