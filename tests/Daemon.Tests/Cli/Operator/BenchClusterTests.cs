using System.Text.Json;
using System.Text.Json.Nodes;
using System.Xml.Linq;

namespace Consul.Fast.Daemon.Tests.Cli;

/// <summary>What a report of <c>bench</c> says about the cluster, and about the limits of the agent.</summary>
public sealed class BenchClusterTests : IDisposable
{
    private const string Self = "GET /v1/agent/self", Members = "GET /v1/agent/members", Survey = "GET /v1/operator/servers";
    private const string Peers = """["10.0.0.1:8300","10.0.0.2:8300","[fd00::3]:8300"]""";
    private const string Denied = "Permission denied";
    private const string ConsulClient = """{"Config":{"NodeName":"c1","Version":"1.10.11"},"DebugConfig":{"VerifyOutgoing":true}}""";

    private static readonly string[] s_short = ["bench", "-connections=2", "-rate=20", "-duration=100ms", "-grace=2m"];

    private readonly string _folder = Directory.CreateTempSubdirectory().FullName;
    private readonly StubAgent _agent = new StubAgent { Otherwise = (200, "[]") }.Respond("GET /v1/status/peers", Peers);

    public void Dispose()
    {
        _agent.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task Every_form_credits_the_servers_instead_of_the_client_agent()
    {
        const string Servers = "3 x Consul.Fast 0.6.0 (cores unknown)";
        (string baseline, string chart) = (Path.Combine(_folder, "a.json"), Path.Combine(_folder, "a.svg"));
        _agent.Respond(Self, ConsulClient).Respond(Survey, "", 404).Respond(Members, List(Theirs(1), Theirs(2), Theirs(3)));
        await File.WriteAllTextAsync(baseline, (await _agent.Run([.. s_short, "-format=json"])).Out);
        _agent.Respond(Members, List(Ours(1), Ours(2), Ours(3)));

        CliRun run = await _agent.Run([.. s_short, $"-baseline={baseline}", $"-chart={chart}"]);

        Assert.Equal((0, ""), (run.Exit, run.Error));
        Assert.Contains(
            $"\ntarget    Consul 1.10.11 client agent at http://{_agent.Address}\nservers   {Servers}\n"
            + "TLS       HTTP off, RPC on\nACLs      on\n", run.Out, StringComparison.Ordinal);
        Assert.Matches(
            @"\nservers +3 x Consul.Fast 0.6.0 \S+ \S+ +3 x Consul 1.10.11 .*\nTLS +(HTTP off, RPC on *){2}\nACLs +on +off\n", run.Out);
        string svg = XDocument.Load(chart).Root!.Value;
        Assert.All(
            [$"servers: {Servers}", "baseline servers: 3 x Consul 1.10.11", "TLS: HTTP off, RPC on; ACLs: on", "ACLs: off"],
            part => Assert.Contains(part, svg, StringComparison.Ordinal));
    }

    [Fact]
    public async Task Mixed_servers_are_listed_separately()
    {
        _agent.Respond(Members, List(Ours(1), Ours(2), Theirs(3))).Respond(Survey, List(Report(1), Report(2)));

        CliRun run = await _agent.Run(s_short);
        JsonNode cluster = JsonNode.Parse((await _agent.Run([.. s_short, "-format=json"])).Out)!["Setup"]!["Cluster"]!;

        Assert.Contains(
            "\nservers   2 x Consul.Fast 0.6.0 (1.5 cores each), 1 x Consul 1.10.11 (cores unknown)\n", run.Out, StringComparison.Ordinal);
        // The servers disagree about ACLs.
        Assert.Equal(
            """{"Servers":[{"Address":"10.0.0.1:8300","Product":"Consul.Fast","Version":"0.6.0","Cores":1.5},"""
            + """{"Address":"10.0.0.2:8300","Product":"Consul.Fast","Version":"0.6.0","Cores":1.5},"""
            + """{"Address":"[fd00::3]:8300","Product":"Consul","Version":"1.10.11"}],"HTTPTLS":false,"RPCTLS":null,"ACLs":null}""",
            cluster.ToJsonString());
    }

    [Theory]
    [InlineData(Denied, "on")]
    [InlineData("Endpoint is blocked by agent configuration", "unknown")]
    public async Task Token_without_read_permissions_learns_only_the_number_of_servers(string error, string acls)
    {
        _agent.Respond(Self, error, 403).Respond(Survey, error, 403);

        CliRun run = await _agent.Run(s_short);

        Assert.Equal((0, ""), (run.Exit, run.Error));
        Assert.Contains(
            $"\nservers   3 x unknown product (cores unknown)\nTLS       HTTP off, RPC unknown\nACLs      {acls}\n", run.Out,
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task Queried_server_describes_only_itself()
    {
        _agent.Respond(Self, $$"""{"Config":{"Version":"1.10.11"},"Member":{{Theirs(1)}},"Stats":{"runtime":{"max_procs":"8"} } }""");

        Assert.Contains(
            "\nservers   2 x unknown product (cores unknown), 1 x Consul 1.10.11 (8 cores)\n", (await _agent.Run(s_short)).Out,
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task Failed_member_does_not_describe_its_successor()
    {
        string failed = Theirs(1).Replace("\"Status\":1", "\"Status\":4", StringComparison.Ordinal);
        _agent.Respond(Members, List(failed.Replace("s1", "old", StringComparison.Ordinal), Ours(1), Ours(2), Ours(3)));

        Assert.Contains("\nservers   3 x Consul.Fast 0.6.0 ", (await _agent.Run(s_short)).Out, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true, "3 x Consul 1.10.11")]
    [InlineData(false, "3 x unknown product")]
    public async Task Local_servers_do_not_describe_another_datacenter(bool knowsWan, string servers)
    {
        string wan = List(Theirs(1), Theirs(2), Theirs(3)).Replace("dc1", "dc2", StringComparison.Ordinal);
        _agent.Respond("GET /v1/status/peers?dc=dc2", Peers).Respond(Members + "?dc=dc2", List(Ours(1), Ours(2), Ours(3)))
            .Respond(Members + "?wan=1&dc=dc2", knowsWan ? wan : "null").Respond(Members + "?dc=dc2&wan=1", knowsWan ? wan : "null");

        Assert.Contains($"\nservers   {servers} ", (await _agent.Run([.. s_short, "-datacenter=dc2"])).Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Gossip_tags_cannot_control_the_terminal()
    {
        _agent.Respond(Members, List(Ours(1).Replace("0.6.0", @"\u001b[2J", StringComparison.Ordinal)));

        Assert.Contains(@"1 x Consul.Fast \x1b[2J ", (await _agent.Run(s_short)).Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Baseline_of_release_0_5_0_has_no_servers()
    {
        string baseline = Path.Combine(_folder, "a.json");
        await File.WriteAllTextAsync(baseline, """{"Work":"a","LatencyMicroseconds":{},"Setup":{"Product":"Consul","Version":"1.10.11"}}""");

        CliRun run = await _agent.Run([.. s_short, $"-baseline={baseline}"]);

        Assert.Matches(@"\nservers +3 x .* not recorded\nTLS .* not recorded\nACLs .* not recorded\n", run.Out);
    }

    [Theory]
    [InlineData(""" "Stats":{"recent_rejections":{"limits.rpc_rate":"40"}} """, "client agent c1 has recently rejected 40 requests")]
    [InlineData(""" "DebugConfig":{"RPCRateLimit":0.001} """, "client agent c1 allows 0.001 RPCs per second because of limits.rpc_rate")]
    [InlineData(""" "DebugConfig":{"RPCRateLimit":1000} """, "unknown: ")]
    [InlineData(""" "DebugConfig":{"RPCRateLimit":-1} """, "unknown: ")]
    public async Task Rate_limit_of_the_agent_is_the_cause_only_with_evidence(string fields, string cause)
    {
        _agent.Respond(Self, $$"""{"Config":{"NodeName":"c1","Version":"1.10.11"},{{fields}} }""")
            .Respond("GET /v1/kv/a", "", 429).Respond(Survey, "", 429);

        CliRun run = await _agent.Run([.. s_short, "-work=path", "-path=/v1/kv/a"]);

        string line = Assert.Single(run.Out.Split('\n'), static line => line.StartsWith("cause ", StringComparison.Ordinal));
        Assert.StartsWith($"cause     {cause}", line, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Unreadable_limits_name_the_missing_permission()
    {
        _agent.Respond(Self, Denied, 403).Respond("GET /v1/kv/a", "", 429);

        CliRun run = await _agent.Run([.. s_short, "-work=path", "-path=/v1/kv/a", "-ramp", "-ramp-max=20", "-format=json"]);

        string? summary = JsonElement.Parse(run.Out).GetProperty("Ramp").GetProperty("Summary").GetString();
        Assert.EndsWith("(requires agent:read).", summary, StringComparison.Ordinal);
    }

    private static string List(params string[] items) => $"[{string.Join(',', items)}]";

    private static string Ours(int number) => Member(number, """ "acls":"1","build":"1.21.4:","consul_fast":"0.6.0" """);

    private static string Theirs(int number) => Member(number, """ "acls":"0","build":"1.10.11:abc" """);

    private static string Member(int number, string tags) => $$"""
        {"Name":"s{{number}}","Addr":"{{(number == 3 ? "fd00::3" : $"10.0.0.{number}")}}","Status":1,
         "Tags":{"role":"consul","dc":"dc1","port":"8300",{{tags}} } }
        """;

    private static string Report(int number) =>
        $$"""{"Address":"10.0.0.{{number}}:8300","Report":{"Version":"0.6.0","Load":{"CPULimitCores":1.5} } }""";
}
