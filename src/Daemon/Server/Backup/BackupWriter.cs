using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Net;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Net.Platform;
using Consul.Fast.Storage.Files;
using Consul.Fast.Storage.Inspection;
using Consul.Fast.Storage.Snapshots;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Backup;

/// <param name="Index">The Raft index of the snapshot.</param>
internal readonly record struct SavedBackup(string Path, ulong Index);

/// <summary>
/// Saves this server's state as a snapshot file that only its owner can read. The file gets its final name only after it has been verified
/// by restoring it into a scratch state store. Thread safe for different <see cref="BackupFiles"/>.
/// </summary>
/// <param name="snapshots">Creates snapshots from this server's local state.</param>
/// <param name="temporaryDirectory">The directory where a snapshot is unpacked for verification.</param>
internal sealed class BackupWriter(ISnapshots snapshots, string temporaryDirectory, TimeProvider time, ILogger logger)
{
    private readonly WorkQueue _disk = new("snapshot-backup", maxThreads: 2);

    /// <summary>Saves a snapshot. A failed save leaves no file behind.</summary>
    public async Task<RpcResult<SavedBackup>> SaveAsync(BackupFiles files, CancellationToken stop)
    {
        RpcResult<Stream> saved = await snapshots.SaveAsync(new DcSpecificRequest { AllowStale = true, Cancellation = stop });
        if (saved.Error is { } error) return RpcResult<SavedBackup>.Fail(error);
        string temporary = files.Temporary;
        try
        {
            await using (Stream archive = saved.Value) await WriteAsync(archive, temporary, stop);
            ulong index = await ProveAsync(temporary, stop);
            string path = files.PathAt(time.GetUtcNow().UtcDateTime);
            await _disk.RunAsync(() => Publish(temporary, path));
            return new SavedBackup(path, index);
        }
        catch (Exception ex) when (ex is IOException or UnauthorizedAccessException or InvalidDataException)
        {
            return RpcResult<SavedBackup>.Fail(GoErrors.Reason(ex));
        }
        finally
        {
            await _disk.RunAsync(() => Remove(temporary));
        }
    }

    /// <summary>Deletes a file if it exists. A failure is only logged. Blocks.</summary>
    public void Remove(string path)
    {
        try
        {
            if (File.Exists(path)) GradualDeleter.Shared.Delete(path);
        }
        catch (Exception ex) when (ex is IOException or UnauthorizedAccessException)
        {
            BackupLog.NotPruned(logger, path, GoErrors.Reason(ex));
        }
    }

    private async Task WriteAsync(Stream archive, string path, CancellationToken stop)
    {
        await _disk.RunAsync(() => PlatformFiles.CreateDirectory(Path.GetDirectoryName(path)!));
        using WriteBackFile file = await _disk.RunAsync(() => new WriteBackFile(path));
        byte[] buffer = new byte[64 << 10];
        while (await archive.ReadAsync(buffer, stop) is > 0 and int count)
            await _disk.RunAsync(() => file.Write(buffer.AsSpan(0, count)));
        await _disk.RunAsync(file.Complete);
    }

    /// <summary>Renames a verified snapshot durably, so that older snapshots can be pruned.</summary>
    private void Publish(string temporary, string path)
    {
        File.Move(temporary, path, overwrite: true);
        try
        {
            DiskSync.SyncParentDirectory(path);
        }
        catch (IOException)
        {
            // A snapshot that may vanish must not count towards the retention.
            Remove(path);
            throw;
        }
    }

    /// <summary>Verifies the snapshot file by restoring it as a server would. Returns its index.</summary>
    private async Task<ulong> ProveAsync(string path, CancellationToken stop)
    {
        using ReadSnapshot snapshot = await SavedState.OpenAsync(path, temporaryDirectory, stop);
        ScratchState state = await _disk.RunAsync(() => ScratchState.Restore(snapshot.State));
        if (state.FindErrors(snapshot.Meta.Index) is [{ } first, ..]) BackupLog.StateWouldDiffer(logger, path, first);
        return snapshot.Meta.Index;
    }
}
