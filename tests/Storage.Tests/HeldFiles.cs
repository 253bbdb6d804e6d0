namespace Consul.Fast.Storage.Tests;

/// <summary>Files that were deleted below a directory, but whose space this process still takes.</summary>
internal static class HeldFiles
{
    public static long[] LengthsIn(string directory) => [.. In(directory).Select(LengthOf)];

    /// <summary>Their descriptors, as paths.</summary>
    public static string[] In(string directory) => [.. Directory.GetFileSystemEntries("/proc/self/fd").Where(
        descriptor => new FileInfo(descriptor).LinkTarget is { } target
            && target.StartsWith(directory + '/', StringComparison.Ordinal) && target.EndsWith(" (deleted)", StringComparison.Ordinal))];

    private static long LengthOf(string descriptor)
    {
        using FileStream file = File.Open(descriptor, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
        return file.Length;
    }
}
