using System.Net;
using Consul.Fast.Gossip.Core.Options;
using Consul.Fast.Gossip.Node;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Gossip.Tests.Node;

/// <summary>Tests the Serf snapshot file across node restarts, with a fake clock.</summary>
public sealed class SnapshotTests : IDisposable
{
    private static readonly IPEndPoint s_a = new(IPAddress.Parse("10.0.0.1"), 7946);
    private static readonly IPEndPoint s_b = new(IPAddress.Parse("fd00::2"), 8301);
    private static readonly TimeSpan s_writeInterval = TimeSpan.FromMilliseconds(500);
    private readonly string _folder = Directory.CreateTempSubdirectory("gossip-snapshot-").FullName;
    private readonly FakeTimeProvider _time = new();
    private readonly ILogger _log;

    public SnapshotTests(ITestOutputHelper output) => _log = new TestLog(output).For("snapshot");

    private string File1 => Path.Combine(_folder, "serf", "local.snapshot");

    private string Text => File.ReadAllText(File1);

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task Members_and_clocks_survive_a_restart()
    {
        await using (Snapshot first = Open())
        {
            Assert.Empty(first.Previous);
            first.Alive("a", s_a);
            first.Alive("b with spaces", s_b);
            first.Alive("c", s_a);
            first.NotAlive("c");
            first.NoteClocks(new LamportTimes(5, 6, 7));
        }

        Assert.Equal(
            "alive: a 10.0.0.1:7946\nalive: b with spaces [fd00::2]:8301\nalive: c 10.0.0.1:7946\nnot-alive: c\n"
            + "clock: 5\nevent-clock: 6\nquery-clock: 7\n",
            Text);
        await using Snapshot second = Open();
        Assert.Equal(new LamportTimes(5, 6, 7), second.Clocks);
        Assert.Equal([new("a", s_a), new("b with spaces", s_b)], second.Previous);
    }

    [Fact]
    public async Task Lines_are_written_twice_a_second_and_clocks_only_when_grown()
    {
        await using Snapshot snapshot = Open();
        snapshot.NoteClocks(new LamportTimes(1, 0, 0));
        snapshot.NoteClocks(new LamportTimes(2, 0, 0));
        Assert.Equal("", Text);
        await FireAsync(snapshot);
        await FireAsync(snapshot);
        Assert.Equal("clock: 2\n", Text);
    }

    [Fact]
    public async Task Only_the_first_peer_is_written_before_the_interval_ends()
    {
        await using Snapshot snapshot = Open();
        foreach (string name in (string[])["local", "first", "second"])
        {
            snapshot.Alive(name, s_a);
            await snapshot.WaitForWritesAsync();
        }

        Assert.Equal("alive: local 10.0.0.1:7946\nalive: first 10.0.0.1:7946\n", Text);
    }

    [Fact]
    public async Task After_leave_only_clocks_are_written_and_members_are_forgotten()
    {
        await using (Snapshot first = Open())
        {
            first.Alive("a", s_a);
            first.NoteClocks(new LamportTimes(3, 3, 3));
            await first.LeaveAsync();
            Assert.EndsWith("leave\nclock: 3\nevent-clock: 3\nquery-clock: 3\n", Text, StringComparison.Ordinal);
            first.NotAlive("a");
            first.Alive("b", s_b);
            first.NoteClocks(new LamportTimes(4, 3, 3));
        }

        Assert.EndsWith("query-clock: 3\nclock: 4\n", Text, StringComparison.Ordinal);
        await using (Snapshot rejoining = Snapshot.Open(File1, rejoinAfterLeave: true, _log, _time))
        {
            Assert.Equal(["a"], rejoining.Previous.Select(static pair => pair.Key));
        }

        await using Snapshot second = Open();
        Assert.Empty(second.Previous);
        Assert.Equal(new LamportTimes(4, 3, 3), second.Clocks);
    }

    [Fact]
    public async Task A_corrupt_file_loses_only_its_corrupt_lines()
    {
        Directory.CreateDirectory(Path.GetDirectoryName(File1)!);
        byte[] text =
        [
            .. "alive: a 10.0.0.1:7946\n"u8, 0xff, 0xfe, 0x00, (byte)'\n', .. "alive: nowhere\nclock: -1\nclock: 9\nalive: b 1.2.3.4:0\n\n"u8,
            .. "# comment\ncoordinate: {}\nsomething: else\nevent-clock: 99999999999999999999999\nalive: cut 10.0.0"u8,
        ];
        File.WriteAllBytes(File1, text);
        await using (Snapshot snapshot = Open())
        {
            Assert.Equal(["a"], snapshot.Previous.Select(static pair => pair.Key));
            Assert.Equal(new LamportTimes(9, 0, 0), snapshot.Clocks);
            snapshot.Alive("d", s_a);
        }

        Assert.EndsWith("event-clock: 99999999999999999999999\nalive: d 10.0.0.1:7946\n", Text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_large_file_is_compacted()
    {
        await using Snapshot snapshot = Open();
        snapshot.Alive("stays", s_b);
        snapshot.NoteClocks(new LamportTimes(1, 2, 3));
        // Each write adds 36 KB, so the fourth exceeds the file's size limit.
        for (int write = 0; write < 4; write++)
        {
            for (int i = 0; i < 1000; i++)
            {
                snapshot.Alive("a", s_a);
                snapshot.NotAlive("a");
            }

            await FireAsync(snapshot);
        }

        Assert.Equal("alive: stays [fd00::2]:8301\nclock: 1\nevent-clock: 2\nquery-clock: 3\n", Text);
        snapshot.Alive("a", s_a);
        await FireAsync(snapshot);
        Assert.EndsWith("alive: a 10.0.0.1:7946\n", Text, StringComparison.Ordinal);
        Assert.False(File.Exists(File1 + ".compact"));
    }

    [Fact]
    public async Task A_failed_write_is_retried_after_a_backoff()
    {
        // A directory at the temporary file's path makes the compaction fail.
        await using Snapshot snapshot = Open();
        Directory.CreateDirectory(File1 + ".compact");
        for (int i = 0; i < 6000; i++) snapshot.Alive("a", s_a);
        await FireAsync(snapshot);
        string before = Text;
        snapshot.Alive("b", s_b);
        await FireAsync(snapshot);
        Directory.Delete(File1 + ".compact");
        // With the two write intervals, 29 s pass after the failure.
        _time.Advance(TimeSpan.FromSeconds(28));
        await FireAsync(snapshot);
        Assert.Equal(before, Text);
        _time.Advance(TimeSpan.FromSeconds(2));
        await FireAsync(snapshot);
        Assert.StartsWith("alive: a 10.0.0.1:7946\nalive: b [fd00::2]:8301\nclock", Text, StringComparison.Ordinal);
    }

    [Fact]
    public void An_unusable_path_is_reported()
    {
        Directory.CreateDirectory(File1);
        IOException ex = Assert.Throws<IOException>(() => Open());
        Assert.StartsWith("failed to open snapshot: ", ex.Message, StringComparison.Ordinal);
        string below = Path.Combine(_folder, "file");
        File.WriteAllText(below, "");
        below = Path.Combine(below, "snapshot");
        ex = Assert.Throws<IOException>(() => Snapshot.Open(below, rejoinAfterLeave: false, _log));
        Assert.Equal($"failed to open snapshot: open {below}: file exists", ex.Message);
    }

    private Task FireAsync(Snapshot snapshot)
    {
        _time.Advance(s_writeInterval);
        return snapshot.WaitForWritesAsync();
    }

    private Snapshot Open() => Snapshot.Open(File1, rejoinAfterLeave: false, _log, _time);
}
