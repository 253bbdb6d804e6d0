using System.Runtime.InteropServices;
using Consul.Fast.Net;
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
internal sealed partial class DiskIo : IDiskIo
{
    private const uint WaitThenWrite = 1 | 2;
    private const int NotPermitted = 1;
    private const int NoSuchCall = 38;

    public static readonly DiskIo Instance = new();

    public SafeFileHandle Open(string path, long size)
    {
        var length = File.Exists(path) ? new FileInfo(path).Length : 0;
        // Preallocation prevents writes within the file from failing for lack of space, and makes syncs cheap.
        return length >= size
            ? File.OpenHandle(path, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite)
            : OpenReserved(path, size);
    }

    public void Write(SafeFileHandle file, ReadOnlySpan<byte> bytes, long offset) => RandomAccess.Write(file, bytes, offset);

    public void Sync(SafeFileHandle file) => DiskSync.SyncData(file);

    /// <summary>Waits for in-flight writeback, then starts writeback of the remaining dirty pages. Does not guarantee durability.</summary>
    public void WriteBack(SafeFileHandle file)
    {
        if (SyncRange(file, 0, 0, WaitThenWrite) == 0) return;
        if (Marshal.GetLastPInvokeError() is not (NotPermitted or NoSuchCall)) throw Failure("sync_file_range");
        Sync(file);
    }

    public void Delete(string path) => GradualDeleter.Shared.Delete(path);

    public void SyncDirectory(string path) => DiskSync.SyncDirectory(path);

    /// <summary>Creates an exception for this thread's last system call error.</summary>
    public static IOException Failure(string call) =>
        new($"{call}: {Marshal.GetPInvokeErrorMessage(Marshal.GetLastPInvokeError())}");

    private static SafeFileHandle OpenReserved(string path, long size)
    {
        var handle = File.OpenHandle(path, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.ReadWrite);
        try
        {
            File.SetUnixFileMode(handle, UnixFileMode.UserRead | UnixFileMode.UserWrite);
            // Returns the error instead of setting errno.
            var error = Reserve(handle, 0, size);
            if (error != 0) throw new IOException($"cannot reserve {size} bytes for {path}: {Marshal.GetPInvokeErrorMessage(error)}");
            DiskSync.SyncFile(handle, path);
            return handle;
        }
        catch
        {
            handle.Dispose();
            throw;
        }
    }

    [LibraryImport("libc", EntryPoint = "sync_file_range", SetLastError = true)]
    private static partial int SyncRange(SafeFileHandle file, long offset, long length, uint flags);

    [LibraryImport("libc", EntryPoint = "posix_fallocate")]
    private static partial int Reserve(SafeFileHandle file, long offset, long length);
}
