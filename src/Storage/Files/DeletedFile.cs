using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Consul.Fast.Storage.Files;

/// <summary>A large file without a name. Its space stays taken until it is shortened or disposed.</summary>
internal sealed partial class DeletedFile : IDisposable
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

    private readonly SafeFileHandle _file;

    private DeletedFile(SafeFileHandle file) => (_file, Length) = (file, RandomAccess.GetLength(file));

    public long Length { get; private set; }

    /// <summary>Deletes a file as <see cref="File.Delete"/> does.</summary>
    /// <returns>Null for one that is small, has another name or is not ours to change.</returns>
    public static DeletedFile? Delete(string path)
    {
        SafeFileHandle? file = OpenLarge(path);
        try
        {
            File.Delete(path);
            if (file is null || !HasNoName(file)) return null;
            var deleted = new DeletedFile(file);
            file = null;
            return deleted;
        }
        finally
        {
            file?.Dispose();
        }
    }

    /// <summary>Frees the last bytes; nothing while anybody else has the file open.</summary>
    /// <exception cref="IOException">Also where the file system cannot tell that.</exception>
    public void Shorten(long bytes)
    {
        if (HasOtherUser()) return;
        Length = Math.Max(0, Length - bytes);
        RandomAccess.SetLength(_file, Length);
        // A journal would gather the steps until its next commit.
        RandomAccess.FlushToDisk(_file);
    }

    public void Dispose() => _file.Dispose();

    /// <summary>Only the sole user of a file gets this lease.</summary>
    private bool HasOtherUser()
    {
        // Whoever opens a leased file causes a signal, which by default ends the process.
        if (Control(_file, SetSignal, IgnoredSignal) == 0 && Control(_file, SetLease, Exclusive) == 0
            && Control(_file, SetLease, Unlocked) == 0) return false;
        return Marshal.GetLastPInvokeError() == Busy ? true : throw DiskIo.Failure("fcntl");
    }

    private static SafeFileHandle? OpenLarge(string path)
    {
        if (new FileInfo(path) is not { Exists: true, LinkTarget: null, Length: > Small }) return null;
        try
        {
            return File.OpenHandle(path, FileMode.Open, FileAccess.Write, FileShare.ReadWrite | FileShare.Delete);
        }
        catch (Exception refused) when (refused is IOException or UnauthorizedAccessException)
        {
            // Deleting needs neither a descriptor nor the right to write, and reports its own faults.
            return null;
        }
    }

    private static bool HasNoName(SafeFileHandle file)
    {
        // struct statx: its first number tells what is filled in, its fifth the links.
        Span<uint> status = stackalloc uint[64];
        return ReadStatus(file, "\0"u8, OfDescriptor, WantsLinks, status) == 0 && (status[0] & WantsLinks) != 0 && status[4] == 0;
    }

    [LibraryImport("libc", EntryPoint = "statx")]
    private static partial int ReadStatus(SafeHandle file, ReadOnlySpan<byte> path, int flags, uint wanted, Span<uint> status);

    [LibraryImport("libc", EntryPoint = "fcntl", SetLastError = true)]
    private static partial int Control(SafeHandle file, int command, int argument);
}
