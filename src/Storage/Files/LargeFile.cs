using System.Runtime.InteropServices;
using Consul.Fast.Net;
using Microsoft.Win32.SafeHandles;

namespace Consul.Fast.Storage.Files;

/// <summary>
/// Determines whether a file is worth truncating incrementally or overwriting, and whether that is safe for other users of the file.
/// </summary>
internal static partial class LargeFile
{
    /// <summary>Freeing up to this many bytes in one step does not stall other I/O.</summary>
    public const long Small = 4 << 20;

    private const int OfDescriptor = 0x1000;
    private const uint WantsLinks = 0x4;
    private const int SetSignal = 10;
    private const int SetLease = 1024;
    private const int IgnoredSignal = 23;
    private const int Exclusive = 1;
    private const int Unlocked = 2;
    private const int Busy = 11;

    /// <returns>Null if the file is small, is a symbolic link or is not writable.</returns>
    public static SafeFileHandle? Open(string path)
    {
        if (new FileInfo(path) is not { Exists: true, LinkTarget: null, Length: > Small }) return null;
        try
        {
            return File.OpenHandle(path, FileMode.Open, FileAccess.Write, FileShare.ReadWrite | FileShare.Delete);
        }
        catch (Exception refused) when (refused is IOException or UnauthorizedAccessException)
        {
            // The caller falls back to a plain delete, which needs no descriptor or write permission and reports its own errors.
            return null;
        }
    }

    /// <returns>The number of hard links, or null if the file system does not report it.</returns>
    public static uint? CountNames(SafeFileHandle file)
    {
        // struct statx: the first word is the mask of valid fields, the fifth is the link count.
        Span<uint> status = stackalloc uint[64];
        return ReadStatus(file, "\0"u8, OfDescriptor, WantsLinks, status) == 0 && (status[0] & WantsLinks) != 0 ? status[4] : null;
    }

    /// <summary>
    /// Returns whether the file is open elsewhere, by requesting a write lease, which is granted only to a file's sole user.
    /// </summary>
    /// <returns>Null if the file system does not support leases.</returns>
    public static bool? HasOtherUser(SafeFileHandle file)
    {
        // Opening a leased file signals the lease holder, and the default signal terminates the process.
        if (Control(file, SetSignal, IgnoredSignal) == 0 && Control(file, SetLease, Exclusive) == 0
            && Control(file, SetLease, Unlocked) == 0) return false;
        return Marshal.GetLastPInvokeError() == Busy ? true : null;
    }

    /// <summary>Truncates the file and syncs it.</summary>
    public static void Shorten(SafeFileHandle file, long length)
    {
        RandomAccess.SetLength(file, length);
        // Without the sync, a journaling file system would batch the steps until its next commit.
        DiskSync.SyncData(file);
    }

    [LibraryImport("libc", EntryPoint = "statx")]
    private static partial int ReadStatus(SafeHandle file, ReadOnlySpan<byte> path, int flags, uint wanted, Span<uint> status);

    [LibraryImport("libc", EntryPoint = "fcntl", SetLastError = true)]
    private static partial int Control(SafeHandle file, int command, int argument);
}
