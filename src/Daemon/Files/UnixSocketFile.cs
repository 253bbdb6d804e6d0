using Consul.Fast.Net.Platform;

namespace Consul.Fast.Daemon.Files;

/// <summary>The file of a listening Unix socket.</summary>
internal static class UnixSocketFile
{
    /// <summary>Removes the file that an earlier process has left. Returns false if there is none.</summary>
    public static bool Remove(string path)
    {
        if (!File.Exists(path)) return false;
        File.Delete(path);
        return true;
    }

    /// <summary>Sets permissions, owner and group. A null or empty value leaves the attribute unchanged.</summary>
    /// <exception cref="IOException">The operating system rejects the change, or the user or group is unknown.</exception>
    public static void Apply(string path, UnixFileMode? mode, string user, string group)
    {
        if (mode is { } bits) PlatformFiles.SetMode(path, bits);
        if (user.Length > 0 || group.Length > 0) CurrentPlatform.Files.ChangeOwner(path, user, group);
    }
}
