using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;
using Microsoft.Win32.SafeHandles;

namespace Consul.Fast.Net.Platform.Portable;

internal sealed class PortableFileCalls : IFileCalls
{
    public bool DetectsSharing => false;

    /// <summary>
    /// Makes the runtime lock the files that it opens on Unix, which <see cref="TryLock"/> relies on. The runtime reads the setting once,
    /// when the process opens its first file.
    /// </summary>
    public static void EnableLocking() => AppContext.SetSwitch("System.IO.DisableFileLocking", false);

    public void SyncFile(SafeFileHandle file, string path) => Sync(file, $"fsync {path}");

    public void SyncData(SafeFileHandle file) => Sync(file, "fsync");

    /// <summary>
    /// .NET cannot open a directory, so this syncs a new file in it. NTFS, APFS, ext4 and XFS journal their metadata in order, so that also
    /// commits the earlier changes.
    /// </summary>
    public void SyncDirectory(string path)
    {
        try
        {
            string marker = Path.Combine(path, $".sync-{Guid.NewGuid():N}.tmp");
            using SafeFileHandle file = File.OpenHandle(
                marker, FileMode.CreateNew, FileAccess.Write, FileShare.ReadWrite | FileShare.Delete, FileOptions.DeleteOnClose);
            SyncFile(file, path);
        }
        catch (UnauthorizedAccessException)
        {
            // This process cannot have changed a directory that it may not write.
        }
    }

    public void WriteBack(SafeFileHandle file) => SyncData(file);

    public void Reserve(SafeFileHandle file, string path, long size)
    {
        // On Unix, extending a file leaves it sparse, and .NET allocates blocks only for a file that it creates or empties.
        if (!OperatingSystem.IsWindows() && RandomAccess.GetLength(file) == 0)
            File.OpenHandle(path, FileMode.Create, FileAccess.Write, FileShare.ReadWrite, preallocationSize: size).Dispose();
        try
        {
            RandomAccess.SetLength(file, size);
        }
        catch (ArgumentOutOfRangeException ex)
        {
            throw new IOException($"cannot reserve {size} bytes for {path}: file too large", ex);
        }
    }

    public uint? CountNames(SafeFileHandle file) => null;

    public bool? HasOtherUser(SafeFileHandle file) => null;

    /// <summary>
    /// Opens the file without sharing, which on Unix takes the same lock as the Linux implementation. .NET cannot read a file that is
    /// locked this way, so a second file holds the process ID.
    /// </summary>
    public IDisposable? TryLock(string path, out string holder)
    {
        string idFile = path + ".pid";
        if (TryOpenExclusive(path) is not { } file)
        {
            holder = File.Exists(idFile) ? File.ReadAllText(idFile) : "";
            return null;
        }

        try
        {
            // The runtime silently skips the lock if locking is disabled, or if the file system does not support it.
            using FileStream? second = TryOpenExclusive(path);
            if (second is not null)
                throw new IOException($"cannot lock {path}: the file system has no locks, or DOTNET_SYSTEM_IO_DISABLEFILELOCKING is set");
            byte[] id = Encoding.ASCII.GetBytes(Environment.ProcessId.ToString(CultureInfo.InvariantCulture));
            file.SetLength(0);
            file.Write(id);
            File.WriteAllBytes(idFile, id);
            holder = "";
            return file;
        }
        catch
        {
            file.Dispose();
            throw;
        }
    }

    public SafeFileHandle? TryOpenShared(string path)
    {
        try
        {
            return File.OpenHandle(path, FileMode.Open, FileAccess.Read, FileShare.Read);
        }
        catch (IOException ex) when (IsLocked(ex))
        {
            return null;
        }
    }

    public void ChangeOwner(string path, string user, string group) =>
        throw new IOException($"chown {path}: the portable platform cannot set a user or group");

    private static void Sync(SafeFileHandle file, string operation)
    {
        const int Interrupted = 4, Invalid = 22, NotTerminal = 25, NotSupportedOnBsd = 45;
        // On Unix the runtime throws no exception for a failed sync, but it records the error number.
        Marshal.SetLastPInvokeError(0);
        RandomAccess.FlushToDisk(file);
        int error = Marshal.GetLastPInvokeError();
        // These numbers remain after a successful retry, or mean that the file system has nothing to sync.
        if (OperatingSystem.IsWindows() || error is 0 or Interrupted or Invalid or NotTerminal or NotSupportedOnBsd) return;
        throw new IOException($"{operation}: {Marshal.GetPInvokeErrorMessage(error)}", error);
    }

    private static bool IsLocked(IOException error)
    {
        const int WouldBlockOnLinux = 11, WouldBlockOnBsd = 35, SharingViolationOnWindows = unchecked((int)0x80070020);
        return error.HResult is WouldBlockOnLinux or WouldBlockOnBsd or SharingViolationOnWindows;
    }

    private static FileStream? TryOpenExclusive(string path)
    {
        var options = new FileStreamOptions
        {
            Mode = FileMode.OpenOrCreate,
            Access = FileAccess.ReadWrite,
            Share = FileShare.None,
            BufferSize = 0,
        };
        try
        {
            return new FileStream(path, options.WithMode(PlatformFiles.PrivateFile));
        }
        catch (IOException ex) when (IsLocked(ex))
        {
            return null;
        }
    }
}
