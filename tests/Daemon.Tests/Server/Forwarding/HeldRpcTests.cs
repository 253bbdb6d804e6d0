using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Server.Forwarding;

/// <summary>Tests the RPCs that wait for a leader. With a hold timeout of an hour, only an event can end their wait.</summary>
public sealed class HeldRpcTests
{
    private static readonly TimeSpan s_shortHold = TimeSpan.FromMilliseconds(50);

    private static byte[] Key => [1];

    [Fact]
    public async Task RPC_fails_after_the_hold_timeout_with_the_reason_for_its_wait()
    {
        await using TestServer server = await StartFollowerAsync(s_shortHold);
        long start = TimeProvider.System.GetTimestamp();
        Assert.Equal("No cluster leader", await CallAsync(server, write: false));
        Assert.True(TimeProvider.System.GetElapsedTime(start) >= s_shortHold);
        Assert.Equal("No cluster leader", await CallAsync(server, write: true));

        server.Raft.KnownLeader = "127.0.0.9:8300";
        Assert.Equal("Raft leader not found in server lookup mapping", await CallAsync(server, write: true));

        server.Raft.Role = RaftRole.Leader;
        server.ConsistentReadReady = false;
        Assert.Equal("Not ready to serve consistent reads", await CallAsync(server, write: false));
    }

    [Fact]
    public async Task RPC_is_forwarded_once_Raft_and_gossip_know_the_new_leader()
    {
        var kvs = new ScriptedKvs(static _ => Task.FromResult<string?>(null));
        await using var port = TestPort.Open(kvs.Methods);
        await using TestServer server = await StartFollowerAsync();
        Task<string?> call = CallAsync(server, write: true);
        server.Raft.KnownLeader = port.Address.ToString();
        await UntilHeldAsync(server);
        server.Know("n1", port.Address);
        Assert.Null(await call);
        Assert.Equal(1, kvs.Calls);
    }

    [Fact]
    public async Task New_leader_holds_reads_and_writes_until_earlier_entries_are_applied()
    {
        await using TestServer server = await StartFollowerAsync();
        server.ConsistentReadReady = false;
        Task<string?> write = CallAsync(server, write: true), read = CallAsync(server, write: false);
        Assert.Equal(2, server.Gate.Changes.Waiting);
        server.Raft.Role = RaftRole.Leader;
        await Until.True(() => server.Gate.Changes.Waiting == 2);
        server.ConsistentReadReady = true;
        Assert.Null(await write);
        Assert.Null(await read);
    }

    [Fact]
    public async Task Leaving_server_fails_held_RPCs_and_rejects_new_ones_even_as_leader()
    {
        await using TestServer server = await StartFollowerAsync();
        Task<string?> held = CallAsync(server, write: true);
        server.IsLeaving = true;
        Assert.Equal("No cluster leader", await held);
        server.Raft.Role = RaftRole.Leader;
        Assert.Equal("No cluster leader", await CallAsync(server, write: true));
        Assert.Equal("No cluster leader", await CallAsync(server, write: false));
        Assert.Equal(1, server.Raft.Proposals);
    }

    [Fact]
    public async Task Held_RPCs_fail_on_shutdown()
    {
        await using TestServer server = await StartFollowerAsync();
        Task<string?> held = CallAsync(server, write: true);
        await server.StopHoldingAsync();
        Assert.Equal("No cluster leader", await held);
        Assert.Equal("No cluster leader", await CallAsync(server, write: true));
    }

    [Fact]
    public async Task Held_read_ends_when_the_caller_cancels()
    {
        await using TestServer server = await StartFollowerAsync();
        using var aborted = new CancellationTokenSource();
        Task<string?> held = CallAsync(server, write: false, aborted.Token);
        await aborted.CancelAsync();
        Assert.Equal("No cluster leader", await held);
    }

    [Fact]
    public async Task Server_never_forwards_to_itself()
    {
        var kvs = new ScriptedKvs(static _ => Task.FromResult<string?>(null));
        await using var port = TestPort.Open(kvs.Methods);
        await using TestServer server = await StartFollowerAsync(s_shortHold);
        server.Raft.KnownLeader = server.Know(server.NodeName, port.Address);
        Assert.Equal("No cluster leader", await CallAsync(server, write: true));
        Assert.Equal(0, kvs.Calls);
    }

    [Fact]
    public async Task Deposed_leader_forwards_the_RPC()
    {
        await using TestServer newer = await TestServer.StartAsync();
        await using var leader = TestPort.Open(newer);
        await using TestServer deposed = await StartFollowerAsync(name: "n1");
        await using var port = TestPort.Open(deposed);
        await using TestServer server = await StartFollowerAsync();
        server.Raft.KnownLeader = server.Know("n1", port.Address);
        Task<string?> call = CallAsync(server, write: true);
        await UntilHeldAsync(deposed);
        deposed.Raft.KnownLeader = deposed.Know("n3", leader.Address);
        Assert.Null(await call);
        Assert.Equal((2, 1), (newer.Raft.Proposals, deposed.Raft.Proposals));
    }

    private static async Task<TestServer> StartFollowerAsync(TimeSpan? hold = null, string name = "n2")
    {
        TestServer server = await TestServer.StartAsync(options: new() { RpcHoldTimeout = hold ?? TimeSpan.FromHours(1) }, name: name);
        server.Raft.Role = RaftRole.Follower;
        return server;
    }

    private static Task UntilHeldAsync(TestServer server) => Until.True(() => server.Gate.Changes.Waiting == 1, "the RPC to be held");

    private static async Task<string?> CallAsync(TestServer server, bool write, CancellationToken cancellation = default)
    {
        RpcServices services = server.PortServices;
        return write
            ? await GetErrorAsync(services.CallAsync(KvsMethods.Apply, new KvsRequest { Op = KvsOp.Set, DirEnt = new DirEntry { Key = Key } }))
            : await GetErrorAsync(services.CallAsync(KvsMethods.Get, new KeyRequest { Key = Key, Cancellation = cancellation }));
    }

    private static async Task<string?> GetErrorAsync<T>(ValueTask<RpcResult<T>> call) =>
        (await call.AsTask().WaitAsync(Until.Deadline)).Error;
}
