using System.Net.Sockets;
using Consul.Fast.Net.Buffers;
using Consul.Fast.Net.Rpc;
using Consul.Fast.Net.Tests.Captures;
using Consul.Fast.Net.Timers;
using Consul.Fast.Net.Transport;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Net.Tests.Rpc;

/// <summary>Tests the RPC client and server over real sockets and multiplexed sessions.</summary>
public sealed class RpcOverTcpTests : IAsyncDisposable
{
    private readonly TimerWheel _timers = new();
    private readonly ListLogger _logger = new();
    private readonly PinnedBlockPool _blocks = new(PinnedBlockPool.LargeBlock);
    private readonly TaskCompletionSource _gate = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly RpcMethodCall<byte[], byte[]> _gated = new("Test.Gated", TestMethods.WriteBytes, TestMethods.ReadBytes);
    private readonly LoopbackServer _server;
    private readonly RpcPool _pool;

    public RpcOverTcpTests()
    {
        _server = new LoopbackServer(null, TestMethods.Bytes("Test.Gated", RpcScheduling.Inline, async (request, stopping) =>
        {
            await _gate.Task.WaitAsync(stopping);
            return request;
        }));
        _pool = new RpcPool(
            new RpcDialer(new TcpDialer(pool: _blocks)), new RpcPoolSettings { Datacenter = "dc1" }, _timers, _logger, _blocks);
    }

    public async ValueTask DisposeAsync()
    {
        _gate.TrySetResult();
        await _pool.DisposeAsync();
        await _server.DisposeAsync();
        await Until.True(() => _blocks.Outstanding == 0, "all blocks go back");
        Assert.Equal(0, _timers.Scheduled);
        _timers.Dispose();
    }

    [Fact]
    public async Task Server_releases_a_reply_that_the_client_abandons()
    {
        var settings = new RpcPoolSettings { Datacenter = "dc1", Replies = new(1 << 20) };
        await using var pool = new RpcPool(new RpcDialer(new TcpDialer(pool: _blocks)), settings, _timers, _logger, _blocks);
        RpcResponse<byte[]> response = await pool.CallAsync(_server.Address, TestMethods.EchoCall, new byte[32 << 20]).InTimeAsync();
        Assert.EndsWith(ReplyBudget.DescribeExcess(1 << 20), response.Error, StringComparison.Ordinal);
        Assert.Equal((RpcOutcome.Rejected, 0), (response.Outcome, settings.Replies.Held));
        await Until.True(() => _server.UnderTest.Server is { Channels: 0, InFlight: 0 }, "the server ends the stream");
        Assert.Equal(1, _server.Open);
    }

    [Fact]
    public async Task Reply_that_may_use_free_memory_exceeds_the_budget_but_not_that_memory()
    {
        var settings = new RpcPoolSettings { Datacenter = "dc1", Replies = new(1 << 20, static () => 4 << 20) };
        await using var pool = new RpcPool(new RpcDialer(new TcpDialer(pool: _blocks)), settings, _timers, _logger, _blocks);
        var method = new RpcMethodCall<byte[], byte[]>(TestMethods.EchoCall.Name, TestMethods.WriteBytes, TestMethods.ReadBytes)
        {
            MayResend = static _ => true,
            MayUseFreeMemory = static _ => true,
        };
        Assert.Equal(3 << 20, (await pool.CallAsync(_server.Address, method, new byte[3 << 20]).InTimeAsync()).Value.Length);
        RpcResponse<byte[]> larger = await pool.CallAsync(_server.Address, method, new byte[5 << 20]).InTimeAsync();
        Assert.EndsWith(ReplyBudget.DescribeExcess(4 << 20), larger.Error, StringComparison.Ordinal);
        Assert.True(ReplyBudget.IsExcess(larger.Error!));
    }

    [Fact]
    public async Task Concurrent_calls_of_all_sizes_get_their_own_replies()
    {
        Task[] callers = [.. Enumerable.Range(0, 64).Select(CallManyAsync)];
        await Task.WhenAll(callers).WaitAsync(TimeSpan.FromSeconds(60));
        Assert.Equal(1, _server.Accepted);
        await Until.True(() => _server.UnderTest.Server.Channels <= 32, "surplus streams close");
        await Until.True(() => _server.UnderTest.Server.InFlight == 0);
    }

