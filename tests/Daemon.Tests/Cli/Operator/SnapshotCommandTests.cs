using System.Buffers;
using System.Text;
using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Cli.Snapshot;
using Consul.Fast.Net.MsgPack;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Snapshots;

namespace Consul.Fast.Daemon.Tests.Cli;

public sealed class SnapshotCommandTests
{
    [Fact]
    public async Task Inspect_prints_types_by_size()
    {
        string file = await Archive();
        CliRun run = await CliRun.Create("snapshot", "inspect", "-kvdetails", file);
        Assert.Equal("""
             ID           2-56-1795403247716
             Size         120
             Index        56
             Term         2
             Version      1

             Type       Count      Size
             ----       ----       ----
             KVS        3          110B
             Index      1          10B
             ----       ----       ----
             Total                 120B

             Key Name      Count      Size
             ----          ----       ----
             a/b           2          90B
             z             1          20B
             ----          ----       ----
             Total                    110B

            """, run.Out);
    }

    [Fact]
    public async Task Inspect_truncates_and_filters_keys()
    {
        string file = await Archive();
        Assert.Contains("\n a             2          90B\n", (await CliRun.Create("snapshot", "inspect", "-kvdetails", "-kvdepth=1", file)).Out);
        Assert.DoesNotContain("\n z ", (await CliRun.Create("snapshot", "inspect", "-kvdetails", "-kvfilter=a", file)).Out);
        Assert.DoesNotContain("Key Name", (await CliRun.Create("snapshot", "inspect", file)).Out);
        Assert.DoesNotContain("Key Name", (await CliRun.Create("snapshot", "inspect", "-kvdetails", "-kvfilter=none", file)).Out);
        Assert.Contains(
            "\"StatsKV\": null,", (await CliRun.Create("snapshot", "inspect", "-format=json", "-kvdetails", "-kvfilter=none", file)).Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Inspect_prints_json()
    {
        string json = (await CliRun.Create("snapshot", "inspect", "-format=json", await Archive())).Out;
        Assert.StartsWith("{\n   \"Meta\": {\n      \"ID\": \"2-56-1795403247716\",\n", json);
        Assert.Contains("\"StatsKV\": null,\n   \"TotalSize\": 120,\n   \"TotalSizeKV\": 0\n}\n", json);
    }

    [Theory]
    [InlineData("snapshot inspect", "Missing FILE argument\n")]
    [InlineData("snapshot inspect a b", "Too many arguments (expected 1, got 2)\n")]
    [InlineData("snapshot inspect nope", "Error opening snapshot file: open nope: no such file or directory\n")]
    [InlineData("snapshot inspect -format=zz nope", "Error opening snapshot file: open nope: no such file or directory\n")]
    [InlineData("snapshot restore nope", "Error opening snapshot file: open nope: no such file or directory\n")]
    [InlineData("snapshot save", "Missing FILE argument\n")]
    [InlineData("snapshot save -level=6 x", "Invalid -level 6: it must be between 0 and 5\n")]
    [InlineData("snapshot decode", "Missing FILE argument\n")]
    [InlineData("snapshot decode nope", "Error opening snapshot file: open nope: no such file or directory\n")]
    [InlineData("snapshot verify", "Missing FILE argument\n")]
    [InlineData("snapshot verify nope", "Error opening snapshot file: open nope: no such file or directory\n")]
    [InlineData("snapshot verify /", "Error verifying snapshot: there is no snapshot in /\n")]
    [InlineData("debug state-diff a", "Two snapshots are needed (expected 2 arguments, got 1)\n")]
    [InlineData("debug state-diff -limit=-1 a b", "Invalid limit: it must not be negative\n")]
    [InlineData("debug state-diff a b", "Error opening snapshot: open a: no such file or directory\n")]
    public async Task Invalid_usage_is_explained(string line, string error) =>
        Assert.Equal(new CliRun(1, "", error), await CliRun.Create(line.Split(' ')));

    [Fact]
    public async Task Verify_reports_snapshot_contents_and_warnings()
    {
        Assert.Equal(new CliRun(0, """
             ID         2-56-1795403247716
             Size       120
             Index      56
             Term       2

             keys       3
             index      1

            The snapshot is intact and can be restored

            """, ""), await CliRun.Create("snapshot", "verify", await Archive()));
        CliRun run = await CliRun.Create("snapshot", "verify", await Archive([.. State(), 2, 0x82, 0xa3, .. "Key"u8, 0xa1, (byte)'k', 0xa3, .. "New"u8, 0xc3]));
        Assert.Equal(2, run.Exit);
        Assert.Contains("\nWarning: keys: dropped unsupported fields: New\n", run.Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Verify_names_the_record_that_cannot_be_restored()
    {
        byte[] state = State();
        state[12] = 44;
        Assert.Equal(
            new CliRun(1, "", "Error verifying snapshot: Unrecognized msg type 44 (record at byte 12 of the state stream)\n"),
            await CliRun.Create("snapshot", "verify", await Archive(state)));
        Assert.StartsWith("Error verifying snapshot: the state stream ends inside", (await CliRun.Create("snapshot", "verify", await Archive(State()[..^3]))).Error);
    }

    [Fact]
    public async Task Decode_prints_a_line_for_each_record_including_unknown_ones()
    {
        byte[] entry = [22, 0xb0, 0xa4, .. "mesh"u8, 0x81, 0xa5, .. "Entry"u8, 0xa3, 0x81, 0xa0, 0xc3];
        byte[] unknown = [44, 0x82, 0xa1, (byte)'T', 0xaf, 1, .. new byte[12], 0xff, 0xff, 0xa1, (byte)'B', 0x92, 0xa1, 0xff, 0xc0];
        CliRun run = await CliRun.Create("snapshot", "decode", await Archive([.. State(), .. entry, .. unknown]));
        Assert.Equal((0, ""), (run.Exit, run.Error));
        string[] lines = run.Out.Split('\n');
        Assert.Matches("""^{"Data":{"Version":1,"ID":"2-56-1795403247716","Index":56,.*},"Type":"SnapshotHeader"}$""", lines[0]);
        Assert.Equal(
            [
                """{"Data":{"Key":"z","Value":"dnZ2dnY="},"Type":"KVS"}""", """{"Data":{"Key":"kvs"},"Type":"Index"}""",
                """{"Data":{"Entry":{"":true}},"Type":"ConfigEntry"}""",
                """{"Data":{"T":"0001-01-01T00:00:00Z","B":["/w==",null]},"Type":"Unknown(44)"}""", "",
            ],
            lines[3..]);
        Assert.StartsWith(
            "Error reading snapshot: the state stream ends inside", (await CliRun.Create("snapshot", "decode", await Archive(State()[..^3]))).Error);
    }

    [Fact]
    public async Task State_diff_lists_the_differences()
    {
        string one = await Archive(), other = await Archive(State("changed"));
        Assert.Equal(new CliRun(0, "The states are the same\n", ""), await CliRun.Create("debug", "state-diff", one, one));
        Assert.Equal(
            new CliRun(2, $"key \"changed\": only in {other}\nkey \"z\": only in {one}\n", ""), await CliRun.Create("debug", "state-diff", one, other));
        Assert.Equal(
            new CliRun(2, $"key \"changed\": only in {other}\n1 more\n", ""), await CliRun.Create("debug", "state-diff", "-limit=1", one, other));
    }

    [Fact]
    public async Task Restore_reports_skipped_records()
    {
        using StubAgent agent = new StubAgent().Respond("PUT /v1/snapshot", "skipped 2 of a\nskipped 1 of b\n");
        Assert.Equal(
            new CliRun(0, "Restored snapshot\n", "Warning: skipped 2 of a\nWarning: skipped 1 of b\n"),
            await agent.Run("snapshot", "restore", await Archive()));
    }

    [Fact]
    public async Task Save_deletes_a_snapshot_that_fails_verification()
    {
        using StubAgent agent = new StubAgent().Respond("GET /v1/snapshot", "no archive");
        string file = Path.Combine(Directory.CreateTempSubdirectory().FullName, "x.snap");
        CliRun run = await agent.Run("snapshot", "save", file);
        Assert.Equal(1, run.Exit);
        Assert.StartsWith("Error verifying snapshot file: ", run.Error);
        Assert.Empty(Directory.GetFiles(Path.GetDirectoryName(file)!));
    }

    [Fact]
    public async Task Save_names_the_file_that_it_cannot_write()
    {
        using StubAgent agent = new StubAgent().Respond("GET /v1/snapshot", "archive");
        CliRun run = await agent.Run("snapshot", "save", "/nonexistent/x.snap");
        Assert.Matches(
            "^Error writing unverified snapshot file: open /nonexistent/x\\.snap\\.unverified\\.tmp[0-9]+: no such file or directory\n$", run.Error);
    }

    [Theory]
    [InlineData(0, "0")]
    [InlineData(608, "608B")]
    [InlineData(1024, "1KB")]
    [InlineData(2662, "2.6KB")]
    [InlineData(1_572_864, "1.5MB")]
    public void Sizes_have_at_most_one_decimal(long bytes, string text) => Assert.Equal(text, SnapshotReport.Size(bytes));

    private static Task<string> Archive() => Archive(State());

    private static async Task<string> Archive(byte[] state)
    {
        string file = Path.Combine(Directory.CreateTempSubdirectory().FullName, "x.snap");
        await using FileStream output = File.Create(file);
        var meta = new SnapshotMeta("2-56-1795403247716", 56, 2, ClusterConfiguration.Empty, 1, state.Length);
        await SnapshotArchive.WriteAsync(output, meta, new MemoryStream(state));
        return file;
    }

    /// <summary>Builds a state with two keys under <c>a/b</c>, one other key and one index row.</summary>
    private static byte[] State(string last = "z")
    {
        var buffer = new ArrayBufferWriter<byte>();
        var writer = new MsgPackWriter(buffer);
        writer.WriteMapHeader(1);
        writer.WriteString("LastIndex");
        writer.WriteUInt64(56);
        foreach ((string key, int value) in (ReadOnlySpan<(string, int)>)[("a/b/c", 20), ("a/b/d", 20), (last, 5)])
        {
            writer.WriteRaw([(byte)CommandType.Kvs]);
            writer.WriteMapHeader(2);
            writer.WriteString("Key");
            writer.WriteString(key);
            writer.WriteString("Value");
            writer.WriteBytes(Encoding.ASCII.GetBytes(new string('v', value)));
        }

        writer.WriteRaw([(byte)CommandType.Index]);
        writer.WriteMapHeader(1);
        writer.WriteString("Key");
        writer.WriteString("kvs");
        return buffer.WrittenSpan.ToArray();
    }
}
