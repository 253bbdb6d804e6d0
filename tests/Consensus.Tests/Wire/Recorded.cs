namespace Consul.Fast.Consensus.Tests.Wire;

/// <summary>A request and its response, recorded from real Consul servers.</summary>
/// <param name="Name">The name of the scenario.</param>
/// <param name="Request">The RPC type byte, the request and, if recorded, the snapshot state.</param>
/// <param name="Response">The error string and response body; empty if the receiver closed the connection instead.</param>
internal sealed record Recorded(string Name, byte[] Request, byte[] Response)
{
    /// <summary>Traffic of a healthy cluster.</summary>
    public static IReadOnlyList<Recorded> Exchanges { get; } = Read("exchanges.txt");

    /// <summary>Unusual requests to a sole leader in term 2 with 8 entries.</summary>
    public static IReadOnlyList<Recorded> Errors { get; } = Read("errors.txt");

    public static Recorded Exchange(string name) => Exchanges.Single(exchange => exchange.Name == name);

    public static TheoryData<string> Names(IEnumerable<Recorded> recorded) => [.. recorded.Select(static each => each.Name)];

    public override string ToString() => Name;

    private static List<Recorded> Read(string file)
    {
        List<Recorded> recorded = [];
        List<string> request = [];
        List<string> response = [];
        List<string>? target = null;
        string? name = null;
        foreach (string line in File.ReadLines(Path.Combine(AppContext.BaseDirectory, "Vectors", file)).Append("## "))
        {
            if (line.StartsWith("## ", StringComparison.Ordinal))
            {
                if (name is not null) recorded.Add(new Recorded(name, Bytes(request), Bytes(response)));
                (name, request, response, target) = (line[3..], [], [], null);
            }
            else if (line.StartsWith("REQ", StringComparison.Ordinal))
            {
                target = request;
            }
            else if (line.StartsWith("RSP", StringComparison.Ordinal))
            {
                target = response;
            }
            else if (!line.StartsWith('#') && !line.StartsWith('('))
            {
                target?.Add(line);
            }
        }

        return recorded;
    }

    private static byte[] Bytes(List<string> lines) => Convert.FromHexString(string.Concat(lines));
}
