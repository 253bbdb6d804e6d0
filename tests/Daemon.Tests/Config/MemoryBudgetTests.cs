using System.Globalization;
using Consul.Fast.Daemon.Config.Runtime;

namespace Consul.Fast.Daemon.Tests.Config;

public sealed class MemoryBudgetTests
{
    private const long MiB = 1 << 20;

    [Theory]
    [InlineData(24)]
    [InlineData(36)]
    [InlineData(192)]
    [InlineData(768)]
    [InlineData(4096)]
    [InlineData(1 << 20)]
    public void Shares_fit_together(long mebibytes)
    {
        var budget = new MemoryBudget(mebibytes * MiB);
        long watches = budget.Watches * MemoryBudget.ClientWatchBytes;
        long common = (Math.Max(budget.LoopbackConnections - budget.Watches, 0) * MemoryBudget.IdleConnectionBytes)
            + budget.ExpensiveRequestBytes + budget.AgentCacheBytes + budget.IdleViewBytes + budget.HttpResponseBytes
            + budget.DnsResponseBytes + budget.FreeBufferBytes;
        long client = common + watches + budget.LastResultBytes + budget.KvListingBytes
            + (budget.HeldResultBytes * MemoryBudget.DecodedPerEncodedByte);
        long server = common + (watches / 2) + budget.KvStoreBytes + budget.RaftLogCacheBytes + budget.PendingWriteBytes
            + budget.SentVersionBytes + budget.FilteredListBytes;

        Assert.InRange(client, 1, budget.LimitBytes / 4 * 3);
        Assert.InRange(server, 1, budget.LimitBytes / 4 * 3);
        Assert.InRange(server + budget.GetImportBytes(new PeeringLimits()), 1, budget.LimitBytes);
    }

    [Fact]
    public void Leaked_watches_leave_connections_in_a_small_heap()
    {
        var budget = new MemoryBudget(36 * MiB);
        Assert.Equal((460, 604), (budget.Watches, budget.LoopbackConnections));
        Assert.Equal(10_000, new MemoryBudget(768 * MiB).LoopbackConnections);
    }

    [Theory]
    [InlineData("expensive requests", nameof(MemoryBudget.ExpensiveRequestBytes))]
    [InlineData("the agent cache", nameof(MemoryBudget.AgentCacheBytes))]
    [InlineData("health views", nameof(MemoryBudget.IdleViewBytes))]
    [InlineData("cached HTTP responses", nameof(MemoryBudget.HttpResponseBytes))]
    [InlineData("cached DNS responses", nameof(MemoryBudget.DnsResponseBytes))]
    [InlineData("free buffers", nameof(MemoryBudget.FreeBufferBytes))]
    [InlineData("DNS's", nameof(MemoryBudget.LastResultBytes))]
    [InlineData("watched KV prefixes", nameof(MemoryBudget.KvListingBytes))]
    [InlineData("results of repeated reads", nameof(MemoryBudget.HeldResultBytes))]
    [InlineData("the KV store", nameof(MemoryBudget.KvStoreBytes))]
    [InlineData("the Raft log cache", nameof(MemoryBudget.RaftLogCacheBytes))]
    [InlineData("uncommitted writes", nameof(MemoryBudget.PendingWriteBytes))]
    [InlineData("results that client agents hold", nameof(MemoryBudget.SentVersionBytes))]
    [InlineData("filtered service lists", nameof(MemoryBudget.FilteredListBytes))]
    public void Documented_share_matches_the_budget(string row, string property)
    {
        const long Small = 128 * MiB, Large = 8192 * MiB;
        string[] cells = File.ReadLines(Path.Combine(Checkout.Root(), "docs", "reference", "memory-budget.md"))
            .Single(line => line.StartsWith($"| {row}", StringComparison.Ordinal)).Split('|', StringSplitOptions.TrimEntries);
        long divisor = long.Parse(cells[3]["1/".Length..], CultureInfo.InvariantCulture);
        long max = cells[4].Length == 0 ? Large / divisor : long.Parse(cells[4][..^" MiB".Length], CultureInfo.InvariantCulture) * MiB;

        Assert.Equal((Small / divisor, max), (Read(Small), Read(Large)));

        long Read(long limit) => (long)typeof(MemoryBudget).GetProperty(property)!.GetValue(new MemoryBudget(limit))!;
    }
}
