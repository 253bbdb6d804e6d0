using System.ComponentModel;
using System.Globalization;
using System.Runtime.InteropServices;

namespace Consul.Fast.Daemon.Files;

/// <summary>The file of a listening Unix socket.</summary>
internal static partial class UnixSocketFile
{
    private const uint Unchanged = uint.MaxValue;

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
        if (mode is { } bits && !OperatingSystem.IsWindows()) File.SetUnixFileMode(path, bits);
        if (user.Length == 0 && group.Length == 0) return;
        if (ChangeOwner(path, Resolve(user, "/etc/passwd", "user"), Resolve(group, "/etc/group", "group")) != 0)
            throw new IOException($"chown {path}: {new Win32Exception(Marshal.GetLastPInvokeError()).Message}");
    }

    private static uint Resolve(string name, string database, string kind)
    {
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

    [LibraryImport("libc", EntryPoint = "chown", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int ChangeOwner(string path, uint user, uint group);
}
