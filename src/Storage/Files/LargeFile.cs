using System.Runtime.InteropServices;
using Consul.Fast.Net;
using Microsoft.Win32.SafeHandles;

namespace Consul.Fast.Storage.Files;

/// <summary>Tells whether a file is worth shortening in steps or writing over, and whether anybody else would notice.</summary>
internal static partial class LargeFile
{
    /// <summary>Freeing no more than this at once holds nobody up.</summary>
    public const long Small = 4 << 20;

    private const int OfDescriptor = 0x1000;
    private const uint WantsLinks = 0x4;
    private const int SetSignal = 10;
    private const int SetLease = 1024;
    private const int IgnoredSignal = 23;
    private const int Exclusive = 1;
    private const int Unlocked = 2;
    private const int Busy = 11;

    /// <returns>Null for one that is small, a symbolic link or not ours to change.</returns>
    public static SafeFileHandle? Open(string path)
    {
        if (new FileInfo(path) is not { Exists: true, LinkTarget: null, Length: > Small }) return null;
        try
        {
            return File.OpenHandle(path, FileMode.Open, FileAccess.Write, FileShare.ReadWrite | FileShare.Delete);
        }
        catch (Exception refused) when (refused is IOException or UnauthorizedAccessException)
        {
            // It is then deleted, which needs neither a descriptor nor the right to write, and reports its own faults.
            return null;
        }
    }

    /// <returns>Null where the file system cannot tell.</returns>
    public static uint? CountNames(SafeFileHandle file)
    {
        // struct statx: its first number tells what is filled in, its fifth the links.
        Span<uint> status = stackalloc uint[64];
        return ReadStatus(file, "\0"u8, OfDescriptor, WantsLinks, status) == 0 && (status[0] & WantsLinks) != 0 ? status[4] : null;
    }

    /// <summary>Whether anybody else has it open: only the sole user of a file gets a lease for writing.</summary>
    /// <returns>Null where the file system cannot tell.</returns>
    public static bool? HasOtherUser(SafeFileHandle file)
    {
        // Whoever opens a leased file causes a signal, which by default ends the process.
        if (Control(file, SetSignal, IgnoredSignal) == 0 && Control(file, SetLease, Exclusive) == 0
            && Control(file, SetLease, Unlocked) == 0) return false;
        return Marshal.GetLastPInvokeError() == Busy ? true : null;
    }

    /// <summary>Frees the last bytes.</summary>
    public static void Shorten(SafeFileHandle file, long length)
    {
        RandomAccess.SetLength(file, length);
        // A journal would gather the steps until its next commit.
        DiskSync.SyncData(file);
    }

    [LibraryImport("libc", EntryPoint = "statx")]
    private static partial int ReadStatus(SafeHandle file, ReadOnlySpan<byte> path, int flags, uint wanted, Span<uint> status);

    [LibraryImport("libc", EntryPoint = "fcntl", SetLastError = true)]
    private static partial int Control(SafeHandle file, int command, int argument);
}