    [Fact]
    public async Task A_value_far_larger_than_the_window_round_trips()
    {
        byte[] value = new byte[20_000_000];
        new Random(1).NextBytes(value);
        RpcResponse<byte[]> response = await _pool.CallAsync(_server.Address, TestMethods.EchoCall, value).InTimeAsync();
        Assert.True(response.IsSuccess);
        Assert.True(value.AsSpan().SequenceEqual(response.Value));
    }

    [Fact]
    public async Task Calls_canceled_at_any_time_leave_the_connection_usable()
    {
        var random = new Random(5);
        for (int i = 0; i < 200; i++)
        {
            using var cancel = new CancellationTokenSource();
            byte[] value = new byte[random.Next(50_000)];
            Task<RpcResponse<byte[]>> call = _pool.CallAsync(_server.Address, TestMethods.EchoCall, value, cancel.Token).AsTask();
            if (random.Next(2) == 0) await Task.Yield();
            await cancel.CancelAsync();
            Assert.Contains((await call.InTimeAsync()).Outcome, new[] { RpcOutcome.Canceled, RpcOutcome.Success });
        }

        await PingAsync();
        Assert.Equal(1, _server.Accepted);
        await Until.True(() => _server.UnderTest.Server.Channels <= 32, "streams of calls given up close");
    }

    [Fact]
    public async Task Every_call_completes_despite_disconnects_and_cancellations()
    {
        using var over = new CancellationTokenSource();
        Task breaking = BreakAsync(over.Token);
        int[] outcomes = new int[Enum.GetValues<RpcOutcome>().Length];
        await Task.WhenAll(Enumerable.Range(0, 32).Select(seed => CallRecklesslyAsync(seed, outcomes))).WaitAsync(TimeSpan.FromSeconds(60));
        await over.CancelAsync();
        await breaking;
        // The client may not have noticed yet that the last connection was aborted. The next connection is healthy.
        await Until.True(() => _pool.Connections == 0 || _server.Open == 1, "broken connections leave the pool");
        await PingAsync();
        Assert.True(outcomes[(int)RpcOutcome.Success] > 0);
        Assert.True(outcomes[(int)RpcOutcome.Canceled] > 0);
        Assert.DoesNotContain(_logger.Lines, static line => line.Level == LogLevel.Error);
        Assert.DoesNotContain(_server.UnderTest.Logger.Lines, static line => line.Level == LogLevel.Error);
        await Until.True(() => _server.UnderTest.Server.InFlight == 0, "all calls end at the server");
    }

    [Fact]
    public async Task A_lost_connection_fails_its_calls_and_the_next_call_redials()
    {
        await PingAsync();
        Task<RpcResponse<byte[]>> call = _pool.CallAsync(_server.Address, _gated, []).AsTask();
        await Until.True(() => _server.UnderTest.Server.InFlight == 1, "the call runs");
        _server.Kill();
        RpcResponse<byte[]> response = await call.InTimeAsync();
        Assert.Equal("rpc error making call: EOF", response.Error);
        await PingAsync();
        Assert.Equal(2, _server.Accepted);
    }

    [Fact]
    public async Task Drain_finishes_in_flight_calls_and_rejects_new_ones()
    {
        await PingAsync();
        Task<RpcResponse<byte[]>> running = _pool.CallAsync(_server.Address, _gated, [1]).AsTask();
        await Until.True(() => _server.UnderTest.Server.InFlight == 1, "the call runs");
        Task drain = _server.UnderTest.Server.DrainAsync(TimeSpan.FromSeconds(30));
        await Until.True(() => !_server.UnderTest.Server.TryAccept(), "the callers' time to react ends");
        RpcResponse<byte[]> rejected = await _pool.CallAsync(_server.Address, TestMethods.EchoCall, []).InTimeAsync();
        Assert.False(rejected.IsSuccess);
        Assert.True(RpcErrors.NeverArrived(rejected.Error!), rejected.Error);
        Assert.False(drain.IsCompleted);
        _gate.SetResult();
        Assert.Equal([1], (await running.InTimeAsync()).Value);
        await drain.InTimeAsync();
        await Until.True(() => _server.UnderTest.Server.Channels == 0, "all streams close");
    }

    [Fact]
    public async Task Drain_aborts_calls_that_exceed_its_timeout()
    {
        Task<RpcResponse<byte[]>> running = _pool.CallAsync(_server.Address, _gated, [1]).AsTask();
        await Until.True(() => _server.UnderTest.Server.InFlight == 1, "the call runs");
        await _server.UnderTest.Server.DrainAsync(TimeSpan.FromMilliseconds(50)).InTimeAsync();
        Assert.Equal("rpc error making call: EOF", (await running.InTimeAsync()).Error);
        await Until.True(() => _server.UnderTest.Server.InFlight == 0, "the call sees its cancellation");
        Assert.DoesNotContain(_server.UnderTest.Logger.Lines, static line => line.Id == 6201);
    }

