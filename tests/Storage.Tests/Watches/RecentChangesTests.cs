using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Storage.Tests.Watches;

public sealed class RecentChangesTests
{
    /// <summary>The reference model is the index that wakes parked queries.</summary>
    [Fact]
    public void Missed_change_counts_exactly_if_it_would_have_woken_the_query()
    {
        var random = new Random(1);
        using var timers = new Net.Timers.TimerWheel();
        var recent = new RecentChanges();
        ulong version = 1;
        for (int round = 0; round < 2000; round++)
        {
            var hub = new WatchHub(timers);
            var watches = new WatchSet();
            for (int i = random.Next(3); i >= 0; i--) watches.Add(CreateTable(), CreateKey(), isPrefix: random.Next(3) == 0);
            ulong seen = version;
            _ = hub.WaitAsync(watches, seen, TimeSpan.FromMinutes(5), default).AsTask();
            for (int batch = random.Next(3); batch > 0; batch--)
            {
                var changes = new ChangeSet();
                if (random.Next(4) == 0) changes.AddRange(CreateTable(), CreateKey());
                for (int i = random.Next(4); i > 0; i--) changes.Add(CreateTable(), CreateKey());
                hub.Publish(changes, ++version);
                recent.Add(changes, version);
            }

            Assert.Equal(hub.Sleeping == 0, recent.MayAffect(watches, seen));
            hub.TimeOutAll();
        }

        WatchTable CreateTable() => random.Next(2) == 0 ? WatchTable.Kv : WatchTable.Nodes;

        byte[] CreateKey() => random.GetItems("abc"u8, random.Next(4));
    }

    [Theory]
    [InlineData(1, RecentChanges.Capacity, 1, false)]
    [InlineData(1, RecentChanges.Capacity + 1, 1, true)]
    [InlineData(RecentChanges.Capacity + 1, 1, 1, true)]
    [InlineData(1, 1, RecentChanges.KeyBytesMax, false)]
    [InlineData(1, 1, RecentChanges.KeyBytesMax + 1, true)]
    public void Change_that_is_not_retained_affects_every_query(int batches, int batchSize, int keyBytes, bool affects)
    {
        var recent = new RecentChanges();
        var changes = new ChangeSet();
        for (int i = 0; i < batchSize; i++) changes.Add(WatchTable.Kv, new byte[keyBytes]);
        for (int i = 1; i <= batches; i++) recent.Add(changes, (ulong)i);
        var watches = new WatchSet();
        watches.AddTable(WatchTable.Nodes);
        Assert.Equal(affects, recent.MayAffect(watches, seenVersion: 0));
        Assert.False(recent.MayAffect(watches, seenVersion: (ulong)batches));
    }
}
