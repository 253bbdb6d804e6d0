using System.Text.Json.Nodes;
using Consul.Fast.Consensus;
using Consul.Fast.Storage.Files;
using Consul.Fast.Storage.Log;
using Consul.Fast.Storage.Snapshots;
using Consul.Fast.Storage.Tests.Log;

namespace Consul.Fast.Storage.Tests.Snapshots;

/// <summary>Which format a snapshot gets, and the edge cases of the FASTER layout.</summary>
public sealed class SnapshotFormatTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();
    private ulong _index;

    public void Dispose() => _directory.Dispose();

    [Fact]
    public async Task Older_directory_is_raised_by_its_next_snapshot_and_reads_both_formats()
    {
        FileSnapshotStore store = OpenStore();
        SnapshotMeta flat = await SaveAsync(store, 1000);
        FlatSnapshots.Convert(store, flat);
        string version = _directory.Sub(FormatVersion.FileName);
        await File.WriteAllTextAsync(version, "6 1f3c07aa\n");
        store = OpenStore();
        Assert.Equal("6 1f3c07aa\n", await File.ReadAllTextAsync(version));
        SnapshotMeta faster = await SaveAsync(store, 1000);

        Assert.Equal("7 1f3c07aa 4\n", await File.ReadAllTextAsync(version));
        Assert.Equal([StateFormat.Faster, StateFormat.Flat], OpenStore().List().Select(ReadFormat));
        foreach (SnapshotMeta meta in (SnapshotMeta[])[flat, faster])
        {
            await using Stream state = OpenStore().Open(meta);
            AssertHolds(meta, state);
            using ReadSnapshot saved = await SavedState.OpenAsync(GetPath(meta, ""), _directory.Path);
            AssertHolds(meta, saved.State);
            using ReadSnapshot named = await SavedState.OpenAsync(GetPath(meta, "state.lz4"), _directory.Path);
            AssertHolds(meta, named.State);
        }
    }

    [Fact]
    public async Task Spare_file_of_the_flat_format_is_overwritten_with_the_new_format()
    {
        var store = new FileSnapshotStore(_directory.Path, TimeProvider.System, retained: 1);
        FlatSnapshots.Convert(store, await SaveAsync(store, 2 * (int)LargeFile.Small));
        await SaveAsync(store, 1);
        SnapshotMeta meta = await SaveAsync(store, 300_000);

        Assert.Equal(StateFormat.Faster, ReadFormat(Assert.Single(store.List())));
        await using Stream state = store.Open(meta);
        AssertHolds(meta, state);
    }

    [Fact]
    public async Task Reader_of_the_first_metadata_version_rejects_the_new_format_by_its_version()
    {
        SnapshotMeta meta = await SaveAsync(OpenStore(), 1);
        byte[] stored = await File.ReadAllBytesAsync(GetPath(meta, FileSnapshotStore.MetaFile));

        Assert.Equal("unsupported snapshot version 2", Assert.Throws<InvalidDataException>(() => SnapshotMetaJson.Decode(stored)).Message);
        Assert.Equal(1, (int)JsonNode.Parse(SnapshotArchive.EncodeMeta(meta))!["Version"]!);
    }

    /// <summary>The sizes put the end of the last block, and of the trailer, at each position around the first page's end.</summary>
    [Fact]
    public void Block_and_trailer_may_end_anywhere_around_a_page_boundary()
    {
        int page = FasterLayout.Geometry.PageSize;
        int overhead = (int)LogGeometry.FirstAddress + page / BlockStream.BlockSize * (LogGeometry.Overhead + FasterLayout.BlockHeaderSize);
        byte[] state = LogFixture.Bytes(page, seed: 1);
        for (int end = -70; end <= 10; end++) AssertRoundTrip(state[..(page - overhead + end)]);
    }

    /// <summary>A run of zeros shortens the first block, so that a block of one byte follows at each position around the gap.</summary>
    [Fact]
    public void Smallest_block_may_start_anywhere_around_a_page_boundary()
    {
        var ends = new HashSet<long>();
        byte[] state = LogFixture.Bytes(FasterLayout.Geometry.PageSize + 1, seed: 1);
        for (int zeros = 1180; zeros < 1310; zeros += 2)
        {
            state.AsSpan(0, zeros).Clear();
            ends.Add(AssertRoundTrip(state) - FasterLayout.Geometry.PageSize);
        }

        // The small block's frame is as long as the trailer's. One file ends with both in the second page, and one with neither.
        Assert.Contains(2 * FasterLayout.TrailerSize, ends);
        Assert.Contains(ends, end => end <= 0);
    }

    [Fact]
    public void Damage_in_a_later_page_is_reported_at_its_frame()
    {
        int page = FasterLayout.Geometry.PageSize;
        AssertRoundTrip(LogFixture.Bytes(3 * page, seed: 1));
        using (var file = File.OpenHandle(LoneFile, access: FileAccess.Write)) RandomAccess.Write(file, new byte[16], 2 * page + 40);
        using var reader = BlockReader.Open(LoneFile);

        var error = Assert.Throws<InvalidDataException>(() => reader.CopyTo(Stream.Null));
        Assert.Equal($"snapshot file {LoneFile} is damaged at byte {2 * page}: a frame has a wrong checksum", error.Message);
    }

    [Theory]
    [InlineData(100)]
    [InlineData(10_000)]
    public void Failed_write_is_returned_and_nothing_is_written_after_it(int size)
    {
        var files = new FullDisk();
        var tail = new LogTail(LogGeometry.FirstAddress, 0, 0);
        using var frames = new FrameWriter(files, new LogGeometry(LogFixture.PageSize), LogFixture.PageSize, salt: 0, tail);

        Assert.Same(files.Error, frames.Write(1, new(new byte[size])));
        Assert.Same(files.Error, frames.Write(1, new(new byte[size])));
        Assert.Equal((1, tail), (files.Writes, frames.Tail));
    }

    private string LoneFile => _directory.Sub("state");

    /// <returns>The length of the file.</returns>
    private long AssertRoundTrip(byte[] state)
    {
        using (var writer = BlockWriter.Create(LoneFile))
        {
            writer.Write(state);
            writer.Complete();
        }
        Assert.Null(BlockStream.FindEndError(LoneFile, state.Length));
        using var reader = BlockReader.Open(LoneFile);
        AssertHolds(state, reader);
        return new FileInfo(LoneFile).Length;
    }

    private static void AssertHolds(SnapshotMeta meta, Stream state) =>
        AssertHolds(LogFixture.Bytes((int)meta.Size, (int)meta.Index), state);

    private static void AssertHolds(byte[] expected, Stream state)
    {
        using var read = new MemoryStream();
        state.CopyTo(read);
        Assert.True(read.ToArray().AsSpan().SequenceEqual(expected));
    }

    private FileSnapshotStore OpenStore() => new(_directory.Path, TimeProvider.System);

    private async Task<SnapshotMeta> SaveAsync(FileSnapshotStore store, int size)
    {
        await using ISnapshotSink sink = store.Create(++_index, 1, ClusterConfiguration.Empty, 1);
        await sink.Stream.WriteAsync(LogFixture.Bytes(size, (int)_index));
        return await sink.CommitAsync();
    }

    /// <summary>Returns the format of the state file, with which the metadata must agree.</summary>
    private StateFormat ReadFormat(SnapshotMeta meta)
    {
        byte format = File.ReadAllBytes(GetPath(meta, FileSnapshotStore.StateFile))[BlockStream.MarkSize - 1];
        Assert.Equal(format, (int)JsonNode.Parse(File.ReadAllText(GetPath(meta, FileSnapshotStore.MetaFile)))!["Version"]!);
        return (StateFormat)format;
    }

    private string GetPath(SnapshotMeta meta, string file) => Path.Combine(_directory.Path, FileSnapshotStore.DirectoryName, meta.Id, file);

    private sealed class FullDisk : ILogFiles
    {
        public IOException Error { get; } = new("no space left on device");

        public int Writes { get; private set; }

        public void Write(long address, ReadOnlySpan<byte> bytes)
        {
            Writes++;
            throw Error;
        }
    }
}
