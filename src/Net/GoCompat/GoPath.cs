namespace Consul.Fast.Net.GoCompat;

/// <summary>Purely lexical handling of slash-separated paths, as in Go's <c>path</c> package.</summary>
public static class GoPath
{
    /// <summary>Joins the parts with slashes and cleans the result of empty, <c>.</c> and <c>..</c> elements.</summary>
    public static string Join(params ReadOnlySpan<string> parts)
    {
        string joined = string.Join('/', parts.ToArray().Where(static part => part.Length > 0));
        if (joined.Length == 0) return "";
        bool rooted = joined[0] == '/';
        List<string> retained = [];
        foreach (string part in joined.Split('/'))
        {
            if (part is "" or ".") continue;
            if (part != ".." || (!rooted && (retained.Count == 0 || retained[^1] == ".."))) retained.Add(part);
            else if (retained.Count > 0) retained.RemoveAt(retained.Count - 1);
        }

        string path = string.Join('/', retained);
        if (rooted) return "/" + path;
        return path.Length == 0 ? "." : path;
    }
}
