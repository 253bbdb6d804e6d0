using Consul.Fast.Net.Platform;

namespace Consul.Fast.Daemon.Files;

/// <summary>The size and free space of a file system, in bytes.</summary>
/// <param name="Free">The space available to unprivileged processes.</param>
internal readonly record struct DiskSpace(long Size, long Free)
{
    /// <summary>Measures the file system of a directory. Both values are 0 if the path is empty or cannot be queried.</summary>
    public static DiskSpace Measure(string directory)
    {
        if (directory.Length == 0) return default;
        try
        {
            DriveInfo drive = PlatformFiles.GetDrive(directory);
            return new DiskSpace(drive.TotalSize, drive.AvailableFreeSpace);
        }
        catch (Exception ex) when (ex is IOException or UnauthorizedAccessException)
        {
            // Any real problem with the disk surfaces in the server's own writes.
            return default;
        }
    }
}
