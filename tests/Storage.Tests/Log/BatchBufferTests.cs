using System.Buffers;
using Consul.Fast.Consensus;
using Consul.Fast.Storage.Log;
using static Consul.Fast.Storage.Tests.Log.LogFixture;

namespace Consul.Fast.Storage.Tests.Log;

public sealed class BatchBufferTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Every_batch_has_exactly_the_bytes_that_were_written(int seed)
    {
        var random = new Random(seed);
        var buffer = new BatchBuffer();
        for (int batch = 0; batch < 20; batch++)
        {
            var expected = new ArrayBufferWriter<byte>();
            for (int records = random.Next(30); records > 0; records--)
            {
                byte[] record = Bytes(random.Next(1 << random.Next(22)), random.Next());
                record.CopyTo(buffer.GetSpan(record.Length + random.Next(100)));
                buffer.Advance(record.Length);
                expected.Write(record);
                Assert.Equal(expected.WrittenCount, buffer.WrittenCount);
            }

            Assert.True(expected.WrittenSpan.SequenceEqual(buffer.Written.ToArray()), $"batch {batch}");
            buffer.Clear();
        }
    }

    [Theory]
    [InlineData(18, false, 9_000_000)]
    [InlineData(6, false, 100_000)]
    [InlineData(18, true, 100_000)]
    public void Repeated_batch_of_large_entries_allocates_at_most_its_own_size(int count, bool compresses, long allocatedMax)
    {
        using var directory = new TemporaryDirectory();
        LogEntry[] entries = [.. Enumerable.Range(1, count).Select(static i => Entry((ulong)i, size: 500_000))];
        if (compresses) entries = [.. entries.Select(static entry => entry with { Data = new byte[entry.Data.Length] })];
        using (var log = FasterRaftLog.Open(directory.Path))
        {
            log.AppendAndSync(entries);
            long before = GC.GetAllocatedBytesForCurrentThread();
            log.Append(entries);
            Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, allocatedMax);
            log.Sync();
        }

        using var reopened = FasterRaftLog.Open(directory.Path);
        AssertHolds(reopened, entries);
    }
}
