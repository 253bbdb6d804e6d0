using System.Diagnostics;
using Consul.Fast.Consensus;
using Consul.Fast.Storage.Files;
using Consul.Fast.Storage.Log;
using Consul.Fast.Storage.Snapshots;
using Consul.Fast.Storage.Tests.Log;
using Microsoft.Win32.SafeHandles;

namespace Consul.Fast.Storage.Tests.Files;

public sealed class GradualDeleterTests : IDisposable
{
    private const long Step = GradualDeleter.SmallestStep;
    private const long Large = LargeFile.Small + 1;

    private readonly TemporaryDirectory _directory = new();
    private readonly GradualDeleter _deleter;
    private long _free = long.MaxValue;
    private int _starts;

    public GradualDeleterTests() => _deleter = new GradualDeleter(_ => _free, _ => _starts++);

    public void Dispose() => _directory.Dispose();

    [Fact]
    public void File_is_unlinked_immediately_and_truncated_in_steps()
    {
        string path = Create("a");
        _deleter.Delete(path);
        Assert.False(File.Exists(path));

        var lengths = new List<long>();
        while (_deleter.Step()) lengths.Add(Assert.Single(HeldFiles.LengthsIn(_directory.Path)));
        Assert.Equal([Large - Step, Large - (2 * Step), Large - (3 * Step), 1], lengths);
        Assert.Empty(HeldFiles.In(_directory.Path));
    }

    [Fact]
    public void Files_share_one_deletion_loop_which_restarts_after_going_idle()
    {
        _deleter.Delete(Create("a"));
        _deleter.Delete(Create("b"));
        Assert.Equal((1, 10), (_starts, StepsToTheEnd()));
        _deleter.Delete(Create("c"));
        Assert.Equal((2, 5), (_starts, StepsToTheEnd()));
    }

    [Fact]
    public void Step_size_grows_with_the_pending_bytes()
    {
        _deleter.Delete(Create("a", 3 * GradualDeleter.Parts * Step));
        _deleter.Step();
        Assert.Equal([3 * (GradualDeleter.Parts - 1) * Step], HeldFiles.LengthsIn(_directory.Path));
    }

    [Fact]
    public void Small_and_missing_files_are_not_queued()
    {
        string path = Create("a", LargeFile.Small);
        _deleter.Delete(path);
        _deleter.Delete(_directory.Sub("missing"));
        AssertDeletedImmediately(path);
    }

    [Fact]
    public void Space_is_freed_immediately_on_a_nearly_full_disk()
    {
        _free = GradualDeleter.Reserve + (2 * Large) - 1;
        _deleter.Delete(Create("held"));
        _deleter.Delete(Create("one too many"));
        Assert.Equal([Large], HeldFiles.LengthsIn(_directory.Path));
        Assert.Equal(5, StepsToTheEnd());
    }

    [Fact]
    public void An_open_file_is_not_truncated_and_does_not_block_other_files()
    {
        string path = Create("read");
        using (SafeFileHandle reader = File.OpenHandle(path, share: FileShare.ReadWrite | FileShare.Delete))
        {
            _deleter.Delete(path);
            _deleter.Delete(Create("other"));
            for (int i = 0; i < 20; i++) Assert.True(_deleter.Step());
            Assert.Equal((Large, Large), (RandomAccess.GetLength(reader), _deleter.Held));
        }
        StepsToTheEnd();
        Assert.Empty(HeldFiles.In(_directory.Path));
    }

    [Fact]
    public async Task A_hard_linked_file_is_not_truncated()
    {
        (string path, string backup) = (Create("a"), _directory.Sub("backup"));
        using Process link = Process.Start("ln", [path, backup]);
        await link.WaitForExitAsync();
        _deleter.Delete(path);
        AssertDeletedImmediately(path);
        Assert.Equal(Large, new FileInfo(backup).Length);
    }

    [Fact]
    public void Symlink_targets_are_not_truncated()
    {
        Directory.CreateDirectory(_directory.Sub("elsewhere"));
        string target = Create("elsewhere/a");
        (string toFile, string toDirectory) = (_directory.Sub("file"), _directory.Sub("directory"));
        File.CreateSymbolicLink(toFile, target);
        Directory.CreateSymbolicLink(toDirectory, _directory.Sub("elsewhere"));
        _deleter.Delete(toFile);
        _deleter.DeleteDirectory(toDirectory);
        AssertDeletedImmediately(toFile);
        AssertDeletedImmediately(toDirectory);
        Assert.Equal(Large, new FileInfo(target).Length);
    }

    [Fact]
    public void A_directory_is_deleted_recursively()
    {
        Directory.CreateDirectory(_directory.Sub("d/below"));
        Create("d/large");
        Create("d/below/small", 1);
        _deleter.DeleteDirectory(_directory.Sub("d"));
        Assert.Equal((false, 5), (Path.Exists(_directory.Sub("d")), StepsToTheEnd()));
    }

    [Fact]
    public async Task Old_segments_and_snapshots_are_freed_in_the_background()
    {
        const int Segment = 8 << 20;
        using FasterRaftLog log = FasterRaftLog.Open(_directory.Path, new RaftLogOptions { SegmentSize = Segment });
        for (ulong index = 1; index <= 3; index++) log.AppendAndSync(LogFixture.Entry(index, size: Segment / 2));
        var store = new FileSnapshotStore(_directory.Path, TimeProvider.System, retained: 1);
        await SaveAsync(store, 1);

        // Open readers keep the files from being freed before they are counted.
        SafeFileHandle[] readers = [.. Directory.GetFiles(_directory.Path, "*", SearchOption.AllDirectories)
            .Select(path => File.OpenHandle(path, share: FileShare.ReadWrite | FileShare.Delete))];
        log.TruncateHead(2);
        log.Sync();
        await SaveAsync(store, 2);
        await SaveAsync(store, 3);
        // Three reader handles (a segment, a snapshot state and its metadata), plus the deleter's handles for the first two.
        Assert.Equal(5, HeldFiles.In(_directory.Path).Length);

        foreach (SafeFileHandle reader in readers) reader.Dispose();
        await Until.True(() => HeldFiles.In(_directory.Path).Length == 0, deadline: TimeSpan.FromSeconds(60));
    }

    private static async Task SaveAsync(FileSnapshotStore store, ulong index)
    {
        byte[] state = new byte[Large];
        new Random(1).NextBytes(state);
        await using ISnapshotSink sink = store.Create(index, 1, new ClusterConfiguration([]), 1);
        await sink.Stream.WriteAsync(state);
        await sink.CommitAsync();
    }

    private string Create(string name, long length = Large)
    {
        using SafeFileHandle file = File.OpenHandle(_directory.Sub(name), FileMode.CreateNew, FileAccess.Write);
        RandomAccess.SetLength(file, length);
        return _directory.Sub(name);
    }

    private int StepsToTheEnd()
    {
        int steps = 1;
        while (_deleter.Step()) steps++;
        return steps;
    }

    private void AssertDeletedImmediately(string path)
    {
        Assert.Equal((false, 0), (Path.Exists(path), _starts));
        Assert.Empty(HeldFiles.In(_directory.Path));
    }
}
