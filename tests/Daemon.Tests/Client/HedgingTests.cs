using System.Net;
using System.Net.Sockets;
using Consul.Fast.Daemon.Client;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Net.Metrics;
using Consul.Fast.Net.Timers;
using Consul.Fast.Net.Transport;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Tests.Client;

/// <summary>Tests RPCs to servers that accept connections but never reply.</summary>
public sealed class HedgingTests : IAsyncDisposable
{
    private readonly FakeTimeProvider _time = new();
    private readonly TimerWheel _poolTimers = new();
    private readonly TimerWheel _hedgeTimers;
    private readonly ServerList _servers = new("c1", TimeProvider.System);
    private readonly List<TcpListener> _listeners = [];
    private readonly RpcPool _pool;
    private readonly ServerCaller _caller;

    public HedgingTests()
    {
        _hedgeTimers = new TimerWheel(_time);
        _pool = new RpcPool(new RpcDialer(new TcpDialer()), new RpcPoolSettings { Datacenter = "dc1" }, _poolTimers, NullLogger.Instance);
        var limiter = new RpcLimiter(new RateLimiter(-1, 0), NoMetrics.Instance);
        _caller = new ServerCaller(_pool, _servers, limiter, TimeSpan.Zero, _hedgeTimers, _time);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (TcpListener listener in _listeners) listener.Dispose();
        await _pool.DisposeAsync();
        _poolTimers.Dispose();
        _hedgeTimers.Dispose();
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Slow_reads_move_to_a_responsive_server_which_becomes_the_preferred_one(int unresponsive)
    {
        for (int i = 0; i < unresponsive; i++) AddUnresponsive($"hung{i}");
        await using var healthy = new ScriptedServer("healthy", static _ => "x");
        _servers.Add(healthy.Address);
        Task<RpcResult<string>[]> reads = Task.WhenAll(Enumerable.Range(0, 5 * ReadHedger.Budget).Select(_ => ReadAsync()));
        await _time.AdvanceUntil(ReadHedger.Delay, () => reads.IsCompleted);
        Assert.All(await reads, static read => Assert.Equal("x", read.Value));
        Assert.Equal("healthy", _servers.Head!.Node);
    }

    [Fact]
    public async Task Hedge_skips_a_server_without_a_leader_and_returns_a_denial()
    {
        AddUnresponsive("hung");
        await using var lost = new ScriptedServer("lost", static _ => RpcResult<string>.Fail(RpcErrors.NoLeader));
        await using var healthy = new ScriptedServer("healthy", static _ => RpcResult<string>.Fail(RpcErrors.PermissionDenied));
        _servers.Add(lost.Address);
        _servers.Add(healthy.Address);
        Task<RpcResult<string>> read = ReadAsync();
        await _time.AdvanceUntil(ReadHedger.Delay, () => read.IsCompleted);
        Assert.EndsWith(RpcErrors.PermissionDenied, (await read).Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(0, false)]
    [InlineData(10, true)]
    public async Task Hedge_passes_over_a_server_that_is_cut_off(int lastContact, bool knownLeader)
    {
        AddUnresponsive("hung");
        await using ScriptedServer cutOff = CreateServer("cut-off", index: 1, lastContact, knownLeader);
        await using ScriptedServer healthy = CreateServer("healthy", index: 2, lastContact: 0, knownLeader: true);
        _servers.Add(cutOff.Address);
        _servers.Add(healthy.Address);
        // Connect first, and advance the clock slowly, so that these servers reply before a further hedge starts.
        foreach (ScriptedServer server in new[] { cutOff, healthy })
            await _pool.CallAsync(server.Address, StatusMethods.Leader.Call, new DcSpecificRequest(), CancellationToken.None);
        Task<ulong> read = ReadIndexAsync();
        await _time.AdvanceUntil(ReadHedger.Delay / 10, () => read.IsCompleted);
        Assert.Equal((2UL, "healthy"), (await read, _servers.Head!.Node));
    }

    [Fact]
    public async Task Server_without_a_leader_serves_stale_reads_if_no_other_responds()
    {
        AddUnresponsive("hung");
        await using ScriptedServer cutOff = CreateServer("cut-off", index: 1, lastContact: 10, knownLeader: false);
        _servers.Add(cutOff.Address);
        long start = _time.GetTimestamp();
        Task<ulong> read = ReadIndexAsync();
        await _time.AdvanceUntil(ReadHedger.Delay, () => read.IsCompleted);
        Assert.Equal((1UL, "cut-off"), (await read, _servers.Head!.Node));
        Assert.Contains("hung", _servers.StartProbes([], nodes: 3).Started.Select(static server => server.Node));
        Assert.True(_time.GetElapsedTime(start) >= ReadHedger.Delay + ReadHedger.LaggingDelay);
    }

    [Fact]
    public async Task Blocking_query_is_resent_when_the_client_leaves_its_server()
    {
        AddUnresponsive("hung");
        RpcServerAddress hung = _servers.Head!;
        await using var healthy = new ScriptedServer("healthy", static _ => "x");
        _servers.Add(healthy.Address);
        Task<RpcResult<string>> blocking = ReadAsync(new DcSpecificRequest { MinQueryIndex = 5, AllowStale = true });
        _servers.ReportOvertaken(hung);
        await _servers.BlockingReads.MoveAsync(hung);
        Assert.Equal("x", (await blocking.WaitAsync(Until.Deadline)).Value);
        Assert.Empty(_servers.BlockingReads.ListServers());
    }

    [Fact]
    public async Task Writes_events_and_blocking_queries_are_not_hedged()
    {
        AddUnresponsive("hung1");
        AddUnresponsive("hung2");
        Task[] calls =
        [
            _caller.CallAsync(KvsMethods.Apply, new KvsRequest { Op = KvsOp.Set, DirEnt = new DirEntry { Key = [1] } }).AsTask(),
            _caller.CallAsync(InternalMethods.EventFire, new EventFireRequest { Name = "deploy" }).AsTask(),
            ReadAsync(new DcSpecificRequest { MinQueryIndex = 5 }),
        ];
        Assert.Equal(0, _hedgeTimers.Scheduled);
        await _pool.DisposeAsync();
        await Task.WhenAll(calls).WaitAsync(Until.Deadline);
    }

    [Fact]
    public async Task Cancellation_ends_a_read_and_its_hedge()
    {
        AddUnresponsive("hung1");
        TcpListener second = AddUnresponsive("hung2");
        using var cancellation = new CancellationTokenSource();
        Task<RpcResult<string>> read = ReadAsync(new DcSpecificRequest { Cancellation = cancellation.Token });
        await _time.AdvanceUntil(ReadHedger.Delay, second.Pending);
        await cancellation.CancelAsync();
        Assert.EndsWith(RpcErrors.Canceled, (await read.WaitAsync(Until.Deadline)).Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Timeout_ends_reads_and_writes_but_not_blocking_queries()
    {
        AddUnresponsive("hung");
        _caller.Timeout = TimeSpan.FromSeconds(60);
        using var cancellation = new CancellationTokenSource();
        Task<RpcResult<string>> blocking = ReadAsync(new DcSpecificRequest { MinQueryIndex = 5, Cancellation = cancellation.Token });
        Task<RpcResult<string>> canceled = ReadAsync(new DcSpecificRequest { Cancellation = cancellation.Token });
        Assert.Equal(1, _hedgeTimers.Scheduled);
        await cancellation.CancelAsync();
        Assert.All(
            await Task.WhenAll(blocking, canceled).WaitAsync(Until.Deadline),
            static result => Assert.EndsWith(RpcErrors.Canceled, result.Error, StringComparison.Ordinal));

        Task<RpcResult<string>> read = ReadAsync();
        var write = _caller.CallAsync(KvsMethods.Apply, new KvsRequest { Op = KvsOp.Set, DirEnt = new DirEntry { Key = [1] } }).AsTask();
        await _time.AdvanceUntil(_caller.Timeout, () => read.IsCompleted && write.IsCompleted);
        Assert.Equal((RpcDeadline.Error, RpcDeadline.Error), ((await read).Error, (await write).Error));
    }

    [Fact]
    public async Task Reply_in_time_cancels_the_timeout()
    {
        await using var healthy = new ScriptedServer("healthy", static _ => "x");
        _servers.Add(healthy.Address);
        _caller.Timeout = TimeSpan.FromSeconds(60);
        for (int i = 0; i < 3; i++) Assert.Equal("x", (await ReadAsync()).Value);
        Assert.Equal(0, _hedgeTimers.Scheduled);
    }

    private Task<RpcResult<string>> ReadAsync(DcSpecificRequest? request = null) =>
        _caller.CallAsync(StatusMethods.Leader, request ?? new DcSpecificRequest { AllowStale = true }).AsTask();

    private static ScriptedServer CreateServer(string node, ulong index, int lastContact, bool knownLeader) =>
        new(node, static _ => "x") { Meta = new QueryMeta(index, TimeSpan.FromSeconds(lastContact), knownLeader) };

    private async Task<ulong> ReadIndexAsync() =>
        (await _caller.CallAsync(HealthMethods.NodeChecks, new NodeSpecificRequest { Node = "n1", AllowStale = true })).Meta.Index;

    private TcpListener AddUnresponsive(string node)
    {
        var listener = new TcpListener(IPAddress.Loopback, 0);
        _listeners.Add(listener);
        listener.Start();
        _servers.Add(new RpcServerAddress("dc1", node, (IPEndPoint)listener.LocalEndpoint, 2));
        return listener;
    }
}
