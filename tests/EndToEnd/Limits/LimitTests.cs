using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>Input beyond each request limit of <c>docs/reference/limits.md</c>, against an agent with ACLs and a heap cap of 512 MiB.</summary>
public sealed class LimitTests(LimitTests.CappedAgent capped) : IClassFixture<LimitTests.CappedAgent>
{
    private const string Register = "/v1/catalog/register";
    private const string Nodes = "/v1/catalog/nodes?filter=";

    /// <summary>Generous for a loaded machine. Without their limits, these requests take minutes or exhaust the heap.</summary>
    private static readonly TimeSpan s_quick = TimeSpan.FromSeconds(15);

    private static readonly Dictionary<string, Func<Case>> s_cases = new()
    {
        ["request line"] = static () => new("/v1/kv/" + Repeat("k", 1_100_000), null, 414, ""),
        ["query parameters"] = static () => new("/v1/catalog/service/web?" + Repeat("tag=a&", 100_000), null, 400, "Too many query parameters"),
        ["body"] = static () => new(Register, Repeat(" ", 5_000_000), 413, "too large"),
        ["JSON objects"] = static () => new(Register, EmptyChecks(), 413, "too many JSON objects and arrays"),
        ["JSON values"] = static () => new("/v1/config", $"[{Repeat("1,", 2_000_000)}1]", 413, "too many JSON values,"),
        ["JSON fields"] = static () => new("/v1/agent/service/register", $"{{{Repeat("\"x\":1,", 2048)}\"x\":1}}", 400, "too many fields"),
        ["deep JSON values"] = static () =>
            new(Register, Repeat("[", 9000) + Repeat("1,", 200_000) + "1" + Repeat("]", 9000), 413, "levels of nesting"),
        ["JSON nesting"] = static () => new(Register, Repeat("[", 4_000_000), 400, "exceeded max depth"),
        ["filter length"] = static () => Filter($"Node == {Repeat("n", 300_000)}", "Filter is too long"),
        ["filter terms"] = static () => Filter(Repeat("Node==a or ", 4096) + "Node==a", "Filter has too many terms"),
        ["filter nesting"] = static () => Filter(Repeat("(", 100_000), "nested too deeply"),
        ["pattern size"] = static () => Filter($"Node matches `{Repeat("a{1000}", 30_000)}`", "expression too large"),
        ["class size"] = static () => Filter($"Node matches `[{Repeat(@"\p{Common}", 20_000)}]`", "expression too large"),
        ["total pattern size"] = static () => Filter(Repeat("Node matches `a{1000}` or ", 4000) + "Node==a", "too large together"),
        ["pattern nesting"] = static () => Filter($"Node matches `{Repeat("(", 100_000)}`", "nests too deeply"),
        ["repeat count"] = static () => Filter("Node matches `(a{1000}){1000}`", "invalid repeat count"),
        ["key"] = static () => new("/v1/kv/" + Repeat("k", 16_385), "v", 400, "Key is too long"),
        ["key in a transaction"] = static () => new("/v1/txn", $"[{Set(Repeat("k", 400_000))}]", 409, "Key is too long"),
        ["value"] = static () => new("/v1/kv/k", Repeat("v", 524_289), 413, "too large"),
        ["transaction body"] = static () => new("/v1/txn", Repeat(" ", 524_289), 413, "too large"),
        ["transaction operations"] = static () => new("/v1/txn", $"[{Repeat(Set("k") + ",", 128)}{Set("k")}]", 413, "too many operations"),
        ["session TTL"] = static () => new("/v1/session/create", """{"TTL":"25h"}""", 500, "Invalid Session TTL"),
        ["metadata"] = static () => new(
            "/v1/agent/service/register", $$$"""{"Name":"s","Meta":{"k":"{{{Repeat("v", 513)}}}"}}""", 400, "Value is too long"),
        ["event"] = static () => new("/v1/event/fire/e", Repeat("p", 4_000_000), 500, "exceeds configured limit"),
        ["template length"] = static () => Template(Repeat("n", 1_000_000), Repeat("${name.full}", 200_000), "", "Template is too long"),
        ["template expansion"] = static () => Template(Repeat("n", 1_000_000), Repeat("${name.full}", 10_000), "", "expansion is too large"),
        ["template matching"] = static () => Template(Repeat("n", 1_000_000), "web", "(n?){1000}x", "too expensive"),
        ["template nesting"] = static () => Template("n", "${" + Repeat("(", 100_000), "", "nested too deeply"),
        ["template operators"] = static () => Template("n", "${" + Repeat("1+", 50_000) + "1}", "", "too many operations"),
        ["config entry nesting"] = static () => new("/v1/config", Repeat("""{"a":""", 9000) + "1" + Repeat("}", 9000), 400, "nested more than"),
        ["rule nesting"] = static () => new("/v1/acl/policy", $$"""{"Name":"p","Rules":"{{Repeat("a{", 1_000_000)}}"}""", 500, "nested more than"),
        ["authorizations"] = static () => new("/v1/internal/acl/authorize", $"[{Repeat("{},", 30_000)}{{}}]", 400, "Refusing to process", "POST"),
    };

    private readonly Agent _agent = capped.Agent;

    public static TheoryData<string> Cases => [.. s_cases.Keys];

    [Theory]
    [MemberData(nameof(Cases))]
    public async Task Input_beyond_a_limit_is_rejected_quickly(string limit)
    {
        Case input = s_cases[limit]();
        var method = new HttpMethod(input.Body is null ? "GET" : input.Method);
        long start = Stopwatch.GetTimestamp();

        AgentResponse response = await _agent.Api.Send(method, AsRoot(input.Target), input.Body is null ? null : Encoding.ASCII.GetBytes(input.Body));

        Assert.InRange(Stopwatch.GetElapsedTime(start), TimeSpan.Zero, s_quick);
        Assert.Contains(input.Error, response.Text, StringComparison.Ordinal);
        Assert.Equal(input.Status, response.Status);
        await AssertServesAsync();
    }

    [Fact]
    public async Task Too_many_headers_are_rejected()
    {
        using var client = new TcpClient();
        await client.ConnectAsync(IPAddress.Loopback, _agent.HttpPort);
        await client.GetStream().WriteAsync(Encoding.ASCII.GetBytes($"GET /v1/status/leader HTTP/1.1\r\nHost: a\r\n{Repeat("a: b\r\n", 2048)}\r\n"));
        using var reader = new StreamReader(client.GetStream());

        Assert.StartsWith("HTTP/1.1 431", await reader.ReadLineAsync().WaitAsync(s_quick), StringComparison.Ordinal);
        await AssertServesAsync();
    }

    [Theory]
    [InlineData(Register, 403, "Permission denied")]
    [InlineData(Register + "?token=reader", 403, "Permission denied")]
    [InlineData(Register + "?token=unknown", 403, "ACL not found")]
    [InlineData(Register + "?token=writer", 413, "too many JSON objects")]
    [InlineData("/v1/agent/service/register", 403, "Permission denied")]
    [InlineData("/v1/session/create?token=writer", 403, "Permission denied")]
    [InlineData("/v1/session/create?dc=other", 413, "too many JSON objects")]
    public async Task Token_without_write_permission_is_denied_before_decoding(string target, int status, string error)
    {
        target = target.Replace("reader", CappedAgent.Reader, StringComparison.Ordinal).Replace("writer", CappedAgent.Writer, StringComparison.Ordinal);

        // A decoded body would fail with 413.
        AgentResponse[] responses = await Task.WhenAll(Enumerable.Range(0, 8).Select(_ => _agent.Api.Put(target, EmptyChecks())));

        Assert.All(responses, response => Assert.Contains(error, response.Expect(status).Text, StringComparison.Ordinal));
    }

    [Fact]
    public async Task Large_body_for_another_datacenter_is_left_to_that_datacenter()
    {
        AgentResponse response = await _agent.Api.Put(
            Register, $$"""{"Node":"n","Address":"{{Repeat("a", 200_000)}}","datacenter":"other"}""");

        Assert.Contains("No path to datacenter", response.Text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Filter_with_a_thousand_alternatives_works()
    {
        string names = string.Join('|', Enumerable.Range(0, 1000).Select(static i => Guid.NewGuid().ToString()).Append("slow"));

        AgentResponse response = await _agent.Api.Get(AsRoot(Nodes + Uri.EscapeDataString($"Node matches `^({names})$`")));

        Assert.Equal("slow", response.Expect(200).Json.EnumerateArray().Single().GetProperty("Node").GetString());
    }

    [Theory]
    [InlineData("/v1/health/service/slow?filter=Checks.")]
    [InlineData("/v1/health/service/slow?cached&filter=Checks.")]
    [InlineData("/v1/health/node/slow?index=1&filter=")]
    public async Task Slow_pattern_times_out_while_other_requests_are_served(string target)
    {
        Task<AgentResponse> slow = _agent.Api.Get(AsRoot(target + Uri.EscapeDataString(@"Output matches `(\w+\s*){1,1000}error`")));

        await AssertServesDuringAsync(slow);

        Assert.Contains("Filter evaluation exceeded the time limit", (await slow).Expect(500).Text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Few_large_keys_are_compressed_while_other_requests_are_served()
    {
        byte[] value = new byte[400_000];
        new Random(1).NextBytes(value);
        for (int i = 0; i < 50; i++) (await _agent.Api.Put(AsRoot($"/v1/kv/large/{i}"), value)).Expect(200);
        using var client = new HttpClient(new SocketsHttpHandler { UseProxy = false, AutomaticDecompression = DecompressionMethods.GZip });
        Task<HttpResponseMessage> head = client.GetAsync(
            $"http://{_agent.HttpAddress}{AsRoot("/v1/kv/large/?recurse")}", HttpCompletionOption.ResponseHeadersRead);

        await AssertServesDuringAsync(head);

        using HttpResponseMessage response = await head;
        Assert.Equal(50, (await AgentResponse.Read(response)).Expect(200).Json.GetArrayLength());
    }

    private async Task AssertServesAsync() =>
        Assert.Equal("true", (await _agent.Api.Put(AsRoot("/v1/kv/alive"), Guid.NewGuid().ToString())).Expect(200).Text);

    /// <summary>A stalled thread would make one read last about as long as the heavy request, however fast the machine is.</summary>
    private async Task AssertServesDuringAsync(Task heavy)
    {
        long start = Stopwatch.GetTimestamp();
        TimeSpan longest = TimeSpan.Zero;
        while (!heavy.IsCompleted)
        {
            long sent = Stopwatch.GetTimestamp();
            (await _agent.Api.Get("/v1/status/leader")).Expect(200);
            longest = TimeSpan.FromTicks(Math.Max(longest.Ticks, Stopwatch.GetElapsedTime(sent).Ticks));
        }

        Assert.InRange(longest, TimeSpan.Zero, Stopwatch.GetElapsedTime(start) * 0.75);
    }

    private static string AsRoot(string target) => target + (target.Contains('?', StringComparison.Ordinal) ? '&' : '?') + "token=root";

    private static string Repeat(string text, int count) => new StringBuilder().Insert(0, text, count).ToString();

    private static string EmptyChecks() => $$"""{"Node":"n","Checks":[{{Repeat("{},", 1_390_000)}}{}]}""";

    private static string Set(string key) => $$$"""{"KV":{"Verb":"set","Key":"{{{key}}}"}}""";

    private static Case Filter(string expression, string error) => new(Nodes + Uri.EscapeDataString(expression), null, 500, error);

    private static Case Template(string name, string service, string regexp, string error) => new(
        "/v1/query",
        $$$"""{"Name":"{{{name}}}","Template":{"Type":"name_prefix_match","Regexp":"{{{regexp}}}"},"Service":{"Service":"{{{service}}}"}}""",
        500, error, "POST");

    /// <param name="Body">Null for a GET.</param>
    private sealed record Case(string Target, string? Body, int Status, string Error, string Method = "PUT");

    public sealed class CappedAgent : IAsyncLifetime
    {
        public const string Reader = "11111111-1111-1111-1111-111111111111";
        public const string Writer = "22222222-2222-2222-2222-222222222222";

        private const int HeapMiB = 512;

        internal Agent Agent { get; private set; } = null!;

        public async ValueTask InitializeAsync()
        {
            Agent = await Agent.StartAsync(new AgentOptions
            {
                Config = """{"acl":{"enabled":true,"default_policy":"deny","tokens":{"master":"root","agent":"root"}}}""",
                Environment = HeapLimit.Variables(HeapMiB),
            });
            await HeapLimit.AssertInEffectAsync(Agent, HeapMiB);
            await Until.True(async () => (await Agent.Api.Put(AsRoot("/v1/kv/alive"), "1")).Status == 200, "the root token works");
            foreach ((string secret, string access) in new[] { (Reader, "read"), (Writer, "write") })
            {
                await PutAsync("/v1/acl/policy", $$"""{"Name":"{{access}}","Rules":"service \"web\" { policy = \"{{access}}\" }"}""");
                await PutAsync("/v1/acl/token", $$"""{"SecretID":"{{secret}}","Policies":[{"Name":"{{access}}"}]}""");
            }

            await PutAsync(Register, $$$"""
                {"Node":"slow","Address":"127.0.0.1","Service":{"Service":"slow"},
                 "Check":{"Name":"c","ServiceID":"slow","Output":"{{{Repeat("all is well ", 100_000)}}}"}}
                """);
        }

        public ValueTask DisposeAsync()
        {
            Agent.Dispose();
            return default;
        }

        private async Task PutAsync(string target, string body) => (await Agent.Api.Put(AsRoot(target), body)).Expect(200);
    }
}
