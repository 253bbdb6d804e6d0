using System.Diagnostics;
using Consul.Fast.Consensus;
using Consul.Fast.Storage.Files;
using Consul.Fast.Storage.Snapshots;

namespace Consul.Fast.Storage.Tests.Snapshots;

public sealed class SpareSnapshotTests : IDisposable
{
    private const int Large = (int)LargeFile.Small + 1;

    /// <summary>New files never have this mode, so it identifies a reused file.</summary>
    private const UnixFileMode Marked = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;

    private readonly TemporaryDirectory _directory = new();
    private readonly FileSnapshotStore _store;
    private ulong _index;

    public SpareSnapshotTests() => _store = new FileSnapshotStore(_directory.Path, TimeProvider.System, retained: 1);

    private string Snapshots => _directory.Sub("snapshots");

    private string[] Spares => Directory.GetDirectories(Snapshots, "*.tmp");

    public void Dispose() => _directory.Dispose();

    [Theory]
    [InlineData(0)]
    [InlineData(Large)]
    [InlineData(3 * Large)]
    [InlineData(4 * Large)]
    public async Task A_state_of_any_size_is_written_over_the_retired_one(int size)
    {
        File.SetUnixFileMode(StateFile(await SaveAsync(3 * Large)), Marked);
        await SaveAsync(1);
        SnapshotMeta third = await SaveAsync(size);
        Assert.Equal(Marked, File.GetUnixFileMode(StateFile(third)));
        Assert.Empty(Spares);
    }

    [Fact]
    public async Task The_single_spare_is_not_listed_and_is_deleted_on_restart()
    {
        for (int i = 0; i < 4; i++) await SaveAsync(Large);
        Assert.Single(Spares);
        Assert.Equal(4UL, Assert.Single(_store.List()).Index);
        Assert.Empty(_store.FindDamage());
        Assert.Single(new FileSnapshotStore(_directory.Path, TimeProvider.System).List());
        Assert.Empty(Spares);
    }

    [Fact]
    public async Task A_state_file_being_read_is_not_overwritten()
    {
        SnapshotMeta first = await SaveAsync(Large);
        await using Stream reader = _store.Open(first);
        await SaveAsync(Large);
        await SaveAsync(Large);
        AssertHolds(first, reader);
    }

    [Fact]
    public async Task A_hard_linked_state_file_is_not_overwritten()
    {
        (SnapshotMeta first, string backup) = (await SaveAsync(Large), _directory.Sub("backup"));
        using Process link = Process.Start("ln", [StateFile(first), backup]);
        await link.WaitForExitAsync();
        await AssertOutlivesTwoMoreAsync(first, backup);
    }

    [Fact]
    public async Task A_symlinked_state_file_is_not_overwritten()
    {
        (SnapshotMeta first, string moved) = (await SaveAsync(Large), _directory.Sub("moved"));
        File.Move(StateFile(first), moved);
        File.CreateSymbolicLink(StateFile(first), moved);
        await AssertOutlivesTwoMoreAsync(first, moved);
    }

    [Fact]
    public async Task A_symlinked_directory_is_not_overwritten()
    {
        (SnapshotMeta first, string moved) = (await SaveAsync(Large), _directory.Sub("moved"));
        Directory.Move(Path.Combine(Snapshots, first.Id), moved);
        Directory.CreateSymbolicLink(Path.Combine(Snapshots, first.Id), moved);
        await AssertOutlivesTwoMoreAsync(first, Path.Combine(moved, FileSnapshotStore.StateFile));
    }

    [Fact]
    public async Task An_operator_may_delete_the_spare()
    {
        await SaveAsync(Large);
        await SaveAsync(Large);
        Directory.Delete(Assert.Single(Spares), recursive: true);
        await SaveAsync(Large);
        Assert.Single(Spares);
    }

    [Fact]
    public async Task An_aborted_snapshot_deletes_only_the_spare()
    {
        await SaveAsync(Large);
        SnapshotMeta second = await SaveAsync(Large);
        await using (ISnapshotSink sink = _store.Create(3, 1, new ClusterConfiguration([]), 1)) await sink.Stream.WriteAsync(new byte[Large]);
        Assert.Empty(Spares);
        await using Stream state = _store.Open(Assert.Single(_store.List()));
        AssertHolds(second, state);
    }

    [Theory]
    [InlineData(Large, GradualDeleter.Reserve + Large, true)]
    [InlineData(Large, GradualDeleter.Reserve + Large - 1, false)]
    [InlineData(Large - 1, long.MaxValue, false)]
    public void A_spare_is_retained_only_if_large_and_the_disk_has_space(int size, long free, bool isRetained)
    {
        string retired = Directory.CreateDirectory(_directory.Sub("retired")).FullName;
        File.WriteAllBytes(Path.Combine(retired, FileSnapshotStore.StateFile), new byte[size]);
        new SpareSnapshot(new GradualDeleter(_ => free, _ => Assert.Fail("space is held"))).KeepOrDelete(retired);
        Assert.Equal(isRetained, Directory.Exists(retired));
    }

    private static byte[] State(ulong index, long size)
    {
        byte[] state = new byte[size];
        new Random((int)index).NextBytes(state);
        return state;
    }

    private static void AssertHolds(SnapshotMeta snapshot, Stream state)
    {
        using var read = new MemoryStream();
        state.CopyTo(read);
        Assert.True(read.ToArray().AsSpan().SequenceEqual(State(snapshot.Index, snapshot.Size)));
    }

    private async Task AssertOutlivesTwoMoreAsync(SnapshotMeta snapshot, string path)
    {
        await SaveAsync(Large);
        await SaveAsync(Large);
        await using var state = BlockReader.Open(path);
        AssertHolds(snapshot, state);
    }

    /// <summary>Saves the next snapshot and verifies its contents.</summary>
    private async Task<SnapshotMeta> SaveAsync(int size)
    {
        await using ISnapshotSink sink = _store.Create(++_index, 1, new ClusterConfiguration([]), 1);
        await sink.Stream.WriteAsync(State(_index, size));
        SnapshotMeta saved = await sink.CommitAsync();
        await using Stream state = _store.Open(saved);
        AssertHolds(saved, state);
        return saved;
    }

    private string StateFile(SnapshotMeta snapshot) => Path.Combine(Snapshots, snapshot.Id, FileSnapshotStore.StateFile);
}
