using System.Text;
using Consul.Fast.Consensus;
using Consul.Fast.Net.Platform;
using Consul.Fast.Storage.Import;
using Consul.Fast.Storage.Import.Core;
using Consul.Fast.Storage.Inspection;
using Consul.Fast.Storage.Log;
using Consul.Fast.Storage.Snapshots;

namespace Consul.Fast.Storage.Tests.Import;

/// <summary>Replays the recorded data directories of Consul, and compares the results with Consul's own snapshots.</summary>
public sealed class ConsulDirectoryTests : IDisposable
{
    private const string Snapshot = "snapshots/2-49-1798911717185/";
    private const string Sealed = "wal/00000000000000000053-0000000000000002.wal";
    private const string Unsealed = "wal/00000000000000000064-0000000000000003.wal";

    /// <summary>Consul creates this record only with the first virtual IP.</summary>
    private const string Counter = "free virtual IP \"counter\"";

    private readonly TemporaryDirectory _data = new();

    private string Raft => _data.Sub("raft");

    public void Dispose() => _data.Dispose();

    [Theory]
    [InlineData("1.16-bolt", "s1", "2 206 0", 1, "")]
    [InlineData("1.16-restored", "s1", "2 39 32", 1, "")]
    [InlineData("1.21-wal", "s1", "2 294 162", 1, "")]
    [InlineData("1.21-segments", "s1", "2 74 49", 1, "")]
    // Consul's snapshot loses this node's locality.
    [InlineData("1.21-full", "s1", "2 159 0", 1, "node \"ext\"")]
    [InlineData("1.21-rules", "s1", "2 52 0", 1, "")]
    [InlineData("1.21-deposed", "s2", "3 69 0", 3, Counter)]
    [InlineData("1.21-overruled", "s1", "3 67 0", 3, Counter)]
    [InlineData("1.21-leave", "s2", "3 548 0", 1, Counter)]
    public async Task Replay_reaches_Consuls_state(string recording, string server, string position, int servers, string difference)
    {
        ConsulRecording.Extract(recording, _data.Path, server);
        using ConsulDirectory consul = ConsulDirectory.Open(Raft);
        Assert.Equal(position, $"{consul.Position.Term} {consul.Position.Index} {consul.Position.SnapshotIndex}");
        Assert.Equal(servers, consul.ReadServers().Servers.Count);
        Assert.Equal(recording[..4], consul.FindVersion()?.ToString(2));
        Assert.True(DataLayout.UsesNewestApi(_data.Path));

        using ReadSnapshot replayed = consul.Replay(_data.Path);
        using ReadSnapshot expected = await SavedState.OpenAsync(ConsulRecording.GetSnapshot(recording), _data.Path);
        StateComparison comparison =
            StateComparison.Compare(ScratchState.Restore(expected.State), ScratchState.Restore(replayed.State), ignoreIndexes: true);
        Assert.Equal(difference, string.Join(", ", comparison.Shown.Select(static each => each.Record)));
        Assert.Empty(replayed.Warnings);
    }

    [Theory]
    [InlineData("log.jsonl.gz")]
    [InlineData("mesh-log.jsonl.gz")]
    [InlineData("peering-log-east.jsonl.gz")]
    [InlineData("peering-log-west.jsonl.gz", "entry 34 of the log sets the unknown field \"Partition\"")]
    public void Recorded_logs_are_understood_except_for_Enterprise_fields(string log, string errors = "")
    {
        var replay = new LogReplay(snapshot: null, version: null);
        IEnumerable<LogEntry> commands = RecordedCluster.ReadLog(log).Where(static entry => entry.Type == EntryType.Command);
        Assert.Equal(errors, string.Concat(commands.Select(entry => Record.Exception(() => replay.Apply(entry))?.Message)));
        Assert.NotEqual(0, replay.Capture().Tables.Nodes.Count);
    }

    /// <param name="offset">Where a bit is flipped; -1 deletes the file.</param>
    [Theory]
    [InlineData(Snapshot + "state.bin", 200, "state.bin is damaged")]
    [InlineData(Snapshot + "meta.json", 47, "meta.json is damaged")]
    [InlineData(Sealed, 5000, "0002.wal is damaged")]
    [InlineData(Sealed, -1, "0002.wal is missing")]
    [InlineData(Unsealed, 5000, "0003.wal is damaged")]
    [InlineData("wal/wal-meta.db", -1, "the log is missing")]
    public void Damage_is_reported_with_its_file(string file, int offset, string error)
    {
        string path = Path.Combine(ConsulRecording.Extract("1.21-segments", _data.Path), "raft", file);
        byte[] content = File.ReadAllBytes(path);
        File.Delete(path);
        if (offset >= 0) File.WriteAllBytes(path, [.. content[..offset], (byte)(content[offset] ^ 1), .. content[(offset + 1)..]]);
        Assert.Contains(error, Assert.Throws<InvalidDataException>(() => Replay().Dispose()).Message, StringComparison.Ordinal);
    }

