using System.Text;
using Consul.Fast.Daemon.Client;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Net.Metrics;
using Consul.Fast.Net.MsgPack;
using Consul.Fast.Net.Rpc;
using Consul.Fast.Net.Timers;
using Consul.Fast.Net.Transport;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Tests.Harness;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Interop.Tests;

/// <summary>Tests the agent's RPC client against a Go server built on Consul's transport libraries.</summary>
public sealed class GoServerTests : IAsyncDisposable
{
    private const int LargeValue = 5 * 1024 * 1024;
    private const int CallsAtOnce = 300;
    private static readonly TimeSpan s_hold = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_longWait = TimeSpan.FromMinutes(5);

    private readonly TimerWheel _timers = new();
    private readonly TcpDialer _dialer = new();
    private readonly ServerList _servers = new("c1", TimeProvider.System);
    private readonly RpcPoolSettings _settings = new() { Datacenter = "dc1" };
    private readonly RpcPool _pool;
    private readonly RpcServices _services;

    public GoServerTests()
    {
        var dialer = new RpcDialer(_dialer);
        _pool = new RpcPool(dialer, _settings, _timers, NullLogger.Instance);
        var limiter = new RpcLimiter(new RateLimiter(-1, 1, TimeProvider.System), NoMetrics.Instance);
        var caller = new ServerCaller(_pool, _servers, limiter, s_hold, _timers, TimeProvider.System);
        _services = new RpcServices(
            new RemoteMethods(caller, new(), "dc1", TimeProvider.System),
            new RemoteSnapshots(new SnapshotCaller(dialer, "dc1"), _servers, limiter));
    }

    public async ValueTask DisposeAsync()
    {
        await _pool.DisposeAsync();
        _timers.Dispose();
    }

    [PeerFact(GoPrograms.Name)]
    public async Task Status_RPCs_reuse_one_stream()
    {
        using GoServer server = await StartAsync();
        Assert.Null((await _services.CallAsync(StatusMethods.Ping, default)).Error);
        Assert.Equal("10.1.1.1:8300", (await _services.CallAsync(StatusMethods.Leader, new DcSpecificRequest())).Value);
        Assert.Equal(["10.1.1.1:8300", "10.1.1.2:8300"], (await _services.CallAsync(StatusMethods.Peers, new DcSpecificRequest())).Value);
        for (int i = 0; i < 50; i++) Assert.Null((await _services.CallAsync(StatusMethods.Ping, default)).Error);
        await server.Reached("stream opened", 1);
        Assert.Equal((1, 0), (server.Count("connection opened"), server.Count("stream closed")));
    }

    [PeerTheory(GoPrograms.Name)]
    [InlineData(0)]
    [InlineData(3)]
    [InlineData(LargeValue)]
    public async Task Key_round_trips(int length)
    {
        using GoServer server = await StartAsync();
        byte[] value = new byte[length];
        new Random(length).NextBytes(value);
        Assert.Null((await _services.CallAsync(KvsMethods.Apply, Set("a/b", value))).Error);
        RpcResult<KvRow?> read = await _services.CallAsync(KvsMethods.Get, Get("a/b"));
        Assert.Null(read.Error);
        Assert.Equal(new QueryMeta(1, 0L, KnownLeader: true), read.Meta);
        KvRow row = Assert.NotNull(read.Value);
        Assert.Equal((42UL, 1UL), (row.Flags, row.ModifyIndex));
        Assert.Equal(value, row.Value.ToArray());
        Assert.Null((await _services.CallAsync(KvsMethods.Get, Get("none"))).Value);
    }

    [PeerFact(GoPrograms.Name)]
    public async Task Concurrent_RPCs_share_a_connection_and_idle_streams_are_bounded()
    {
        using GoServer server = await StartAsync();
        Assert.Null((await _services.CallAsync(KvsMethods.Apply, Set("k", [1]))).Error);
        RpcResult<KvRow?>[] responses = await Task.WhenAll(Enumerable.Range(0, CallsAtOnce).Select(
            _ => _services.CallAsync(KvsMethods.Get, Get("k", TimeSpan.FromMilliseconds(200))).AsTask()));
        Assert.All(responses, static result => Assert.Equal((null, 1UL), (result.Error, result.Value!.Value.ModifyIndex)));
        Assert.Equal(1, server.Count("connection opened"));
        await Until.True(
            () => server.Count("stream opened") - server.Count("stream closed") <= _settings.IdleStreamsMax, "surplus streams to close");
    }

    [PeerFact(GoPrograms.Name)]
    public async Task Blocking_query_does_not_block_other_RPCs_and_can_be_cancelled()
    {
        using GoServer server = await StartAsync();
        using var cancellation = new CancellationTokenSource();
        KeyRequest request = Get("k", s_longWait);
        request.Cancellation = cancellation.Token;
        Task<RpcResult<KvRow?>> waiting = _services.CallAsync(KvsMethods.Get, request).AsTask();
        for (int i = 0; i < 200; i++) Assert.Null((await _services.CallAsync(StatusMethods.Ping, default)).Error);
        await server.Reached("stream opened", 2);
        Assert.False(waiting.IsCompleted);
        await cancellation.CancelAsync();
        Assert.Equal("rpc error making call: context canceled", (await waiting.WaitAsync(Until.Deadline)).Error);
        Assert.Null((await _services.CallAsync(StatusMethods.Ping, default)).Error);
        Assert.Equal(1, server.Count("connection opened"));
    }

