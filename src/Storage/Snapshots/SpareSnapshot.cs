using Consul.Fast.Net;
using Consul.Fast.Storage.Files;
using Microsoft.Win32.SafeHandles;

namespace Consul.Fast.Storage.Snapshots;

/// <summary>
/// A retired snapshot whose state file the next one is written over. Freeing and taking that much space again and again makes a thinly
/// provisioned disk stall, and the syncs of the Raft log with it. Not thread safe.
/// </summary>
internal sealed class SpareSnapshot(GradualDeleter deleter)
{
    private string? _directory;

    /// <summary>Keeps a directory that has lost its name if it is the first, large, and the disk has room; deletes it otherwise.</summary>
    public void KeepOrDelete(string retired)
    {
        if (_directory is null && IsWorthKeeping(retired))
        {
            // It must not have its name back after a crash, with other contents.
            DiskSync.SyncParentDirectory(retired);
            _directory = retired;
        }
        else
        {
            deleter.DeleteDirectory(retired);
        }
    }

    /// <summary>Moves the state file into a new snapshot, unless it has another name or a reader, and deletes the rest.</summary>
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
        return file is not null && LargeFile.CountNames(file) == 1 && LargeFile.HasOtherUser(file) == false;
    }

    private bool IsWorthKeeping(string retired) =>
        new DirectoryInfo(retired).LinkTarget is null
        && new FileInfo(StateIn(retired)) is { Exists: true, Length: > LargeFile.Small } state
        && deleter.HasRoomToHold(retired, state.Length);
}
