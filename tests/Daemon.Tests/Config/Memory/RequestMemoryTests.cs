using Consul.Fast.Daemon.Config.Runtime;

namespace Consul.Fast.Daemon.Tests.Config;

/// <summary>The common bound on a server with the Helm chart's heap.</summary>
public sealed class RequestMemoryTests
{
    private const long MiB = 1 << 20;
    private const int ConnectionBytes = 28 << 10, WatchBytes = 10 << 10;

    private static readonly MemoryBudget s_budget = new(150 * MiB);
    private static readonly long s_watchesMax = s_budget.GetWatches(isServer: true);

    private readonly RequestMemory _memory;
    private long _storeBytes;

    public RequestMemoryTests() => _memory = new RequestMemory(s_budget, () => _storeBytes);

    [Theory]
    [InlineData(0, 0, 30)]
    [InlineData(0, 5120, 30)]
    [InlineData(56, 0, 30)]
    [InlineData(56, 3000, 24)]
    [InlineData(56, 5120, 14)]
    [InlineData(140, 5120, 9)]
    public void Replies_get_what_keys_and_watches_leave(long storeMiB, int watches, long expectedMiB)
    {
        _storeBytes = storeMiB * MiB;

        for (int i = 0; i < watches; i++) Assert.True(_memory.AddWatch(s_watchesMax));

        Assert.Equal(expectedMiB, _memory.Replies.BytesMax / MiB);
    }

    [Theory]
    [InlineData(1000, 16 << 10)]
    [InlineData(3600, 4 << 10)]
    [InlineData(5120, 4 << 10)]
    public void Watches_buffer_whole_blocks(int watches, int expectedBytes)
    {
        _storeBytes = s_budget.KvStoreBytes;

        for (int i = 0; i < watches; i++) Assert.True(_memory.AddWatch(s_watchesMax));

        Assert.Equal(expectedBytes, _memory.TransferBytesPerWatch);
    }

    [Fact]
    public void Larger_watches_have_the_same_share()
    {
        _storeBytes = s_budget.KvStoreBytes;
        int watches = 0;

        while (_memory.AddWatch(s_watchesMax, MemoryBudget.KestrelWatchBytes)) watches++;

        Assert.Equal((3413, 13), (watches, _memory.Replies.BytesMax / MiB));
        for (int i = 0; i <= watches; i++) _memory.RemoveWatch(MemoryBudget.KestrelWatchBytes);
        Assert.Equal(s_budget.GetTransferBytes(_storeBytes), _memory.TransferBytes);
    }

    [Fact]
    public void Every_connection_can_hold_a_watch_when_the_memory_is_full()
    {
        int connections = FillWithConnections();

        for (int i = 0; i < connections; i++) Assert.True(_memory.AddWatch(s_watchesMax));

        Assert.InRange(Enumerable.Range(0, 10).Count(_ => _memory.AddWatch(s_watchesMax)), 0, (ConnectionBytes / WatchBytes) + 1);
        Assert.True(_memory.AddWatch(long.MaxValue));
    }

    [Fact]
    public void Watches_beside_a_full_store_are_rejected_before_they_close_connections()
    {
        _storeBytes = s_budget.KvStoreBytes;
        for (int i = 0; i < 300; i++) Assert.True(_memory.TryAddConnection(ConnectionBytes));

        int watches = 0;
        while (_memory.AddWatch(s_watchesMax)) watches++;

        Assert.InRange(watches, 3000, s_watchesMax);
        Assert.False(_memory.IsOverdrawn);
    }

    [Fact]
    public void Store_takes_back_its_share_only_after_it_has_grown_considerably()
    {
        FillWithConnections();
        Assert.True(_memory.MayBecomeOverdrawn);

        _storeBytes = 4 * MiB;
        Assert.False(_memory.IsOverdrawn);
        _storeBytes = 5 * MiB;
        Assert.True(_memory.IsOverdrawn);
    }

    [Fact]
    public void Admitted_requests_and_the_largest_reply_fit_the_limit()
    {
        var random = new Random(1);
        for (int round = 0; round < 50; round++)
        {
            long store = random.NextInt64(s_budget.KvStoreBytes), watches = 0, connections = 0;
            var memory = new RequestMemory(s_budget, () => store);
            double watchRate = random.NextDouble();
            for (int i = 0; i < 10_000; i++)
            {
                if (random.NextDouble() >= watchRate) connections += memory.TryAddConnection(ConnectionBytes) ? 1 : 0;
                else if (memory.AddWatch(s_watchesMax)) watches++;
                else memory.RemoveWatch();
            }

            long total = store + (watches * WatchBytes) + (connections * ConnectionBytes) + (2 * memory.Replies.BytesMax);
            Assert.InRange(total, 1, s_budget.LimitBytes - (16 * MiB));
            Assert.False(memory.IsOverdrawn);
        }
    }

    private int FillWithConnections()
    {
        int count = 0;
        while (_memory.TryAddConnection(ConnectionBytes)) count++;
        return count;
    }
}
