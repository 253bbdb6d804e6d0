using Consul.Fast.Consensus;
using Consul.Fast.Storage.Import.Core;
using static Consul.Fast.Storage.Tests.Import.ConsulFiles;

namespace Consul.Fast.Storage.Tests.Import;

/// <summary>Seeded property tests of the readers for Consul's log formats.</summary>
public sealed class LogReaderTests
{
    private const int Seeds = 200;

    [Fact]
    public void Segment_yields_exactly_the_entries_that_were_not_truncated()
    {
        for (int seed = 0; seed < Seeds; seed++)
        {
            var random = new Random(seed);
            List<LogEntry> entries = CreateEntries(random, first: (ulong)random.Next(1, 300), random.Next(1, 40));
            byte[] file = [.. WriteSegment(7, [.. entries.Chunk(random.Next(1, 6))], out _), .. new byte[8 * random.Next(3)]];
            int skipped = random.Next(entries.Count), last = random.Next(skipped, entries.Count + 1);
            var segment = new WalSegment(7, entries[0].Index, entries[skipped].Index, entries.ElementAtOrDefault(last)?.Index);
            Assert.Equal(Describe(entries.Take(last + 1).Skip(skipped)), Describe(segment.Read(file, static () => Assert.Fail("torn"))));
        }
    }

    [Fact]
    public void Crash_loses_only_the_last_batch_of_an_unsealed_segment()
    {
        for (int seed = 0; seed < Seeds; seed++)
        {
            var random = new Random(seed);
            LogEntry[][] batches = [.. CreateEntries(random, first: 5, random.Next(6, 30)).Chunk(random.Next(1, 6))];
            byte[] file = WriteSegment(7, batches, out int lastBatch);
            // Either the beginning or the end of the batch did not reach the disk.
            int cut = random.Next(lastBatch + 1, file.Length - 8);
            (random.Next(2) == 0 ? file.AsSpan(cut) : file.AsSpan(lastBatch..cut)).Clear();
            bool isTorn = false;
            Assert.Equal(
                Describe(batches[..^1].SelectMany(static batch => batch)),
                Describe(new WalSegment(7, 5, 5, null).Read(file, () => isTorn = true)));
            Assert.True(isTorn);
            Assert.Throws<InvalidDataException>(() => new WalSegment(7, 5, 5, batches[^1][^1].Index).Read(file, static () => { }).Count());
        }
    }

    [Fact]
    public void Every_flipped_bit_before_the_last_batch_is_damage()
    {
        byte[] file = WriteSegment(7, [.. CreateEntries(new Random(1), first: 5, 6).Chunk(2)], out int lastBatch);
        for (int bit = 0; bit < 8 * lastBatch; bit++)
        {
            file[bit / 8] ^= (byte)(1 << (bit % 8));
            Assert.Throws<InvalidDataException>(() => new WalSegment(7, 5, 5, null).Read(file, static () => { }).Count());
            file[bit / 8] ^= (byte)(1 << (bit % 8));
        }
    }

    [Fact]
    public void Segment_of_zeros_is_empty_unless_a_batch_follows()
    {
        var segment = new WalSegment(7, 5, 5, null);
        Assert.Empty(segment.Read(new byte[4096], static () => Assert.Fail("torn")));
        byte[] file = WriteSegment(7, [.. CreateEntries(new Random(1), first: 5, 2).Chunk(1)], out int lastBatch);
        file.AsSpan(0, lastBatch).Clear();
        Assert.Throws<InvalidDataException>(() => segment.Read(file, static () => { }).Count());
    }

    [Theory]
    [InlineData("")]
    [InlineData("[]")]
    [InlineData("""{"Segments":[]}""")]
    [InlineData("""{"Segments":[{"ID":-1,"BaseIndex":1,"MinIndex":1,"SealTime":"0001-01-01T00:00:00Z"}]}""")]
    [InlineData("""{"Segments":[{"ID":1,"BaseIndex":1,"MinIndex":1,"MaxIndex":9,"SealTime":"2026-01-01T00:00:00Z"}]}""")]
    public void Invalid_list_of_segments_is_damage(string json) =>
        Assert.Throws<InvalidDataException>(() => WalSegment.ParseList(System.Text.Encoding.UTF8.GetBytes(json)));

