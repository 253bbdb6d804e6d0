using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;
using Microsoft.Win32.SafeHandles;

namespace Consul.Fast.Storage.Log;

/// <summary>The data directory is in use by another process.</summary>
public sealed class DataDirectoryInUseException(string message) : IOException(message);

/// <summary>
/// Prevents a second process from using a data directory, with an exclusive lock on its <c>lock</c> file. The OS releases the lock however
/// the process exits. The file is never deleted; it holds the PID for the error message.
/// </summary>
public sealed partial class DataDirectoryLock : IDisposable
{
    private const int Exclusive = 2;
    private const int NonBlocking = 4;
    private const int ReadWrite = 2;
    private const int Create = 0x40;
    private const int CloseOnExec = 0x80000;
    private const int OwnerOnly = 0x180;

    private readonly SafeFileHandle _file;

    private DataDirectoryLock(SafeFileHandle file) => _file = file;

    /// <summary>Locks a directory, creating it if necessary.</summary>
    /// <exception cref="DataDirectoryInUseException">Another process holds the lock.</exception>
    public static DataDirectoryLock Acquire(string directory)
    {
        Directory.CreateDirectory(directory);
        // Call open(2) directly: .NET's file API takes its own lock, and its error does not name the holder.
        var descriptor = OpenFile(Path.Combine(directory, "lock"), ReadWrite | Create | CloseOnExec, OwnerOnly);
        if (descriptor < 0)
            throw new IOException($"cannot open the lock of {directory}: {Marshal.GetPInvokeErrorMessage(Marshal.GetLastPInvokeError())}");
        var file = new SafeFileHandle(descriptor, ownsHandle: true);
        if (LockFile(file, Exclusive | NonBlocking) != 0)
        {
            var holder = ReadHolder(file);
            file.Dispose();
            throw new DataDirectoryInUseException($"data directory {directory} is in use by process {holder}");
        }
        RandomAccess.SetLength(file, 0);
        RandomAccess.Write(file, Encoding.ASCII.GetBytes(Environment.ProcessId.ToString(CultureInfo.InvariantCulture)), 0);
        return new DataDirectoryLock(file);
    }

    public void Dispose() => _file.Dispose();

    private static string ReadHolder(SafeFileHandle file)
    {
        Span<byte> text = stackalloc byte[16];
        var length = RandomAccess.Read(file, text, 0);
        return length == 0 ? "(unknown)" : Encoding.ASCII.GetString(text[..length]);
    }

    [LibraryImport("libc", EntryPoint = "open", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int OpenFile(string path, int flags, int mode);

    [LibraryImport("libc", EntryPoint = "flock")]
    private static partial int LockFile(SafeFileHandle file, int operation);
}
