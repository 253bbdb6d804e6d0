using Consul.Fast.Net;
using Consul.Fast.Net.Platform;
using Microsoft.Win32.SafeHandles;

namespace Consul.Fast.Storage.Files;

/// <summary>The system calls that make data durable. All throw <see cref="IOException"/> on failure.</summary>
internal interface IDiskIo
{
    /// <summary>Opens or creates a file with at least <paramref name="size"/> bytes preallocated.</summary>
    SafeFileHandle Open(string path, long size);

    void Write(SafeFileHandle file, ReadOnlySpan<byte> bytes, long offset);

    /// <summary>Blocks until everything written to the file is durable.</summary>
    void Sync(SafeFileHandle file);

    /// <summary>Unlinks a file. Durable after <see cref="SyncDirectory"/>.</summary>
    void Delete(string path);

    /// <summary>Makes file creations and deletions in a directory durable.</summary>
    void SyncDirectory(string path);
}

/// <summary>
/// The production implementation. Uses buffered writes followed by one <c>fdatasync</c>: this measured as fast as write-through for a
/// single write, and a batch of several pages still costs only one sync.
/// </summary>
internal sealed class DiskIo : IDiskIo
{
    /// <summary>Lets Windows delete a segment that is still being read.</summary>
    public const FileShare Sharing = FileShare.ReadWrite | FileShare.Delete;

    public static readonly DiskIo Instance = new();

    public SafeFileHandle Open(string path, long size)
    {
        var length = File.Exists(path) ? new FileInfo(path).Length : 0;
        // Preallocation prevents writes within the file from failing for lack of space, and makes syncs cheap.
        return length >= size
            ? File.OpenHandle(path, FileMode.Open, FileAccess.ReadWrite, Sharing)
            : OpenReserved(path, size);
    }

    public void Write(SafeFileHandle file, ReadOnlySpan<byte> bytes, long offset) => RandomAccess.Write(file, bytes, offset);

    public void Sync(SafeFileHandle file) => DiskSync.SyncData(file);

    public void Delete(string path) => GradualDeleter.Shared.Delete(path);

    public void SyncDirectory(string path) => DiskSync.SyncDirectory(path);

    private static SafeFileHandle OpenReserved(string path, long size)
    {
        PlatformFiles.CreatePrivateFile(path);
        var handle = File.OpenHandle(path, FileMode.Open, FileAccess.ReadWrite, Sharing);
        try
        {
            DataOwner.Apply(path);
            CurrentPlatform.Files.Reserve(handle, path, size);
            DiskSync.SyncFile(handle, path);
            return handle;
        }
        catch
        {
            handle.Dispose();
            throw;
        }
    }
}
