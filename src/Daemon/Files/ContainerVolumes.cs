using System.Text.RegularExpressions;
using Consul.Fast.Net.Platform;

namespace Consul.Fast.Daemon.Files;

/// <summary>The file systems that outlive a container: all mounts except the root and those in memory.</summary>
internal static partial class ContainerVolumes
{
    /// <summary>Returns whether a path, which need not exist, is known to be on a volume.</summary>
    public static bool Contain(string path) => FindVolume(path) is not null;

    /// <summary>Returns the mount points of the anonymous volume that contains a path and of the volume that it covers, or null.</summary>
    public static (string Anonymous, string Covered)? FindCoveredVolume(string path) =>
        FindVolume(path) is { } inner && IsAnonymous(CurrentPlatform.Host.FindMountedDirectory(inner) ?? "")
        && FindVolume(Path.GetDirectoryName(inner)!) is { } outer ? (inner, outer) : null;

    /// <summary>Returns whether a container engine has created a host directory for a <c>VOLUME</c> of the image.</summary>
    public static bool IsAnonymous(string directory) => AnonymousDirectory().IsMatch(directory);

    private static string? FindVolume(string path)
    {
        try
        {
            path = SymbolicLinks.Resolve(path);
        }
        catch (IOException)
        {
            // A cycle of links leads to no volume. Creating the directory reports it.
            return null;
        }

        string[] mounts = Directory.GetLogicalDrives();
        for (string next = path; Path.GetDirectoryName(next) is { } parent; next = parent)
        {
            if (mounts.Contains(next)) return PlatformFiles.GetDrive(next).DriveType == DriveType.Ram ? null : next;
        }

        return null;
    }

    /// <summary>
    /// The random names of Docker, Podman and nerdctl, and those of containerd and CRI-O. The volumes of a Kubernetes pod have other names.
    /// </summary>
    [GeneratedRegex("(/[0-9a-f]{64}/_data|/(volumes|mounts)/[0-9a-f]{64})$")]
    private static partial Regex AnonymousDirectory();
}
