using Consul.Fast.Net.Rpc;
using Consul.Fast.Net.Timers;
using Consul.Fast.Net.Transport;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Net.Tests.Rpc;

public sealed class ReceiveShareTests
{
    private const int MiB = 1 << 20;

    private readonly ReplyBudget _budget = new(MiB);

    [Fact]
    public async Task Reads_wait_in_order_and_a_canceled_one_reserves_nothing()
    {
        var share = new ReceiveShare(_budget);
        ReceiveLease first = await share.ReserveAsync(MiB / 2, CancellationToken.None);
        using var leaving = new CancellationTokenSource();
        Task<ReceiveLease> canceled = share.ReserveAsync(MiB, leaving.Token), second = share.ReserveAsync(MiB, CancellationToken.None);

        Assert.False(new ReceiveLease(share).TryGrow(1, mayWait: true));
        await leaving.CancelAsync();
        await canceled.InTimeAsync();
        Assert.Equal(MiB / 2, _budget.Held);
        first.Release();
        Assert.Equal(MiB, _budget.Held);
        (await second.InTimeAsync()).Release();
        Assert.Equal(0, _budget.Held);
    }

    [Fact]
    public async Task Stalled_connection_stops_no_other_but_hedges_are_bounded()
    {
        Assert.True(_budget.CreateCacheShare().TryHold(MiB));
        ReceiveLease stalled = new(new ReceiveShare(_budget)), healthy = new(new ReceiveShare(_budget));

        Assert.True(stalled.TryGrow(MiB, mayWait: true));
        Assert.True(healthy.TryGrow(MiB, mayWait: true));
        Task<ReceiveLease> third = new ReceiveShare(_budget).ReserveAsync(MiB, CancellationToken.None);
        Assert.Equal(3 * MiB, _budget.Held);
        healthy.Release();
        await third.InTimeAsync();
    }

    [Fact]
    public async Task Read_does_not_wait_forever_for_a_budget_that_has_shrunk()
    {
        long free = MiB;
        var share = new ReceiveShare(new ReplyBudget(MiB, () => free));
        ReceiveLease first = await share.ReserveAsync(MiB, CancellationToken.None);
        Task<ReceiveLease> second = share.ReserveAsync(MiB, CancellationToken.None);

        free = MiB / 4;
        first.Release();

        await second.InTimeAsync();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Only_reads_are_sent_again_and_small_replies_never_wait(bool isRead)
    {
        int served = 0, resent = 0;
        await using var server = new LoopbackServer(null, TestMethods.Bytes("Test.Counted", RpcScheduling.Inline, (request, _) =>
        {
            Interlocked.Increment(ref served);
            return new(request);
        }));
        var method = new RpcMethodCall<byte[], byte[]>("Test.Counted", TestMethods.WriteBytes, TestMethods.ReadBytes)
        {
            MayResend = _ => isRead,
            PrepareResend = request =>
            {
                Interlocked.Increment(ref resent);
                return request;
            },
        };
        using var timers = new TimerWheel();
        await using RpcPool pool = CreatePool(timers);
        Assert.True((await pool.CallAsync(server.Address, method, [1]).InTimeAsync()).IsSuccess);
        ReceiveShare share = pool.FindConnection(server.Address)!.Replies;
        ReceiveLease full = await share.ReserveAsync(MiB, CancellationToken.None);

        Task<RpcResponse<byte[]>> large = pool.CallAsync(server.Address, method, new byte[60_000]).AsTask();
        await Until.True(() => large.IsCompleted || _budget.Waiting.Count > 0, "the large reply arrives");
        Assert.True((await pool.CallAsync(server.Address, method, new byte[8000]).InTimeAsync()).IsSuccess);
        Assert.Equal(!isRead, large.IsCompleted);
        full.Release();

        Assert.Equal(60_000, (await large.InTimeAsync()).Value.Length);
        Assert.Equal(isRead ? (4, 1) : (3, 0), (served, resent));
        await Until.True(() => _budget.Held == 0, "the budget is free");
    }

    [Fact]
    public async Task Burst_of_replies_is_served_and_cancellations_leak_nothing()
    {
        await using var server = new LoopbackServer();
        var method = new RpcMethodCall<byte[], byte[]>("Test.Echo", TestMethods.WriteBytes, TestMethods.ReadBytes)
        {
            MayResend = _ => true,
        };
        using var timers = new TimerWheel();
        await using RpcPool pool = CreatePool(timers);
        using var leaving = new CancellationTokenSource();
        var random = new Random(1);
        byte[][] requests = [.. Enumerable.Range(0, 200).Select(i => new byte[random.Next(i % 20 == 0 ? 900_000 : 100_000)])];
        Array.ForEach(requests, random.NextBytes);

        Task<RpcResponse<byte[]>>[] calls = [.. requests.Select(
            (request, i) => pool.CallAsync(server.Address, method, request, i % 3 == 1 ? leaving.Token : default).AsTask())];
        await calls[99].InTimeAsync();
        await leaving.CancelAsync();

        Assert.All(await Task.WhenAll(calls).InTimeAsync(), (response, i) => Assert.True(
            response.IsSuccess ? requests[i].AsSpan().SequenceEqual(response.Value) : i % 3 == 1, response.Error));
        await Until.True(() => _budget.Held == 0, "the budget is free");
    }

    private RpcPool CreatePool(TimerWheel timers) =>
        new(new RpcDialer(new TcpDialer()), new RpcPoolSettings { Datacenter = "dc1", Replies = _budget }, timers, NullLogger.Instance);
}
