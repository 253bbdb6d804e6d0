using Consul.Fast.Net.Platform.Linux;

namespace Consul.Fast.Net.Platform;

/// <summary>
/// Lets a process that runs as root give its new files the owner and group of the data directory, so that a process of that user can use
/// the directory later. Thread safe.
/// </summary>
public static class DataOwner
{
    private static volatile string? s_directory;
    private static Action<string>? s_warn;

    internal static bool IsEnabled => s_directory is not null;

    private static bool IsSupported => !CurrentPlatform.IsPortable && Environment.IsPrivilegedProcess;

    /// <summary>Selects the data directory. Has no effect without root or on the portable platform.</summary>
    /// <param name="directory">Null to change no owners.</param>
    public static void Select(string? directory) =>
        s_directory = directory is null || !IsSupported ? null : Path.TrimEndingDirectorySeparator(Path.GetFullPath(directory)) + '/';

    /// <summary>
    /// Selects the data directory if its owner has run an agent there. A user who merely owns the directory must not get root's secrets.
    /// </summary>
    /// <param name="state">Paths that agents create. Those that exist must all belong to the owner, and include a file.</param>
    public static void SelectIfUsedByOwner(string directory, params IEnumerable<string> state)
    {
        string[] existing = [.. state.Where(Path.Exists)];
        try
        {
            if (IsSupported && existing.Any(File.Exists) && LinuxFileOwner.HaveOwnerOf(directory, existing)) Select(directory);
        }
        catch (IOException ex)
        {
            Warn($"new files in {directory} belong to root, because the owners of its files are unknown: {ex.Message}");
        }
    }

    /// <summary>Sets the recipient of the first failure. The file remains usable, so a failure is no error.</summary>
    public static void WarnOnce(Action<string> warn) => Volatile.Write(ref s_warn, warn);

    /// <summary>Sets the owner of a file that was just opened, if it is in the data directory and still empty.</summary>
    public static void Apply(string path)
    {
        if (s_directory is not { } directory) return;
        path = Path.GetFullPath(path);
        if (!path.StartsWith(directory, StringComparison.Ordinal)) return;
        try
        {
            LinuxFileOwner.Inherit(directory, path[directory.Length..].Split('/', StringSplitOptions.RemoveEmptyEntries));
        }
        catch (IOException ex)
        {
            Warn($"{path} belongs to root, so the owner of the data directory may be unable to use it later: {ex.Message}");
        }
    }

    /// <summary>Returns the directories that creating a path would add, each of which then needs <see cref="Apply"/>.</summary>
    internal static string[] FindMissingDirectories(string path)
    {
        if (!IsEnabled || Directory.Exists(path)) return [];
        path = Path.TrimEndingDirectorySeparator(Path.GetFullPath(path));
        return Path.GetDirectoryName(path) is { } parent ? [.. FindMissingDirectories(parent), path] : [];
    }

    internal static void Warn(string message) => Interlocked.Exchange(ref s_warn, null)?.Invoke(message);
}
