using Consul.Fast.Net.Rpc;

namespace Consul.Fast.Net.Tests.Rpc;

public sealed class ReplyBudgetTests
{
    private const long Unit = ReplyShare.AlwaysMax;

    [Fact]
    public async Task Connection_over_its_share_waits_until_its_replies_are_sent()
    {
        var budget = new ReplyBudget(100 * Unit, 10 * Unit);
        ReplyShare share = budget.NewShare();
        share.Hold(10 * Unit);
        Assert.False(share.HasCapacity);
        Task waiting = share.WhenCapacityAsync(CancellationToken.None);
        Assert.True(budget.NewShare().HasCapacity);
        Assert.False(waiting.IsCompleted);
        share.Release(Unit);
        await waiting.WaitAsync(Until.Deadline);
    }

    [Fact]
    public async Task Full_budget_blocks_large_shares_but_not_small_ones()
    {
        var budget = new ReplyBudget(20 * Unit, 15 * Unit);
        ReplyShare greedy = budget.NewShare();
        ReplyShare other = budget.NewShare();
        ReplyShare small = budget.NewShare();
        greedy.Hold(14 * Unit);
        other.Hold(6 * Unit);
        Assert.False(greedy.HasCapacity);
        Assert.False(other.HasCapacity);
        Assert.True(small.HasCapacity);
        Task waiting = other.WhenCapacityAsync(CancellationToken.None);
        greedy.Release(14 * Unit);
        await waiting.WaitAsync(Until.Deadline);
    }

    [Fact]
    public async Task Wait_is_canceled_on_server_shutdown()
    {
        var budget = new ReplyBudget(Unit, Unit);
        ReplyShare share = budget.NewShare();
        share.Hold(Unit);
        using var stopping = new CancellationTokenSource();
        Task waiting = share.WhenCapacityAsync(stopping.Token);
        await stopping.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting);
    }
}