    [Fact]
    public async Task Drain_does_not_deliver_the_error_of_a_call_that_it_cancels()
    {
        // The method replies on the thread that cancels it.
        await using var server = new LoopbackServer(null, TestMethods.Bytes("Test.Gated", RpcScheduling.Inline, static (_, stopping) =>
        {
            var result = new TaskCompletionSource<RpcResult<byte[]>>();
            stopping.Register(() => result.SetResult(RpcResult<byte[]>.Fail(RpcErrors.Canceled)));
            return new(result.Task);
        }));
        Task<RpcResponse<byte[]>> running = _pool.CallAsync(server.Address, _gated, [1]).AsTask();
        await Until.True(() => server.UnderTest.Server.InFlight == 1, "the call runs");

        await server.UnderTest.Server.DrainAsync(TimeSpan.FromMilliseconds(50)).InTimeAsync();

        Assert.Equal("rpc error making call: EOF", (await running.InTimeAsync()).Error);
        await Until.True(() => server.UnderTest.Server.InFlight == 0, "the call sees its cancellation");
    }

    [Fact]
    public async Task A_refused_dial_names_its_cause()
    {
        System.Net.IPEndPoint endPoint = Loopback.ClosedPort();
        RpcServerAddress address = _server.Address with { EndPoint = endPoint };
        RpcResponse<RpcNothing> response = await _pool.CallAsync(address, TestMethods.PingCall, default).InTimeAsync();
        Assert.Equal(
            $"rpc error getting client: failed to get conn: dial tcp {endPoint}: connect: connection refused", response.Error);
    }

    [Fact]
    public async Task A_plain_connection_is_served_as_recorded()
    {
        var capture = Capture.Load("status-ping-single.hex");
        using var client = new TcpClient();
        await client.ConnectAsync(_server.Address.EndPoint);
        NetworkStream stream = client.GetStream();
        await stream.WriteAsync(new byte[] { 0 });
        await stream.WriteAsync(capture.Payload(Side.Caller));
        byte[] expected = capture.Payload(Side.Server);
        byte[] response = new byte[expected.Length];
        await stream.ReadExactlyAsync(response);
        Assert.Equal(expected, response);
        client.Client.Shutdown(SocketShutdown.Send);
        Assert.Equal(0, await stream.ReadAsync(response));
    }

    private async Task BreakAsync(CancellationToken over)
    {
        while (!over.IsCancellationRequested)
        {
            await Task.Delay(10, CancellationToken.None);
            _server.Kill();
        }
    }

    private async Task CallRecklesslyAsync(int seed, int[] outcomes)
    {
        var random = new Random(seed);
        for (int i = 0; i < 100; i++)
        {
            byte[] value = new byte[random.Next(3) == 0 ? random.Next(200_000) : random.Next(100)];
            using var cancel = new CancellationTokenSource();
            ValueTask<RpcResponse<byte[]>> call = _pool.CallAsync(_server.Address, TestMethods.EchoCall, value, cancel.Token);
            if (random.Next(4) == 0) cancel.CancelAfter(random.Next(3));
            RpcResponse<byte[]> response = await call;
            Interlocked.Increment(ref outcomes[(int)response.Outcome]);
            if (response.IsSuccess) Assert.True(value.AsSpan().SequenceEqual(response.Value), $"seed {seed}, call {i}");
        }
    }

    private async Task CallManyAsync(int seed)
    {
        var random = new Random(seed);
        for (int i = 0; i < 60; i++)
        {
            int max = random.Next(20) switch { 0 => 400_000, < 5 => 20_000, _ => 100 };
            byte[] value = new byte[random.Next(max)];
            random.NextBytes(value);
            RpcMethodCall<byte[], byte[]> method = random.Next(2) == 0 ? TestMethods.EchoCall : TestMethods.InlineEchoCall;
            RpcResponse<byte[]> response = await _pool.CallAsync(_server.Address, method, value);
            Assert.Null(response.Error);
            Assert.True(value.AsSpan().SequenceEqual(response.Value), $"seed {seed}, call {i}");
        }
    }

    private async Task PingAsync() =>
        Assert.Null((await _pool.CallAsync(_server.Address, TestMethods.PingCall, default).InTimeAsync()).Error);
}
