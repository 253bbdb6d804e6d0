using Consul.Fast.Net.Platform;
using Microsoft.Win32.SafeHandles;

namespace Consul.Fast.Net;

/// <summary>
/// <c>fsync</c> with error reporting. The runtime's <c>FileStream.Flush(true)</c> and <c>RandomAccess.FlushToDisk</c> discard errors.
/// Every method throws an <see cref="IOException"/> whose <see cref="Exception.HResult"/> is the error number.
/// </summary>
/// <remarks>
/// Never retry a failed sync. Linux reports a write-back error once and marks the pages clean, so a second sync succeeds although
/// the data is not on disk. Write the data again, or discard the file.
/// </remarks>
public static class DiskSync
{
    /// <summary>Flushes the stream's buffer and makes the file's content and metadata durable.</summary>
    public static void SyncFile(FileStream file)
    {
        ArgumentNullException.ThrowIfNull(file);
        file.Flush();
        SyncFile(file.SafeFileHandle, file.Name);
    }

    /// <summary>Makes a file's content and metadata durable.</summary>
    public static void SyncFile(SafeFileHandle file, string path) => CurrentPlatform.Files.SyncFile(file, path);

    /// <summary>Makes a file's content and length durable, but not its timestamps.</summary>
    public static void SyncData(SafeFileHandle file) => CurrentPlatform.Files.SyncData(file);

    /// <summary>
    /// Makes the creation, renaming and removal of a directory's entries durable. Does nothing where a directory sync is impossible:
    /// in a write-only directory, and on file systems without the operation, such as some network mounts.
    /// </summary>
    public static void SyncDirectory(string path) => CurrentPlatform.Files.SyncDirectory(path);

    /// <summary>Syncs the directory that contains <paramref name="path"/>, after that entry was created, renamed or removed.</summary>
    public static void SyncParentDirectory(string path) =>
        SyncDirectory(Path.GetDirectoryName(Path.TrimEndingDirectorySeparator(Path.GetFullPath(path))) ?? path);
}
