namespace Consul.Fast.Daemon.Tests.Acl;

/// <summary>A request to a real Consul server and its response.</summary>
/// <param name="Body">Null when none was sent.</param>
/// <param name="Headers">A subset of the response headers.</param>
internal sealed record RecordedExchange(
    int Number, string Method, string Target, string Token, string? Body, int Status, Dictionary<string, string> Headers, string Response)
{
    /// <summary>The exchange's number and description.</summary>
    public string Title { get; private init; } = "";

    public static IEnumerable<RecordedExchange> Read(string file)
    {
        string[] lines = File.ReadAllLines(Path.Combine(AppContext.BaseDirectory, "Vectors/acl", file));
        int[] heads = [.. Enumerable.Range(0, lines.Length).Where(i => lines[i].StartsWith("== ", StringComparison.Ordinal)), lines.Length];
        for (int i = 0; i + 1 < heads.Length; i++) yield return Create(lines[heads[i]..heads[i + 1]]);
    }

    private static RecordedExchange Create(string[] lines)
    {
        (string[] sentHead, string? sent) = Part(lines, '>');
        (string[] head, string? response) = Part(lines, '<');
        string[] request = sentHead[0].Split(' ', 2);
        const string token = "X-Consul-Token: ";
        return new RecordedExchange(
            int.Parse(lines[0].Split(' ')[1]),
            request[0],
            request[1],
            sentHead.FirstOrDefault(static line => line.StartsWith(token, StringComparison.Ordinal))?[token.Length..] ?? "",
            sent,
            int.Parse(head[0]),
            head[1..].Select(static line => line.Split(": ", 2)).ToDictionary(static header => header[0], static header => header[1]),
            response ?? "")
        {
            Title = lines[0][3..],
        };
    }

    /// <summary>Parses the request or response lines: a head, an empty line, and a body.</summary>
    private static (string[] Head, string? Body) Part(string[] lines, char side)
    {
        string[] own = [.. lines.Where(line => line.StartsWith(side)).Select(static line => line.Length > 2 ? line[2..] : line.Length == 2 ? "" : "\0")];
        int end = Array.IndexOf(own, "\0");
        return end < 0 ? (own, null) : (own[..end], string.Join('\n', own[(end + 1)..]).Replace("\0", "", StringComparison.Ordinal));
    }
}
