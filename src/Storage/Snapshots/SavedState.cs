using Consul.Fast.Consensus;
using Consul.Fast.Storage.Import;
using Consul.Fast.Storage.Log;

namespace Consul.Fast.Storage.Snapshots;

/// <summary>
/// Opens saved state read-only from a snapshot archive, or from the data directory of a running or stopped Consul.Fast or Consul server:
/// its newest snapshot, or the one whose directory or state file is named. A stopped Consul server's log is replayed onto that snapshot.
/// </summary>
public static class SavedState
{
    /// <summary>The state file written by Consul servers, which is the uncompressed stream.</summary>
    internal const string PlainStateFile = "state.bin";

    /// <param name="temporaryDirectory">Where an archive's state is unpacked; the file is deleted when the result is disposed.</param>
    /// <exception cref="InvalidDataException">The path holds no snapshot or a damaged one; the message is user-facing.</exception>
    /// <exception cref="IOException">The path cannot be read.</exception>
    public static async Task<ReadSnapshot> OpenAsync(string path, string temporaryDirectory, CancellationToken cancellation = default)
    {
        if (Directory.Exists(path)) return Replay(path, temporaryDirectory, cancellation) ?? OpenDirectory(FindSnapshot(path));
        string parent = Path.GetDirectoryName(path) ?? "";
        bool isStateFile = Path.GetFileName(path) is FileSnapshotStore.StateFile or PlainStateFile;
        if (isStateFile && File.Exists(Path.Combine(parent, FileSnapshotStore.MetaFile))) return OpenDirectory(parent);
        var archive = File.OpenRead(path);
        await using (archive.ConfigureAwait(false))
            return await SnapshotArchive.ReadAsync(archive, temporaryDirectory, cancellation).ConfigureAwait(false);
    }

    /// <summary>Returns null unless the path is the data directory or the Raft directory of a stopped Consul server.</summary>
    private static ReadSnapshot? Replay(string path, string temporaryDirectory, CancellationToken cancellation)
    {
        if (new[] { path, GetRaftDirectory(path) }.FirstOrDefault(ForeignData.HoldsConsulLog) is not { } directory) return null;
        try
        {
            using ConsulDirectory consul = ConsulDirectory.Open(directory);
            return consul.Replay(temporaryDirectory, progress: null, cancellation);
        }
        catch (DataDirectoryInUseException)
        {
            // The log of a running server may change while it is read, unlike its snapshots.
            return null;
        }
    }

    /// <summary>Until Consul's data is imported, it is the server's state.</summary>
    private static string GetRaftDirectory(string dataDirectory) => DataLayout.HasImportedState(dataDirectory)
        ? DataLayout.RaftDirectory(dataDirectory) : DataLayout.StandardDirectory(dataDirectory);

    private static string FindSnapshot(string directory)
    {
        string[] paths =
        [
            directory, Path.Combine(directory, FileSnapshotStore.DirectoryName),
            Path.Combine(GetRaftDirectory(directory), FileSnapshotStore.DirectoryName),
        ];
        if (File.Exists(Path.Combine(directory, FileSnapshotStore.MetaFile))) return directory;
        SnapshotMeta? newest = null;
        string found = "";
        foreach (string path in paths.Where(Directory.Exists).SelectMany(Directory.EnumerateDirectories))
        {
            if (!FileSnapshotStore.IsId(Path.GetFileName(path))) continue;
            SnapshotMeta meta = ReadMeta(path);
            if (newest is null || FileSnapshotStore.NewestFirst(meta, newest) < 0) (newest, found) = (meta, path);
        }

        return newest is null ? throw new InvalidDataException($"there is no snapshot in {directory}") : found;
    }

    private static SnapshotMeta ReadMeta(string snapshot)
    {
        string file = Path.Combine(snapshot, FileSnapshotStore.MetaFile);
        try
        {
            return SnapshotMetaJson.DecodeStored(File.ReadAllBytes(file));
        }
        catch (InvalidDataException damage)
        {
            throw new InvalidDataException($"{file}: {damage.Message}", damage);
        }
    }

    private static ReadSnapshot OpenDirectory(string snapshot)
    {
        SnapshotMeta meta = ReadMeta(snapshot);
        string plain = Path.Combine(snapshot, PlainStateFile);
        if (!File.Exists(plain)) return new ReadSnapshot(meta, BlockReader.Open(Path.Combine(snapshot, FileSnapshotStore.StateFile)));
        FileStream state = File.OpenRead(plain);
        if (state.Length == meta.Size) return new ReadSnapshot(meta, state);
        long length = state.Length;
        state.Dispose();
        throw new InvalidDataException($"{plain} has {length} bytes, expected {meta.Size}");
    }
}
