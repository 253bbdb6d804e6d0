using System.Security.Cryptography;
using System.Text;
using System.Text.RegularExpressions;
using Consul.Fast.Cluster.Tests.Faults;

namespace Consul.Fast.Cluster.Tests.OddInput;

/// <summary>Sends the writes of <c>writes.txt</c>, which explains their placeholders.</summary>
/// <param name="problems">Receives the writes that got no response.</param>
internal sealed partial class OddWrites(Random random, List<string> problems)
{
    private const int RecentIds = 3;

    private static readonly string[] s_lines = [.. Exemptions.ReadLines("writes.txt")];

    /// <summary>Few odd values pass a strict validation, and many collide with each other.</summary>
    private static readonly double[] s_oddShares = [0.15, 0.4, 0.8];

    private readonly Dictionary<string, List<string>> _ids = new() { ["public-key"] = [CreatePublicKey()] };

    /// <summary>The method and path of each line, with its placeholders.</summary>
    public static IEnumerable<string> Requests => s_lines.Select(static line => string.Join(' ', line.Split([' ', '?'])[..2]));

    /// <summary>The writes that were accepted, for the report of a failure.</summary>
    public List<string> Accepted { get; } = [];

    /// <summary>Returns recent IDs of the kinds that a path contains.</summary>
    public IEnumerable<string> FindIds(string path) =>
        _ids.Where(kind => path.Contains(kind.Key, StringComparison.Ordinal)).SelectMany(static kind => kind.Value.TakeLast(RecentIds));

    /// <summary>Sends every line with ordinary values, which proves that it is valid.</summary>
    public async Task SendOrdinaryAsync(Api api)
    {
        foreach (string line in s_lines)
        {
            AgentResponse? response = await SendAsync(api, line, names: [], oddShare: 0);
            Assert.True(response?.Status == 200, $"{line}: {response?.Text ?? "no response"}");
        }
    }

    /// <summary>Sends every line in a random order, with odd values.</summary>
    public async Task SendOddAsync(ClusterAgent[] agents, string[] names)
    {
        // Catalog rows have the most keys, and depend on each other.
        string[] catalog = [.. s_lines.Where(static line => line.Contains("\"Node\":", StringComparison.Ordinal))];
        string[] lines = [.. s_lines, .. catalog, .. catalog, .. catalog];
        random.Shuffle(lines);
        int before = Accepted.Count;
        foreach (string line in lines) await SendAsync(random.Pick(agents).Api, line, names, random.Pick(s_oddShares));
        Assert.InRange(Accepted.Count - before, lines.Length / 4, lines.Length);
    }

    private static string CreatePublicKey()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        return key.ExportSubjectPublicKeyInfoPem();
    }

    [GeneratedRegex("<([^<>]+)>")]
    private static partial Regex Placeholder();

    /// <returns>Null if there was no response.</returns>
    private async Task<AgentResponse?> SendAsync(Api api, string line, string[] names, double oddShare)
    {
        string[] sides = line.Split(" => "), parts = sides[0].Split(' ', 3);
        Dictionary<string, string> chosen = [];
        string path = Expand(parts[1], OddValues.EscapeForUrl), body = Expand(parts.ElementAtOrDefault(2) ?? "", OddValues.EscapeForJson);
        AgentResponse response;
        try
        {
            response = await api.Send(new HttpMethod(parts[0]), path, Encoding.Latin1.GetBytes(body));
        }
        catch (HttpRequestException ex)
        {
            problems.Add($"{parts[0]} {path} {body}: no response: {ex.Message}");
            return null;
        }

        if (response.Status != 200) return response;
        Accepted.Add($"{parts[0]} {path} {body}");
        if (sides is [_, var saved] && saved.Split(' ') is [var kind, var field])
        {
            _ids.TryAdd(kind, []);
            _ids[kind].Add(response.Json.GetProperty(field).ToString());
        }

        return response;

        string Expand(string text, Func<string, string> escape) => Placeholder().Replace(text, match =>
        {
            string word = match.Groups[1].Value;
            if (word.Split('|') is { Length: > 1 } choices) return oddShare == 0 ? choices[0] : random.Pick(choices);
            if (word[0] == '$') return escape(_ids[word[1..]].TakeLast(oddShare == 0 ? 1 : random.Next(1, RecentIds + 1)).First());
            if (word[0] == '#') return ChooseNumber(word[1..], oddShare / 2);
            chosen.TryAdd(word, random.NextDouble() < oddShare ? random.Pick(names) : word);
            return escape(chosen[word]);
        });
    }

    private string ChooseNumber(string ordinary, double oddShare) =>
        random.NextDouble() >= oddShare ? ordinary
        : char.IsAsciiLetter(ordinary[^1]) ? random.Pick(OddValues.Durations)
        : random.Pick(ordinary.Contains('.', StringComparison.Ordinal) ? OddValues.Fractions : OddValues.Integers);
}
