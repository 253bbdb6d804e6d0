namespace Consul.Fast.Daemon.Tests.Acl;

/// <summary>Builds ACL rules from the shorthand that the recorded permission matrix uses for its tokens.</summary>
internal static class Grant
{
    private static readonly string[] s_named = ["agent", "event", "key", "node", "query", "service", "session"];
    private static readonly string[] s_plain = ["acl", "keyring", "operator"];

    /// <param name="words"><c>key:read</c>, <c>service=db:write</c>, <c>key=foo/*:list</c>, several of them, or <c>all but x,y</c>.</param>
    public static string Rules(string words)
    {
        if (!words.StartsWith("all but ", StringComparison.Ordinal)) return string.Concat(words.Split(' ').Select(Rule));
        string[] missing = words["all but ".Length..].Split(',');
        return string.Concat(s_named.Concat(s_plain).Except(missing).Select(static resource => Rule(resource + ":write")));
    }

    private static string Rule(string word)
    {
        (string subject, string level) = Split(word, ':');
        (string resource, string name) = Split(subject, '=');
        if (s_plain.Contains(resource) || resource is "mesh" or "peering") return $"{resource} = \"{level}\"\n";
        bool isPrefix = name.Length == 0 || name.EndsWith('*');
        string block = (resource == "intention" ? "service" : resource) + (isPrefix ? "_prefix" : "");
        string body = resource == "intention" ? $"policy = \"deny\" intentions = \"{level}\"" : $"policy = \"{level}\"";
        return $"{block} \"{name.TrimEnd('*')}\" {{ {body} }}\n";
    }

    private static (string, string) Split(string text, char mark) =>
        text.IndexOf(mark) is var at and >= 0 ? (text[..at], text[(at + 1)..]) : (text, "");
}