    [PeerFact(GoPrograms.Name)]
    public async Task Rejected_RPC_returns_the_error_and_closes_its_stream()
    {
        using GoServer server = await StartAsync();
        Assert.Null((await _services.CallAsync(StatusMethods.Ping, default)).Error);
        Assert.Equal("rpc error making call: Must provide key", (await _services.CallAsync(KvsMethods.Apply, Set("", [1]))).Error);
        await server.Reached("stream closed", 1);
        Assert.Null((await _services.CallAsync(StatusMethods.Ping, default)).Error);
        await server.Reached("stream opened", 2);
        Assert.Equal(1, server.Count("connection opened"));
    }

    [PeerFact(GoPrograms.Name)]
    public async Task Unknown_methods_are_distinguished_from_unknown_services()
    {
        using GoServer server = await StartAsync();
        Assert.Equal("rpc error making call: rpc: can't find method KVS.List", (await _services.CallAsync(KvsMethods.List, Get("k"))).Error);
        Assert.Equal(
            "rpc error making call: rpc: can't find service Catalog.ListNodes",
            (await _services.CallAsync(CatalogMethods.ListNodes, new DcSpecificRequest())).Error);
        await server.Reached("stream closed", 2);
        Assert.Null((await _services.CallAsync(StatusMethods.Ping, default)).Error);
        Assert.Equal(1, server.Count("connection opened"));
    }

    [PeerFact(GoPrograms.Name)]
    public async Task RPCs_to_a_killed_server_fail_and_the_pool_redials()
    {
        using GoServer first = await StartAsync();
        Task<RpcResponse<RpcResult<KvRow?>>> waiting =
            _pool.CallAsync(first.Address, KvsMethods.Get.Call, Get("k", s_longWait)).AsTask();
        await first.Reached("stream opened", 1);
        await first.KillAsync();
        RpcResponse<RpcResult<KvRow?>> broken = await waiting.WaitAsync(Until.Deadline);
        Assert.Equal(RpcOutcome.Broken, broken.Outcome);
        Assert.StartsWith("rpc error making call: ", broken.Error, StringComparison.Ordinal);
        Assert.True(RpcErrors.IsEofLike(broken.Error!), broken.Error);

        RpcResult<bool> rejected = await _services.CallAsync(StatusMethods.Ping, default);
        Assert.Equal(
            $"rpc error getting client: failed to get conn: dial tcp {first.Address.EndPoint}: connect: connection refused",
            rejected.Error);
        using GoServer second = await GoServer.StartAsync(first.Address.EndPoint.Port);
        Assert.Null((await _services.CallAsync(StatusMethods.Ping, default)).Error);
        await second.Reached("connection opened", 1);
    }

    [PeerFact(GoPrograms.Name)]
    public async Task Plain_connection_carries_sequential_RPCs()
    {
        using GoServer server = await StartAsync();
        DialResult dialed = await _dialer.DialAsync(server.Address.EndPoint, "dc1", ProtocolMode.Rpc);
        Assert.True(dialed.Succeeded, dialed.Error);
        await using TcpConnection connection = dialed.Connection!;
        for (ulong seq = 7; seq < 10; seq++)
        {
            var writer = new MsgPackWriter(connection.Output);
            writer.WriteMapHeader(2);
            writer.WriteKey("Seq"u8);
            writer.WriteUInt64(seq);
            writer.WriteKey("ServiceMethod"u8);
            writer.WriteString("Status.Leader");
            StatusMethods.Leader.WriteRequest(writer, new DcSpecificRequest());
            await connection.Output.FlushAsync();
            byte[]? header = await MsgPackStream.ReadValueAsync(connection.Input, 1024, CancellationToken.None);
            byte[]? body = await MsgPackStream.ReadValueAsync(connection.Input, 1024, CancellationToken.None);
            Assert.Equal(("", seq), ReadHeader(header!));
            Assert.Equal("10.1.1.1:8300", ReadLeader(body!));
        }

        await server.Reached("stream opened", 1);
    }

    [PeerFact(GoPrograms.Name)]
    public async Task Disposed_pool_closes_its_connection()
    {
        using GoServer server = await StartAsync();
        Assert.Null((await _services.CallAsync(StatusMethods.Ping, default)).Error);
        await _pool.DisposeAsync();
        await server.Reached("stream closed", 1);
    }

    private async Task<GoServer> StartAsync()
    {
        GoServer server = await GoServer.StartAsync();
        _servers.Add(server.Address);
        return server;
    }

    private static KvsRequest Set(string key, byte[] value) => new()
    {
        Datacenter = "dc1",
        Op = "set",
        DirEnt = new DirEntry { Key = Encoding.UTF8.GetBytes(key), Value = value, Flags = 42 },
    };

    private static KeyRequest Get(string key, TimeSpan wait = default) =>
        new() { Datacenter = "dc1", Key = Encoding.UTF8.GetBytes(key), MaxQueryTime = wait };

    private static (string Error, ulong Seq) ReadHeader(byte[] header)
    {
        var reader = new MsgPackReader(header);
        string error = "";
        ulong seq = 0;
        int count = reader.ReadMapHeader();
        for (int i = 0; i < count; i++)
        {
            ReadOnlySpan<byte> key = reader.ReadKey();
            if (key.SequenceEqual("Error"u8)) error = reader.ReadString();
            else if (key.SequenceEqual("Seq"u8)) seq = reader.ReadUInt64();
            else reader.Skip();
        }

        Assert.False(reader.Failed);
        return (error, seq);
    }

    private static string ReadLeader(byte[] body)
    {
        var reader = new MsgPackReader(body);
        return StatusMethods.Leader.ReadReply(ref reader).Value;
    }
}
