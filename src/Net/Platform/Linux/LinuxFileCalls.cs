using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;
using Microsoft.Win32.SafeHandles;

namespace Consul.Fast.Net.Platform.Linux;

/// <summary>File operations through libc. The <see cref="Exception.HResult"/> of a failed sync is the error number.</summary>
internal sealed partial class LinuxFileCalls : IFileCalls
{
    private const int ErrorNotPermitted = 1;
    private const int ErrorInterrupted = 4;
    private const int ErrorBusy = 11;
    private const int ErrorAccessDenied = 13;
    private const int ErrorInvalid = 22;
    private const int ErrorNoSuchCall = 38;
    private const int ReadWrite = 2;
    private const int Create = 0x40;
    private const int CloseOnExec = 0x80000;

    public bool DetectsSharing => true;

    public void SyncFile(SafeFileHandle file, string path) => ThrowIfFailed(Run(FileSync, file), "fsync", path);

    public void SyncData(SafeFileHandle file) => ThrowIfFailed(Run(DataSync, file), "fdatasync", path: null);

    public void SyncDirectory(string path)
    {
        // The runtime's file API cannot open a directory.
        int descriptor = Open(path, CloseOnExec, 0);
        if (descriptor < 0)
        {
            int openError = Marshal.GetLastPInvokeError();
            if (openError != ErrorAccessDenied) ThrowIfFailed(openError, "open", path);
            return;
        }

        using var directory = new SafeFileHandle(descriptor, ownsHandle: true);
        int error = Run(FileSync, directory);
        // Some file systems, such as network mounts, cannot sync a directory.
        if (error != ErrorInvalid) ThrowIfFailed(error, "fsync", path);
    }

    /// <summary>Waits for in-flight writeback, then starts writeback of the remaining dirty pages.</summary>
    public void WriteBack(SafeFileHandle file)
    {
        const uint WaitThenWrite = 1 | 2;
        if (SyncRange(file, 0, 0, WaitThenWrite) == 0) return;
        if (Marshal.GetLastPInvokeError() is not (ErrorNotPermitted or ErrorNoSuchCall)) throw LastError("sync_file_range");
        SyncData(file);
    }

    public void Reserve(SafeFileHandle file, string path, long size)
    {
        // Returns the error instead of setting errno.
        int error = Allocate(file, 0, size);
        if (error != 0) throw new IOException($"cannot reserve {size} bytes for {path}: {Marshal.GetPInvokeErrorMessage(error)}");
    }

    public uint? CountNames(SafeFileHandle file)
    {
        const int FromDescriptor = 0x1000;
        const uint WantsLinks = 0x4;
        // struct statx: the first word is the mask of valid fields, the fifth is the link count.
        Span<uint> status = stackalloc uint[64];
        return ReadStatus(file, "\0"u8, FromDescriptor, WantsLinks, status) == 0 && (status[0] & WantsLinks) != 0 ? status[4] : null;
    }

    /// <summary>Requests a write lease, which is granted only to a file's sole user.</summary>
    public bool? HasOtherUser(SafeFileHandle file)
    {
        int error = RequestLease(file);
        try
        {
            // Only a file's owner gets a lease, because containers lack the capability LEASE.
            if (error == ErrorAccessDenied && DataOwner.IsEnabled) error = LinuxFileOwner.RunAsOwner(file, RequestLease);
        }
        catch (IOException ex)
        {
            DataOwner.Warn($"cannot check whether a file of the data directory is in use: {ex.Message}");
        }

        return error switch { 0 => false, ErrorBusy => true, _ => null };
    }

    /// <summary>The locked file holds the process ID.</summary>
    public IDisposable? TryLock(string path, out string holder)
    {
        const int ExclusiveWithoutBlocking = 2 | 4;
        int descriptor = Open(path, ReadWrite | Create | CloseOnExec, (int)PlatformFiles.PrivateFile);
        if (descriptor < 0) throw LastError($"cannot open the lock of {Path.GetDirectoryName(path)}");
        var file = new SafeFileHandle(descriptor, ownsHandle: true);
        if (LockFile(file, ExclusiveWithoutBlocking) != 0)
        {
            Span<byte> text = stackalloc byte[16];
            using (file) holder = Encoding.ASCII.GetString(text[..RandomAccess.Read(file, text, 0)]);
            return null;
        }

        holder = "";
        DataOwner.Apply(path);
        RandomAccess.SetLength(file, 0);
        RandomAccess.Write(file, Encoding.ASCII.GetBytes(Environment.ProcessId.ToString(CultureInfo.InvariantCulture)), 0);
        return file;
    }

