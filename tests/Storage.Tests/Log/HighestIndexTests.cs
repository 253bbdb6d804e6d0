using Consul.Fast.Consensus;
using static Consul.Fast.Storage.Tests.Log.LogFixture;

namespace Consul.Fast.Storage.Tests.Log;

/// <summary>A peer's or a user's snapshot determines the next index, so no index may violate the log's invariants.</summary>
public sealed class HighestIndexTests
{
    [Fact]
    public void Entry_at_the_highest_index_survives_a_later_sync()
    {
        using var directory = new TemporaryDirectory();
        using var log = Open(directory.Path);
        log.AppendAndSync(new LogEntry(ulong.MaxValue, 1, EntryType.Command, new byte[] { 1 }));
        log.SetHardState(new HardState(2, 0, ""));
        log.Sync();
        Assert.Equal((ulong.MaxValue, ulong.MaxValue), (log.FirstIndex, log.LastIndex));
    }
}
