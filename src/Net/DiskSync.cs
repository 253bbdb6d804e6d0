using System.Runtime.InteropServices;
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
public static partial class DiskSync
{
    private const int ErrorInterrupted = 4;
    private const int ErrorAccessDenied = 13;
    private const int ErrorInvalid = 22;
    private const int ReadOnlyCloseOnExec = 0x80000;

    /// <summary>Flushes the stream's buffer and makes the file's content and metadata durable.</summary>
    public static void SyncFile(FileStream file)
    {
        ArgumentNullException.ThrowIfNull(file);
        file.Flush();
        ThrowIfFailed(Run(FileSync, file.SafeFileHandle), "fsync", file.Name);
    }

    /// <summary>Makes a file's content and metadata durable.</summary>
    public static void SyncFile(SafeFileHandle file, string path) => ThrowIfFailed(Run(FileSync, file), "fsync", path);

    /// <summary>Makes a file's content and length durable, but not its timestamps.</summary>
    public static void SyncData(SafeFileHandle file) => ThrowIfFailed(Run(DataSync, file), "fdatasync", path: null);

    /// <summary>
    /// Makes the creation, renaming and removal of a directory's entries durable. Does nothing where a directory sync is impossible:
    /// in a write-only directory, and on file systems without the operation, such as some network mounts.
    /// </summary>
    public static void SyncDirectory(string path)
    {
        // The runtime's file API cannot open a directory.
        int descriptor = Open(path, ReadOnlyCloseOnExec);
        if (descriptor < 0)
        {
            int openError = Marshal.GetLastPInvokeError();
            if (openError != ErrorAccessDenied) ThrowIfFailed(openError, "open", path);
            return;
        }

        using var directory = new SafeFileHandle(descriptor, ownsHandle: true);
        int error = Run(FileSync, directory);
        if (error != ErrorInvalid) ThrowIfFailed(error, "fsync", path);
    }

    /// <summary>Syncs the directory that contains <paramref name="path"/>, after that entry was created, renamed or removed.</summary>
    public static void SyncParentDirectory(string path) =>
        SyncDirectory(Path.GetDirectoryName(Path.TrimEndingDirectorySeparator(Path.GetFullPath(path))) ?? path);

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

    [LibraryImport("libc", EntryPoint = "fsync", SetLastError = true)]
    private static partial int FileSync(SafeFileHandle file);

    [LibraryImport("libc", EntryPoint = "fdatasync", SetLastError = true)]
    private static partial int DataSync(SafeFileHandle file);

    [LibraryImport("libc", EntryPoint = "open", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Open(string path, int flags);
}
