using System.Text;

namespace Consul.Fast.Perf.Load;

/// <summary>An expensive request that stays within the limits.</summary>
/// <param name="Target">Gets the number of the repetition, so that a request can avoid caches.</param>
/// <param name="Statuses">The status codes that show the agent did the work.</param>
internal sealed record HeavyRequest(string Name, Func<int, string> Target, params int[] Statuses)
{
    /// <summary>Null for a GET, otherwise the body of a PUT.</summary>
    public byte[]? Body { get; init; }

    public bool AcceptsGzip { get; init; }
}

/// <summary>The heaviest requests that <c>docs/reference/limits.md</c> allows, and the data that they read.</summary>
internal static class HeavyRequests
{
    private const int Instances = 2000;

    /// <summary>The PUT requests that store the data.</summary>
    public static IEnumerable<(string Target, byte[] Body)> CreateData()
    {
        yield return ($"/v1/kv/{Requests.Key}", Requests.Value(512));
        for (int i = 0; i < 100; i++) yield return ($"/v1/kv/heavy/{i}", Requests.Value((512 * 1024) - i));
        string output = Repeat("all is well ", 340);
        for (int i = 0; i < Instances; i++)
        {
            yield return ("/v1/catalog/register", Encoding.ASCII.GetBytes($$$"""
                {"Node":"heavy-{{{i}}}","Address":"127.0.0.1","Service":{"Service":"heavy","Tags":["a"]},
                 "Check":{"Name":"c","ServiceID":"heavy","Status":"passing","Output":"{{{output}}}"}}
                """));
        }

        string deep = Repeat("[", 2000) + Repeat("]", 2000);
        yield return ("/v1/catalog/register", Encoding.ASCII.GetBytes($$$"""
            {"Node":"deep","Address":"127.0.0.1","Service":{"Service":"deep","Kind":"connect-proxy","Port":1,
             "Proxy":{"DestinationServiceName":"heavy","Config":{"a":{{{deep}}} } } } }
            """));
    }

    public static HeavyRequest[] CreateAll()
    {
        string hosts = string.Join('|', Enumerable.Range(0, 3000).Select(static i => $"{i:D4}{new string('h', 59)}"));
        string terms = string.Join(" or ", Enumerable.Range(0, 4096).Select(static i => $"Checks.Output contains `error {i}`"));
        string tags = string.Join('&', Enumerable.Repeat("tag=a", 4096));
        return
        [
            new("none", static _ => "/v1/status/leader", 200),
            new("slow pattern", static _ => Filter(@"Checks.Output matches `(\w+\s*){1,300}error`"), 500),
            new("largest pattern", static i => Filter($"Node.Node matches `^{i}{Repeat("a{1000}", 199)}`"), 200),
            new("3,000 alternatives", i => Filter($"Node.Node matches `^({i}|{hosts})$`"), 200),
            new("4,096 terms", _ => Filter(terms), 200, 500),
            new("4,096 tags", _ => $"/v1/health/service/heavy?{tags}", 200),
            new("100 large values", static _ => "/v1/kv/heavy/?recurse", 200),
            new("100 large values, pretty, gzip", static _ => "/v1/kv/heavy/?recurse&pretty", 200) { AcceptsGzip = true },
            new("1 large value, gzip", static _ => "/v1/kv/heavy/0", 200) { AcceptsGzip = true },
            new("2,000 instances, pretty, gzip", static _ => "/v1/health/service/heavy?pretty", 200) { AcceptsGzip = true },
            new("deep value, pretty", static _ => "/v1/catalog/service/deep?pretty", 200),
            // These bodies are decoded completely, and then fail validation.
            Register("32,000 empty checks", $$"""{"Checks":[{{Repeat("{},", 32_000)}}{}]}""", 500),
            Register("260,000 unknown fields", $$"""{"Checks":[{{Repeat("{" + Repeat("\"x\":1,", 1999) + "\"x\":1},", 130)}}{}]}""", 400),
            Register("260,000 tags", $$"""{"Service":{"Tags":[{{Repeat("\"tag\",", 260_000)}}"tag"]} }""", 500),
            Register("10,000 levels", "{\"x\":" + Repeat("[", 9_999) + Repeat("1,", 6_000) + "1" + Repeat("]", 9_999) + "}", 400),
            new("1 MB target", static _ => "/v1/kv/" + Repeat("%61", 340_000), 404),
        ];
    }

    private static HeavyRequest Register(string name, string body, int status) =>
        new(name, static _ => "/v1/catalog/register", status) { Body = Encoding.ASCII.GetBytes(body) };

    private static string Filter(string expression) => "/v1/health/service/heavy?filter=" + Uri.EscapeDataString(expression);

    private static string Repeat(string text, int count) => string.Concat(Enumerable.Repeat(text, count));
}
