using Consul.Fast.Consensus;
using Consul.Fast.Net;
using Consul.Fast.Net.Platform;
using Consul.Fast.Storage.Files;

namespace Consul.Fast.Storage.Snapshots;

/// <summary>Writes a snapshot into a temporary directory and publishes it on commit.</summary>
internal sealed class FileSnapshotSink(FileSnapshotStore store, string path, SnapshotMeta meta) : ISnapshotSink
{
    private readonly string _unfinished = path + FileSnapshotStore.UnfinishedSuffix;
    private readonly BlockWriter _state =
        BlockWriter.Create(Path.Combine(path + FileSnapshotStore.UnfinishedSuffix, FileSnapshotStore.StateFile));
    private bool _isWritten;
    private bool _committed;

    public Stream Stream => _state;

    public Stream OpenWritten()
    {
        EndWrites();
        return BlockReader.Open(Path.Combine(_unfinished, FileSnapshotStore.StateFile));
    }

    public ValueTask<SnapshotMeta> CommitAsync()
    {
        EndWrites();
        var complete = meta with { Size = _state.Written };
        WriteMeta(complete);
        store.Publish(path);
        _committed = true;
        return ValueTask.FromResult(complete);
    }

    public ValueTask DisposeAsync()
    {
        _state.Dispose();
        if (!_committed && Directory.Exists(_unfinished)) GradualDeleter.Shared.DeleteDirectory(_unfinished);
        return ValueTask.CompletedTask;
    }

    private void EndWrites()
    {
        if (_isWritten) return;
        _state.Complete();
        _state.Dispose();
        _isWritten = true;
    }

    private void WriteMeta(SnapshotMeta complete)
    {
        using var file = new FileStream(Path.Combine(_unfinished, FileSnapshotStore.MetaFile), new FileStreamOptions
        {
            Mode = FileMode.CreateNew,
            Access = FileAccess.Write,
        }.WithMode(PlatformFiles.PrivateFile));
        DataOwner.Apply(file.Name);
        file.Write(SnapshotMetaJson.EncodeStored(complete));
        DiskSync.SyncFile(file);
    }
}
