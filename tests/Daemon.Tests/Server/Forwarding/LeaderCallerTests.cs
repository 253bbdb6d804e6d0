using System.Net;
using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Server.Forwarding;

/// <summary>Tests when an RPC that was forwarded to the leader is retried, and when it fails.</summary>
public sealed class LeaderCallerTests : IAsyncLifetime
{
    private static readonly TimeSpan Hold = TimeSpan.FromSeconds(7);

    private readonly JumpingTime _time = new();
    private TestServer _server = null!;

    public async ValueTask InitializeAsync()
    {
        _server = await TestServer.StartAsync(options: new() { RpcHoldTimeout = Hold }, time: _time, name: "n2");
        _server.Raft.Role = RaftRole.Follower;
    }

    public async ValueTask DisposeAsync() => await _server.DisposeAsync();

    [Theory]
    [InlineData("No cluster leader", true, true)]
    [InlineData("rpc error making call: No cluster leader", true, true)]
    [InlineData("raft apply failed: please resubmit call for rechunking", true, true)]
    [InlineData("stream closed", true, false)]
    [InlineData("rpc error making call: EOF", true, false)]
    [InlineData("session shutdown", true, false)]
    [InlineData("node is not the leader", true, true)]
    [InlineData("raft apply failed: leadership transfer in progress", true, true)]
    [InlineData("raft is already shutdown", false, false)]
    [InlineData("leadership lost while committing log", false, false)]
    [InlineData("Raft leader not found in server lookup mapping", false, false)]
    [InlineData("Permission denied", false, false)]
    public async Task RPCs_are_retried_when_that_is_safe(string error, bool readAgain, bool writeAgain)
    {
        var kvs = new ScriptedKvs(call => Task.FromResult(call % 2 == 1 ? error : null));
        await using TestPort port = Leader(kvs);
        Assert.Equal(readAgain ? null : "rpc error making call: " + error, await CallAsync(write: false));
        if (!readAgain) await CallAsync(write: false);
        int calls = kvs.Calls;
        Assert.Equal(writeAgain ? null : "rpc error making call: " + error, await CallAsync(write: true));
        Assert.Equal(writeAgain ? 2 : 1, kvs.Calls - calls);
    }

    [Fact]
    public async Task Retried_RPC_returns_the_last_error_on_timeout()
    {
        var kvs = new ScriptedKvs(static _ => Task.FromResult<string?>("No cluster leader"));
        await using TestPort port = Leader(kvs);
        Assert.Equal("rpc error making call: No cluster leader", await CallAsync(write: true));
        // A backoff shorter than the timer resolution is not counted.
        Assert.InRange(kvs.Calls, _time.Pauses + 1, _time.Pauses + 5);
        Assert.True(_time.Elapsed >= Hold);
    }

    [Fact]
    public async Task In_flight_read_is_retried_on_the_next_leader_but_a_write_is_not()
    {
        var reached = new TaskCompletionSource();
        var never = new TaskCompletionSource<string?>();
        foreach (bool write in new[] { true, false })
        {
            reached = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            var dying = new ScriptedKvs(_ =>
            {
                reached.TrySetResult();
                return never.Task;
            });
            TestPort first = Leader(dying);
            Task<string?> call = CallAsync(write);
            await reached.Task.WaitAsync(Until.Deadline);
            var next = new ScriptedKvs(static _ => Task.FromResult<string?>(null));
            await using TestPort second = Leader(next);
            await first.DisposeAsync();
            string? error = await call.WaitAsync(Until.Deadline);
            if (write) Assert.True(RpcErrors.IsEofLike(error!), error);
            else Assert.Null(error);
            Assert.Equal((1, write ? 0 : 1), (dying.Calls, next.Calls));
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Unsent_RPC_is_retried(bool write)
    {
        IPEndPoint dead;
        await using (var port = TestPort.Open(_server.Local)) dead = port.Address;
        _server.Raft.KnownLeader = _server.Know("n1", dead);
        Assert.StartsWith("rpc error getting client: failed to get conn: ", await CallAsync(write), StringComparison.Ordinal);
        Assert.True(_time.Elapsed >= Hold);
        var kvs = new ScriptedKvs(static _ => Task.FromResult<string?>(null));
        TestPort? next = null;
        int pauses = _time.Pauses;
        _time.OnPause = pause => { if (pause == pauses + 3) next = Leader(kvs); };
        Assert.Null(await CallAsync(write));
        Assert.Equal((1, pauses + 3), (kvs.Calls, _time.Pauses));
        await next!.DisposeAsync();
    }

    private static byte[] Key => [1];

    /// <summary>Starts a leader and registers it with the server under test.</summary>
    private TestPort Leader(ScriptedKvs kvs)
    {
        var port = TestPort.Open(kvs.Methods);
        _server.Raft.KnownLeader = _server.Know("n1", port.Address);
        return port;
    }

    private async Task<string?> CallAsync(bool write)
    {
        RpcServices services = _server.PortServices;
        if (!write) return (await services.CallAsync(KvsMethods.Get, new KeyRequest { Key = Key })).Error;
        return (await services.CallAsync(KvsMethods.Apply, new KvsRequest { Op = KvsOp.Set, DirEnt = new DirEntry { Key = Key } })).Error;
    }
}
