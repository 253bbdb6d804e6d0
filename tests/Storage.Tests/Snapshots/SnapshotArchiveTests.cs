using System.Formats.Tar;
using System.IO.Compression;
using System.Security.Cryptography;
using System.Text;
using Consul.Fast.Consensus;
using Consul.Fast.Storage.Snapshots;

namespace Consul.Fast.Storage.Tests.Snapshots;

public sealed class SnapshotArchiveTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();
    private readonly byte[] _recorded = File.ReadAllBytes(Path.Combine(AppContext.BaseDirectory, "Vectors", "snapshot.tgz"));

    public void Dispose() => _directory.Dispose();

    [Fact]
    public async Task Recorded_archive_is_read_and_verified()
    {
        using var snapshot = await ReadAsync(_recorded);

        Assert.Equal(("2-65-1795401930268", 65UL, 2UL, 1UL, 21135L), (
            snapshot.Meta.Id, snapshot.Meta.Index, snapshot.Meta.Term, snapshot.Meta.ConfigurationIndex, snapshot.Meta.Size));
        Assert.Equal(3, snapshot.Meta.Configuration.Servers.Count);
        Assert.Equal(
            new RaftServer(Suffrage.Voter, "00000002-1111-2222-3333-444444444442", "127.0.0.72:38300"),
            snapshot.Meta.Configuration.Servers[1]);
        Assert.Equal(
            "1086e3953da5e7e8c3b4529bf4436d36043a75fe7d7beb8b41aa0a395724ba56",
            Convert.ToHexStringLower(SHA256.HashData(Read(snapshot.State))));
    }

    [Fact]
    public async Task Archive_written_from_a_recorded_one_has_the_same_members_byte_for_byte()
    {
        using var snapshot = await ReadAsync(_recorded);
        using var written = new MemoryStream();
        await SnapshotArchive.WriteAsync(written, snapshot.Meta, snapshot.State);

        Assert.Equal(Texts(_recorded), Texts(written.ToArray()));
    }

    [Fact]
    public async Task Member_names_modes_and_order_are_those_of_the_format()
    {
        var archive = await WriteAsync(1000);

        Assert.Equal(
            ["meta.json RegularFile 600", "state.bin RegularFile 600", "SHA256SUMS RegularFile 600"],
            Entries(archive).Select(e => $"{e.Name} {e.EntryType} {Convert.ToString((int)e.Mode, 8)}"));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(512)]
    [InlineData(3_000_000)]
    public async Task State_of_any_size_round_trips_and_the_temp_file_is_deleted(int size)
    {
        var archive = await WriteAsync(size);

        using (var snapshot = await ReadAsync(archive))
        {
            Assert.Equal(State(size), Read(snapshot.State));
            // The file has no name, so a killed process leaves nothing behind.
            Assert.Empty(Directory.GetFiles(_directory.Path));
        }
        Assert.Empty(Directory.GetFiles(_directory.Path));
    }

    [Theory]
    [InlineData(999)]
    [InlineData(1001)]
    [InlineData(2000)]
    public async Task State_size_that_differs_from_the_metadata_is_rejected(int size)
    {
        await Assert.ThrowsAsync<InvalidDataException>(() =>
            SnapshotArchive.WriteAsync(new MemoryStream(), Meta(1000), new MemoryStream(State(size))));
    }

    [Fact]
    public async Task Truncated_archive_is_rejected()
    {
        for (var length = 0; length < _recorded.Length; length += length < 20 ? 1 : 37)
            await AssertRejectedAsync(_recorded[..length]);
        Assert.Empty(Directory.GetFiles(_directory.Path));
    }

    [Fact]
    public async Task Archive_with_a_changed_byte_is_rejected()
    {
        // Skip the gzip header, whose timestamp and OS fields are not checked.
        for (var at = 10; at < _recorded.Length; at += 53)
        {
            var changed = _recorded.ToArray();
            changed[at] ^= 1;
            await AssertRejectedAsync(changed);
        }
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    [InlineData(8)]
    [InlineData(10_000)]
    public async Task Data_after_the_archive_is_rejected(int bytes)
    {
        await AssertRejectedAsync([.. _recorded, .. new byte[bytes]]);
        await AssertRejectedAsync([.. _recorded, .. State(bytes)]);
    }

    [Fact]
    public async Task Second_gzip_stream_is_rejected()
    {
        var error = await AssertRejectedAsync([.. _recorded, .. _recorded]);
        Assert.EndsWith("unread uncompressed bytes remain", error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", "failed to decompress snapshot: EOF")]
    [InlineData("abc", "failed to decompress snapshot: unexpected EOF")]
    [InlineData("not a snapshot at all", "failed to decompress snapshot: gzip: invalid header")]
    public async Task Uncompressed_input_is_rejected_with_the_Consul_error(string input, string expected)
    {
        Assert.Equal(expected, (await AssertRejectedAsync(Encoding.ASCII.GetBytes(input))).Message);
    }

    [Theory]
    [InlineData("other.txt", "unexpected file \"other.txt\" in snapshot")]
    [InlineData("meta.json", "file \"meta.json\" appears twice in snapshot")]
    [InlineData("SHA256SUMS", "file \"SHA256SUMS\" appears twice in snapshot")]
    public async Task Unexpected_or_duplicate_file_is_rejected(string name, string expected)
    {
        var members = Members(_recorded).Append((name, "x"u8.ToArray()));
        Assert.EndsWith(expected, (await AssertRejectedAsync(Pack(members))).Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("meta.json", "hash check failed for \"meta.json\"")]
    [InlineData("state.bin", "hash check failed for \"state.bin\"")]
    [InlineData("SHA256SUMS", "file missing for \"meta.json\"")]
    public async Task Missing_member_fails_the_integrity_check(string name, string expected)
    {
        var error = await AssertRejectedAsync(Pack(Members(_recorded).Where(m => m.Name != name)));
        Assert.Equal("failed to read snapshot file: failed checking integrity of snapshot: " + expected, error.Message);
    }

    [Fact]
    public async Task Archive_without_members_fails_the_integrity_check()
    {
        var error = await AssertRejectedAsync([0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 0, 3, 3, 0, 0, 0, 0, 0, 0, 0, 0, 0]);
        Assert.EndsWith("failed checking integrity of snapshot: file missing for \"meta.json\"", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Hash_failure_is_reported_before_trailing_data()
    {
        var members = Members(_recorded).Select(m => m.Name != "state.bin" ? m : (m.Name, (byte[])[.. m.Content, (byte)'x']));
        var padded = Pack(members, padding: 4096);
        Assert.EndsWith("hash check failed for \"state.bin\"", (await AssertRejectedAsync(padded)).Message, StringComparison.Ordinal);
        Assert.EndsWith("unread uncompressed bytes remain", (await AssertRejectedAsync(Pack(Members(_recorded), 4096))).Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(100, "failed reading snapshot")]
    [InlineData(600, "failed to read snapshot metadata")]
    [InlineData(3000, "failed to read or write snapshot data")]
    public async Task Truncated_archive_error_names_the_unreadable_part(int length, string expected)
    {
        var error = await AssertRejectedAsync(Compress(Decompress(_recorded)[..length]));
        Assert.Equal($"failed to read snapshot file: {expected}: unexpected EOF", error.Message);
    }

    [Theory]
    [InlineData("", "$")]
    [InlineData("{\"ID\":\"x", "$.ID")]
    [InlineData("[]", "$")]
    [InlineData("{\"Index\":-1}", "$.Index")]
    [InlineData("{\"Peers\":\"YWE*\"}", "$.Peers")]
    [InlineData("{\"Configuration\":{\"Servers\":[{},{\"ID\":5}]}}", "$.Configuration.Servers[1].ID")]
    public async Task Invalid_metadata_is_reported_with_its_field(string json, string path)
    {
        var members = Members(_recorded).Select(m => m.Name != "meta.json" ? m : (m.Name, Encoding.ASCII.GetBytes(json)));
        string error = (await AssertRejectedAsync(Pack(members))).Message;
        Assert.StartsWith("failed to read snapshot file: failed to decode snapshot metadata: ", error, StringComparison.Ordinal);
        Assert.Contains($"Path: {path} ", error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(512)]
    [InlineData(9000)]
    public async Task Bytes_after_the_end_of_the_tar_are_counted(int bytes)
    {
        Assert.Equal($"{bytes} unread uncompressed bytes remain", (await AssertRejectedAsync(Pack(Members(_recorded), bytes))).Message);
    }

    [Fact]
    public async Task Temp_file_creation_failure_is_reported_with_the_Consul_error()
    {
        var ex = await Assert.ThrowsAsync<SnapshotFileException>(() =>
            SnapshotArchive.ReadAsync(new MemoryStream(_recorded), Path.Combine(_directory.Path, "missing")));
        Assert.Equal("failed to create temp snapshot file: no such file or directory", ex.Message);
    }

    [Theory]
    [InlineData("meta.json")]
    [InlineData("state.bin")]
    public async Task File_without_a_checksum_is_rejected(string name)
    {
        var members = Members(_recorded);
        var sums = Encoding.ASCII.GetString(members[2].Content).Split('\n').Where(l => !l.Contains(name, StringComparison.Ordinal));
        members[2] = ("SHA256SUMS", Encoding.ASCII.GetBytes(string.Join('\n', sums)));
        Assert.Contains($"file missing for \"{name}\"", (await AssertRejectedAsync(Pack(members))).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Changed_state_fails_its_hash()
    {
        var members = Members(_recorded).Select(m => m.Name != "state.bin" ? m : (m.Name, m.Content.Reverse().ToArray()));
        var error = await AssertRejectedAsync(Pack(members));
        Assert.EndsWith("integrity of snapshot: hash check failed for \"state.bin\"", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Unknown_version_is_rejected()
    {
        var members = Members(_recorded).Select(m => m.Name != "meta.json" ? m : (m.Name, "{\"Version\":2}"u8.ToArray()));
        var error = await AssertRejectedAsync(Pack(members));
        Assert.Contains("unsupported snapshot version 2", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Oldest_version_takes_its_configuration_from_the_peers()
    {
        var meta = SnapshotMetaJson.Decode("""{"Version":0,"ID":"1-2-3","Index":2,"Term":1,"Peers":"kqNhOjGjYjoy","Size":5}"""u8);

        Assert.Equal(
            [new RaftServer(Suffrage.Voter, "a:1", "a:1"), new RaftServer(Suffrage.Voter, "b:2", "b:2")],
            meta.Configuration.Servers);
    }

    private async Task<InvalidDataException> AssertRejectedAsync(byte[] archive) =>
        await Assert.ThrowsAsync<InvalidDataException>(() => ReadAsync(archive));

    private Task<ReadSnapshot> ReadAsync(byte[] archive) => SnapshotArchive.ReadAsync(new MemoryStream(archive), _directory.Path);

    private static async Task<byte[]> WriteAsync(int size)
    {
        using var output = new MemoryStream();
        await SnapshotArchive.WriteAsync(output, Meta(size), new MemoryStream(State(size)));
        return output.ToArray();
    }

    private static SnapshotMeta Meta(int size) => new("1-2-3", 2, 1, ClusterConfiguration.Empty, 1, size);

    private static byte[] State(int size)
    {
        var state = new byte[size];
        new Random(size).NextBytes(state);
        return state;
    }

    private static byte[] Read(Stream stream)
    {
        using var copy = new MemoryStream();
        stream.CopyTo(copy);
        return copy.ToArray();
    }

    private static List<TarEntry> Entries(byte[] archive)
    {
        using var tar = new TarReader(new GZipStream(new MemoryStream(archive), CompressionMode.Decompress));
        var entries = new List<TarEntry>();
        while (tar.GetNextEntry(copyData: true) is { } entry) entries.Add(entry);
        return entries;
    }

    private static List<(string Name, byte[] Content)> Members(byte[] archive) =>
        [.. Entries(archive).Select(e => (e.Name, e.DataStream is null ? [] : Read(e.DataStream)))];

    private static IEnumerable<string> Texts(byte[] archive) => Members(archive).Select(m => $"{m.Name} {Convert.ToHexString(m.Content)}");

    /// <param name="padding">The number of zero bytes to append after the tar archive, inside the gzip stream.</param>
    private static byte[] Pack(IEnumerable<(string Name, byte[] Content)> members, int padding = 0)
    {
        using var output = new MemoryStream();
        using (var tar = new TarWriter(output, TarEntryFormat.Ustar, leaveOpen: true))
        {
            foreach (var (name, content) in members)
                tar.WriteEntry(new UstarTarEntry(TarEntryType.RegularFile, name) { DataStream = new MemoryStream(content) });
        }
        output.Write(new byte[padding]);
        return Compress(output.ToArray());
    }

    private static byte[] Compress(byte[] content)
    {
        using var output = new MemoryStream();
        using (var gzip = new GZipStream(output, CompressionMode.Compress)) gzip.Write(content);
        return output.ToArray();
    }

    private static byte[] Decompress(byte[] compressed) =>
        Read(new GZipStream(new MemoryStream(compressed), CompressionMode.Decompress));
}
