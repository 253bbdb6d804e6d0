namespace Consul.Fast.Daemon.Files;

internal static class RealPath
{
    /// <summary>Linux's limit, which also ends a cycle of links.</summary>
    private const int LinksMax = 40;

    /// <summary>Returns the absolute path with the symlinks in all of its components resolved. The path need not exist.</summary>
    public static string Resolve(string path)
    {
        int links = 0;
        return Follow(path);

        string Follow(string next)
        {
            next = Path.TrimEndingDirectorySeparator(Path.GetFullPath(next));
            if (Path.GetDirectoryName(next) is not { } parent) return next;
            parent = Follow(parent);
            var entry = new FileInfo(Path.Combine(parent, Path.GetFileName(next)));
            return entry.LinkTarget is { } target && ++links <= LinksMax ? Follow(Path.Combine(parent, target)) : entry.FullName;
        }
    }
}