    /// <summary>The log still has the write that the restore undid.</summary>
    [Fact]
    public void Older_snapshot_does_not_stand_in_for_that_of_a_restore()
    {
        ConsulRecording.Extract("1.16-restored", _data.Path);
        string latest = Directory.GetDirectories(Path.Combine(Raft, "snapshots"), "2-32-*").Single();
        Directory.Move(latest, latest + ".tmp");
        Assert.Contains(
            "entry 32 is missing", Assert.Throws<InvalidDataException>(() => Replay().Dispose()).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Missing_last_segment_gets_a_warning()
    {
        ConsulRecording.Extract("1.21-segments", _data.Path);
        File.Delete(Path.Combine(Raft, Unsealed));
        using ReadSnapshot replayed = Replay();
        Assert.Equal(63UL, replayed.Meta.Index);
        Assert.Contains("0003.wal is missing", Assert.Single(replayed.Warnings), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("2-9-1798911717999", true)]
    [InlineData("1-100-1798911717999", true)]
    [InlineData("2-49-1798911717184", true)]
    [InlineData("2-100-1798911717000", false)]
    public void Snapshot_without_metadata_is_skipped_only_for_a_newer_one(string name, bool isSkipped)
    {
        ConsulRecording.Extract("1.21-segments", _data.Path);
        Directory.CreateDirectory(Path.Combine(Raft, "snapshots", name));
        Exception? error = Record.Exception(() => Replay().Dispose());
        if (isSkipped) Assert.Null(error);
        else Assert.Contains(name, Assert.IsType<FileNotFoundException>(error).Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("1.22.3", "newer than 1.21")]
    [InlineData("1.9.17", "older than 1.10")]
    public void Untested_version_gets_a_warning(string version, string relation)
    {
        string database = Path.Combine(ConsulRecording.Extract("1.16-bolt", _data.Path), "raft", "raft.db");
        byte[] content = File.ReadAllBytes(database);
        while (content.AsSpan().IndexOf("1.16.3"u8) is >= 0 and var at) Encoding.ASCII.GetBytes(version).CopyTo(content, at);
        File.WriteAllBytes(database, content);
        using ReadSnapshot replayed = Replay();
        Assert.StartsWith($"Consul {version} is {relation}", Assert.Single(replayed.Warnings), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Reader_and_running_Consul_exclude_each_other()
    {
        string database = Path.Combine(ConsulRecording.Extract("1.16-restored", _data.Path), "raft", "raft.db");
        using (ConsulDirectory.Open(Raft)) Assert.Null(CurrentPlatform.Files.TryLock(database, out _));
        using IDisposable? consul = CurrentPlatform.Files.TryLock(database, out _);
        Assert.Throws<DataDirectoryInUseException>(() => ConsulDirectory.Open(Raft));
        using ReadSnapshot latest = await SavedState.OpenAsync(_data.Path, _data.Path);
        Assert.Equal(32UL, latest.Meta.Index);
    }

    [Fact]
    public void Peers_file_replaces_the_servers()
    {
        ConsulRecording.Extract("1.21-deposed", _data.Path, "s2");
        File.WriteAllText(Path.Combine(Raft, "peers.json"), """[{"id":"a","address":"10.0.0.1:8300"}]""");
        using ConsulDirectory consul = ConsulDirectory.Open(Raft);
        Assert.Equal(new RaftServer(Suffrage.Voter, "a", "10.0.0.1:8300"), Assert.Single(consul.ReadServers().Servers));
        Assert.Matches("omits 3 of Consul's 3 voters .* writes may be lost", consul.DescribeReplacedVoters());
    }

    [Fact]
    public void Directory_with_a_log_of_its_own_is_never_imported()
    {
        ConsulRecording.Extract("1.16-restored", _data.Path);
        Assert.Equal(
            (ImportStage.Pending, _data.Sub("raft-fast")), (DataLayout.GetStage(_data.Path), DataLayout.RaftDirectory(_data.Path)));
        Directory.CreateDirectory(Path.Combine(Raft, FasterRaftLog.DirectoryName));
        File.WriteAllText(Path.Combine(Raft, FasterRaftLog.DirectoryName, "0" + SegmentFiles.Suffix), "");
        Assert.Equal((ImportStage.None, Raft), (DataLayout.GetStage(_data.Path), DataLayout.RaftDirectory(_data.Path)));
        Assert.False(DataLayout.UsesNewestApi(_data.Path));
    }

    private ReadSnapshot Replay()
    {
        using ConsulDirectory consul = ConsulDirectory.Open(Raft);
        return consul.Replay(_data.Path);
    }
}