    [Fact]
    public void Database_yields_exactly_the_entries_above_an_index()
    {
        for (int seed = 0; seed < Seeds; seed++)
        {
            var random = new Random(seed);
            List<LogEntry> entries = CreateEntries(random, first: (ulong)random.Next(200, 260), random.Next(1, 80));
            byte[] file = WriteBolt(entries, pageSize: 1024 << random.Next(3), rowsPerPage: random.Next(2, 9));
            ulong after = (ulong)random.Next(190, 300);
            // The other header must do, even though the first gives the page size.
            bool isDamaged = random.Next(4) == 0;
            if (isDamaged) file[random.Next(16, 80)] ^= 1;
            BoltDatabase database = Open(file);
            Assert.Equal(isDamaged, database.HasDamagedHeader);
            Assert.Equal(Describe(entries.Where(each => each.Index > after)), Describe(database.ReadLog(after)));
        }
    }

    /// <summary>BoltDB has no checksums for values, so only the structure can be protected.</summary>
    [Fact]
    public void Flipped_bit_in_a_database_never_silently_drops_an_entry()
    {
        List<LogEntry> entries =
            [.. Enumerable.Range(1, 8).Select(static i => new LogEntry((ulong)i, 2, EntryType.Command, "x"u8.ToArray()))];
        const int PageSize = 1024, UsedBytes = 180;
        byte[] file = WriteBolt(entries, PageSize, rowsPerPage: 2);
        int rejected = 0;
        foreach (int bit in Enumerable.Range(0, 8 * file.Length).Where(static bit => bit / 8 % PageSize < UsedBytes))
        {
            file[bit / 8] ^= (byte)(1 << (bit % 8));
            try
            {
                var tail = new TailScan(snapshot: null);
                _ = tail.ListCommands(Open(file).ReadLog(after: 0)).Count();
                Assert.Equal(entries[^1].Index, tail.Position.Index);
            }
            catch (InvalidDataException)
            {
                rejected++;
            }

            file[bit / 8] ^= (byte)(1 << (bit % 8));
        }

        Assert.InRange(rejected, 3000, int.MaxValue);
    }

    [Fact]
    public void Truncated_database_is_damaged()
    {
        byte[] file = WriteBolt(CreateEntries(new Random(1), first: 1, 20), pageSize: 1024, rowsPerPage: 4);
        for (int length = 0; length < file.Length; length += 97)
            Assert.Throws<InvalidDataException>(() => Open(file[..length]).ReadLog(after: 0).Count());
    }

    [Fact]
    public void Term_may_fall_only_directly_behind_the_snapshot()
    {
        var tail = new TailScan(new SnapshotMeta("", Index: 10, Term: 3, ClusterConfiguration.Empty, 1, 0));
        Assert.Empty(tail.ListCommands([Entry(11, 2), Entry(12, 2)]));
        Assert.Equal((new ConsulPosition(3, 10, 10), (ulong?)11), (tail.Position, tail.StaleIndex));
        Assert.Throws<InvalidDataException>(() => tail.ListCommands([Entry(11, 3), Entry(12, 2)]).Count());
    }

    [Theory]
    [InlineData(3, EntryType.Command, "entry 2 is missing")]
    [InlineData(2, (EntryType)6, "of the Raft type 6")]
    [InlineData(2, EntryType.Configuration, "of the Raft type 5")]
    public void Tail_rejects_a_gap_or_an_unknown_entry(int index, EntryType type, string error) => Assert.Contains(
        error,
        Assert.Throws<InvalidDataException>(
            () => new TailScan(null).ListCommands([Entry(1, 1), Entry((ulong)index, 1, type)]).Count()).Message,
        StringComparison.Ordinal);

    [Fact]
    public void Checksum_has_the_standard_check_value() =>
        Assert.Equal(0x995DC9BBDF1939FA, Crc64Xz.Compute("6789"u8, Crc64Xz.Compute("12345"u8)));

    private static LogEntry Entry(ulong index, ulong term, EntryType type = EntryType.Command) => new(index, term, type, Data: default);

    private static BoltDatabase Open(byte[] file) => new(file.Length, (offset, size) => file.AsSpan((int)offset, size).ToArray());
}
