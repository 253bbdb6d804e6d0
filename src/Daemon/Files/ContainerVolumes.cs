using Consul.Fast.Net.Platform;

namespace Consul.Fast.Daemon.Files;

/// <summary>The file systems that outlive a container: all mounts except the root and those in memory.</summary>
internal static class ContainerVolumes
{
    /// <summary>Returns whether a path, which need not exist, is known to be on a volume.</summary>
    public static bool Contain(string path)
    {
        string[] mounts = Directory.GetLogicalDrives();
        for (string next = RealPath.Resolve(path); Path.GetDirectoryName(next) is { } parent; next = parent)
        {
            if (mounts.Contains(next)) return PlatformFiles.GetDrive(next).DriveType != DriveType.Ram;
        }

        return false;
    }
}
