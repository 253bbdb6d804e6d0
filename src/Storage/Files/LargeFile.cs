using Consul.Fast.Net;
using Microsoft.Win32.SafeHandles;

namespace Consul.Fast.Storage.Files;

/// <summary>
/// Determines whether a file is worth truncating incrementally or overwriting, and whether that is safe for other users of the file.
/// </summary>
internal static class LargeFile
{
    /// <summary>Freeing up to this many bytes in one step does not stall other I/O.</summary>
    public const long Small = 4 << 20;

    /// <returns>Null if the file is small, is a symbolic link or is not writable.</returns>
    public static SafeFileHandle? Open(string path)
    {
        if (new FileInfo(path) is not { Exists: true, LinkTarget: null, Length: > Small }) return null;
        try
        {
            return File.OpenHandle(path, FileMode.Open, FileAccess.Write, FileShare.ReadWrite | FileShare.Delete);
        }
        catch (Exception ex) when (ex is IOException or UnauthorizedAccessException)
        {
            // The caller falls back to a plain delete, which needs no descriptor or write permission and reports its own errors.
            return null;
        }
    }

    /// <summary>Truncates the file and syncs it.</summary>
    public static void Shorten(SafeFileHandle file, long length)
    {
        RandomAccess.SetLength(file, length);
        // Without the sync, a journaling file system would batch the steps until its next commit.
        DiskSync.SyncData(file);
    }
}
