namespace Consul.Fast.Daemon.Files;

internal static class SymbolicLinks
{
    /// <summary>As many links as Linux follows in one path.</summary>
    private const int LinksMax = 40;

    /// <summary>Returns an absolute path without symbolic links. The path need not exist.</summary>
    /// <exception cref="IOException">The links form a cycle, or one cannot be read.</exception>
    /// <exception cref="UnauthorizedAccessException">A link cannot be read.</exception>
    public static string Resolve(string path)
    {
        int links = 0;
        path = Path.GetFullPath(path);
        return Follow("", path, ref links);
    }

    /// <summary>Follows one name at a time, because <c>..</c> after a link is the parent of the link's target.</summary>
    private static string Follow(string directory, string path, ref int links)
    {
        string root = Path.GetPathRoot(path) ?? "";
        string resolved = root.Length > 0 ? root : directory;
        foreach (string name in path[root.Length..].Split(['/', Path.DirectorySeparatorChar], StringSplitOptions.RemoveEmptyEntries))
        {
            string next = Path.GetFullPath(Path.Combine(resolved, name));
            if (new FileInfo(next).LinkTarget is not { } target) resolved = next;
            else if (++links <= LinksMax) resolved = Follow(resolved, target, ref links);
            else throw new IOException("too many levels of symbolic links");
        }

        return resolved;
    }
}
