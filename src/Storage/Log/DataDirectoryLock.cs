using Consul.Fast.Net.Platform;

namespace Consul.Fast.Storage.Log;

/// <summary>The data directory is in use by another process.</summary>
public sealed class DataDirectoryInUseException(string message) : IOException(message);

/// <summary>
/// Prevents a second process from using a data directory, with an exclusive lock on its <c>lock</c> file. The OS releases the lock however
/// the process exits. The file is never deleted.
/// </summary>
public sealed class DataDirectoryLock : IDisposable
{
    private readonly IDisposable _file;

    private DataDirectoryLock(IDisposable file) => _file = file;

    /// <summary>Locks a directory, creating it if necessary.</summary>
    /// <exception cref="DataDirectoryInUseException">Another process holds the lock.</exception>
    public static DataDirectoryLock Acquire(string directory)
    {
        PlatformFiles.CreateDirectory(directory);
        return CurrentPlatform.Files.TryLock(Path.Combine(directory, "lock"), out string holder) is { } file
            ? new DataDirectoryLock(file)
            : throw new DataDirectoryInUseException(
                $"data directory {directory} is in use by process {(holder.Length > 0 ? holder : "(unknown)")}");
    }

    public void Dispose() => _file.Dispose();
}
