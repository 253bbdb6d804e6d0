using Consul.Fast.Net;
using Consul.Fast.Net.Platform;
using Consul.Fast.Storage.Files;
using Microsoft.Win32.SafeHandles;

namespace Consul.Fast.Storage.Snapshots;

/// <summary>
/// A retired snapshot whose state file is overwritten by the next snapshot. Repeatedly freeing and allocating that much space stalls thinly
/// provisioned disks, and with them Raft log syncs. Not thread safe.
/// </summary>
internal sealed class SpareSnapshot(GradualDeleter deleter)
{
    private string? _directory;

    /// <summary>
    /// Retains a retired directory as the spare if there is no spare yet, its state is large and the disk has room; otherwise deletes it.
    /// </summary>
    public void KeepOrDelete(string retired)
    {
        if (_directory is null && ShouldRetain(retired))
        {
            // Make the rename durable, so a crash cannot restore the old name with overwritten contents.
            DiskSync.SyncParentDirectory(retired);
            _directory = retired;
        }
        else
        {
            deleter.DeleteDirectory(retired);
        }
    }

    /// <summary>
    /// Moves the spare's state file into a new snapshot, unless it has another hard link or a reader, and deletes the rest of the spare.
    /// </summary>
    public void MoveInto(string unfinished)
    {
        (string? spare, _directory) = (_directory, null);
        if (!Directory.Exists(spare)) return;
        if (IsUnshared(StateIn(spare))) File.Move(StateIn(spare), StateIn(unfinished), overwrite: true);
        deleter.DeleteDirectory(spare);
    }

    private static string StateIn(string directory) => Path.Combine(directory, FileSnapshotStore.StateFile);

    private static bool IsUnshared(string path)
    {
        using SafeFileHandle? file = LargeFile.Open(path);
        return file is not null && CurrentPlatform.Files.CountNames(file) == 1 && CurrentPlatform.Files.HasOtherUser(file) == false;
    }

    private bool ShouldRetain(string retired) =>
        CurrentPlatform.Files.DetectsSharing
        && new DirectoryInfo(retired).LinkTarget is null
        && new FileInfo(StateIn(retired)) is { Exists: true, Length: > LargeFile.Small } state
        && deleter.HasSpaceToHold(retired, state.Length);
}