    public SafeFileHandle? TryOpenShared(string path)
    {
        const int SharedWithoutBlocking = 1 | 4;
        int descriptor = Open(path, CloseOnExec, 0);
        if (descriptor < 0) throw LastError($"open {path}");
        var file = new SafeFileHandle(descriptor, ownsHandle: true);
        if (LockFile(file, SharedWithoutBlocking) == 0) return file;
        using (file) return Marshal.GetLastPInvokeError() == ErrorBusy ? null : throw LastError($"flock {path}");
    }

    public void ChangeOwner(string path, string user, string group)
    {
        if (SetOwner(path, Resolve(user, "/etc/passwd", "user"), Resolve(group, "/etc/group", "group")) != 0)
            throw LastError($"chown {path}");
    }

    /// <returns>The error number, or 0.</returns>
    private static int RequestLease(SafeFileHandle file)
    {
        const int SetSignal = 10, SetLease = 1024, IgnoredSignal = 23, Exclusive = 1, Unlocked = 2;
        // Opening a leased file signals the lease holder, and the default signal terminates the process.
        return Control(file, SetSignal, IgnoredSignal) == 0 && Control(file, SetLease, Exclusive) == 0
            && Control(file, SetLease, Unlocked) == 0 ? 0 : Marshal.GetLastPInvokeError();
    }

    private static uint Resolve(string name, string database, string kind)
    {
        const uint Unchanged = uint.MaxValue;
        if (name.Length == 0) return Unchanged;
        if (uint.TryParse(name, NumberStyles.None, CultureInfo.InvariantCulture, out uint id)) return id;
        foreach (string line in File.ReadLines(database))
        {
            string[] fields = line.Split(':');
            if (fields.Length > 2 && fields[0] == name && uint.TryParse(fields[2], NumberStyles.None, CultureInfo.InvariantCulture, out id))
                return id;
        }

        throw new IOException($"{kind}: unknown {kind} {name}");
    }

    /// <returns>The error number, or 0.</returns>
    private static int Run(Func<SafeFileHandle, int> sync, SafeFileHandle file)
    {
        while (sync(file) != 0)
        {
            int error = Marshal.GetLastPInvokeError();
            if (error != ErrorInterrupted) return error;
        }

        return 0;
    }

    private static void ThrowIfFailed(int error, string call, string? path)
    {
        if (error == 0) return;
        string operation = path is null ? call : $"{call} {path}";
        throw new IOException($"{operation}: {Marshal.GetPInvokeErrorMessage(error)}", error);
    }

    private static IOException LastError(string operation) => new($"{operation}: {Marshal.GetLastPInvokeErrorMessage()}");

    [LibraryImport("libc", EntryPoint = "open", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Open(string path, int flags, int mode);

    [LibraryImport("libc", EntryPoint = "fsync", SetLastError = true)]
    private static partial int FileSync(SafeFileHandle file);

    [LibraryImport("libc", EntryPoint = "fdatasync", SetLastError = true)]
    private static partial int DataSync(SafeFileHandle file);

    [LibraryImport("libc", EntryPoint = "sync_file_range", SetLastError = true)]
    private static partial int SyncRange(SafeFileHandle file, long offset, long length, uint flags);

    [LibraryImport("libc", EntryPoint = "posix_fallocate")]
    private static partial int Allocate(SafeFileHandle file, long offset, long length);

    [LibraryImport("libc", EntryPoint = "statx")]
    private static partial int ReadStatus(SafeHandle file, ReadOnlySpan<byte> path, int flags, uint wanted, Span<uint> status);

    [LibraryImport("libc", EntryPoint = "fcntl", SetLastError = true)]
    private static partial int Control(SafeHandle file, int command, int argument);

    [LibraryImport("libc", EntryPoint = "flock", SetLastError = true)]
    private static partial int LockFile(SafeFileHandle file, int operation);

    [LibraryImport("libc", EntryPoint = "chown", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int SetOwner(string path, uint user, uint group);
}
