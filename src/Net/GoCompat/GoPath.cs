namespace Consul.Fast.Net.GoCompat;

/// <summary>Paths with slashes as Go's <c>path</c> package treats them, whatever they lead to.</summary>
public static class GoPath
{
    /// <summary>The parts with slashes between them, without empty parts, <c>.</c> and <c>..</c>.</summary>
    public static string Join(params ReadOnlySpan<string> parts)
    {
        string joined = string.Join('/', parts.ToArray().Where(static part => part.Length > 0));
        if (joined.Length == 0) return "";
        bool rooted = joined[0] == '/';
        List<string> kept = [];
        foreach (string part in joined.Split('/'))
        {
            if (part is "" or ".") continue;
            if (part != ".." || (!rooted && (kept.Count == 0 || kept[^1] == ".."))) kept.Add(part);
            else if (kept.Count > 0) kept.RemoveAt(kept.Count - 1);
        }

        string path = string.Join('/', kept);
        if (rooted) return "/" + path;
        return path.Length == 0 ? "." : path;
    }
}
