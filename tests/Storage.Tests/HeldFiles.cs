namespace Consul.Fast.Storage.Tests;

/// <summary>Finds deleted files under a directory that still occupy space because this process has them open.</summary>
internal static class HeldFiles
{
    public static long[] LengthsIn(string directory) => [.. In(directory).Select(GetLength)];

    /// <summary>Returns the paths of the file descriptors that refer to deleted files under the directory.</summary>
    public static string[] In(string directory) => [.. Directory.GetFileSystemEntries("/proc/self/fd").Where(
        descriptor => new FileInfo(descriptor).LinkTarget is { } target
            && target.StartsWith(directory + '/', StringComparison.Ordinal) && target.EndsWith(" (deleted)", StringComparison.Ordinal))];

    private static long GetLength(string descriptor)
    {
        using FileStream file = File.Open(descriptor, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
        return file.Length;
    }
}
