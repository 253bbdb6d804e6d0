using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Envoy.Validation;
using Consul.Fast.Daemon.Http.Endpoints;
using Consul.Fast.Daemon.Tests.Envoy.Sidecar;
using Consul.Fast.Storage.ConfigEntries;

namespace Consul.Fast.Daemon.Tests.Envoy;

/// <summary>Tests the values that Envoy rejects: a new one fails the write, and a stored one affects nothing else.</summary>
public sealed class EnvoyEntryRulesTests : SidecarFixture
{
    [Theory]
    [InlineData("/(?!public).*", false)]
    [InlineData("(?<=a)b", false)]
    [InlineData("*.json", false)]
    [InlineData("/[a-z]{1,2000}", false)]
    [InlineData("a(b", false)]
    [InlineData(@"(a)\1", false)]
    [InlineData(@"[\C]", false)]
    [InlineData(@"/v\d+/[^/]+", true)]
    [InlineData(@"(?i)\C*(?<name>a)(?P<other>b)\\C", true)]
    public void Regular_expressions_need_RE2_syntax(string pattern, bool isValid)
    {
        string quoted = JsonSerializer.Serialize(pattern);
        string[] matches = [$$"""{"PathRegex":{{quoted}}}""", $$"""{"Header":[{"Name":"x","Regex":{{quoted}}}]}"""];
        Assert.All(matches, match => Assert.Equal(isValid, Check(Intentions(match)) is null));
        Assert.All(
            [.. matches, $$"""{"QueryParam":[{"Name":"x","Regex":{{quoted}}}]}"""],
            match => Assert.Equal(isValid, Check(Router($$"""{"Match":{"HTTP":{{match}} } }""")) is null));
    }

    [Theory]
    [InlineData("""{"Set":{"x":"100%"}}""", "lone percent sign")]
    [InlineData("""{"Add":{"x":"caf%C3%A9"}}""", "lone percent sign")]
    [InlineData("""{"Add":{"x":"%REQ(x"}}""", "lone percent sign")]
    [InlineData("""{"Set":{"x":"%CLIENT_IP%"}}""", "%CLIENT_IP% is not a known command operator")]
    [InlineData("""{"Set":{"x":"%REQ%"}}""", "needs an argument")]
    [InlineData("""{"Set":{"x":"%HOSTNAME%"}}""", null)]
    [InlineData("""{"Set":{"Host":"db"}}""", "cannot be changed")]
    [InlineData("""{"Remove":[":path"]}""", "cannot be changed")]
    [InlineData("""{"Set":{"":"a"}}""", "not a header name")]
    [InlineData("""{"Set":{"x":"a\nb"}}""", "line break")]
    [InlineData("""{"Set":{"x":"100%% %DOWNSTREAM_REMOTE_ADDRESS% %REQ(a?b):9% %START_TIME(%s.%3f)%"}}""", null)]
    public void Header_changes_are_checked_in_every_kind(string headers, string? problem)
    {
        string[] entries =
        [
            Router($$"""{"Destination":{"RequestHeaders":{{headers}} } }"""),
            $$"""{"Kind":"service-splitter","Name":"db","Splits":[{"Weight":100,"ResponseHeaders":{{headers}} }]}""",
            $$"""{"Kind":"ingress-gateway","Name":"in","Listeners":[{"Port":80,"Services":[{"Name":"db","RequestHeaders":{{headers}} }]}]}""",
        ];
        if (problem is null) Assert.All(entries, static entry => Assert.Null(Check(entry)));
        else Assert.All(entries, entry => Assert.Contains(problem, Check(entry), StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(0, 100, true)]
    [InlineData(16, 64, true)]
    [InlineData(65, 64, false)]
    [InlineData(0, 16 << 20, false)]
    public void Ring_sizes_must_be_consistent(int minimum, int maximum, bool isValid) => Assert.Equal(isValid, Check($$"""
        {"Kind":"service-resolver","Name":"db",
         "LoadBalancer":{"Policy":"ring_hash","RingHashConfig":{"MinimumRingSize":{{minimum}},"MaximumRingSize":{{maximum}} } } }
        """) is null);

    [Fact]
    public void Rewrite_with_a_line_break_fails_the_write() => Assert.Contains(
        "has a line break", Check(Router("""{"Match":{"HTTP":{"PathPrefix":"/a"}},"Destination":{"PrefixRewrite":"/a\nb"}}""")));

    [Theory]
    [InlineData("false", 0)]
    [InlineData("\"off\"", 1)]
    public void Mistyped_value_of_dynamic_updates_gets_a_warning(string value, int warnings) => Assert.Equal(
        warnings, IneffectiveValues.Find(Parse($$"""{"Kind":"proxy-defaults","Name":"global","Config":{"envoy_dynamic_updates":{{value}} } }""")).Count());

    [Fact]
    public void Stored_problem_does_not_block_a_write_that_adds_a_deny()
    {
        const string Match = """{"PathRegex":"*"}""";
        IConfigEntry stored = Parse(Intentions(Match));
        Assert.Null(EnvoyEntryRules.Check(Parse(Intentions(Match, """{"Name":"shop","Action":"deny"},""")), stored));
        Assert.NotNull(EnvoyEntryRules.Check(Parse(Intentions("""{"PathRegex":"+"}""")), stored));
    }

    [Fact]
    public void Stored_intention_with_an_invalid_pattern_denies_only_its_source()
    {
        Snapshot.Write("""{"Kind":"service-defaults","Name":"web","Protocol":"http"}""", Intentions("""{"PathRegex":"/(?!public).*"}"""));
        Configure("""{"protocol":"http"}""");
        JsonNode rules = At(Listener("public"), $"{Manager}.http_filters.0.typed_config.rules")!;
        Assert.DoesNotContain("(?!", rules.ToString(), StringComparison.Ordinal);
        Assert.Equal((false, true), (IsAllowed("report"), IsAllowed("shop")));
        AssertWarns("denies all requests, because \"/(?!public).*\" is not a regular expression");

        bool IsAllowed(string source) =>
            new RbacModel($"spiffe://td.consul/ns/default/dc/dc1/svc/{source}", "/public", new Dictionary<string, string>()).IsAllowedBy(rules);
    }

    [Fact]
    public void Stored_router_keeps_its_valid_routes_and_header_changes()
    {
        Snapshot.Write(
            """{"Kind":"service-defaults","Name":"db","Protocol":"http"}""",
            Router("""
                {"Match":{"HTTP":{"PathRegex":"/(?!x)"}}},
                {"Match":{"HTTP":{"PathPrefix":"/b"}},"Destination":{"PrefixRewrite":"/a\nb"}},
                {"Match":{"HTTP":{"PathPrefix":"/a"}},"Destination":{"RequestHeaders":{"Set":{"Host":"db","x":"100%","z":"%CLIENT_IP%"},"Remove":[":path","y"]}}}
                """));
        AddUpstream("db");
        JsonNode? routes = At(Routes("db"), "virtual_hosts.0.routes");
        Assert.Equal(["/a", "/"], Each(routes, "match.prefix"));
        Assert.Equal(["100%%", "%%CLIENT_IP%%"], Each(At(routes, "0.request_headers_to_add"), "header.value"));
        AssertJson("""["y"]""", At(routes, "0.request_headers_to_remove"));
    }

    private static string Router(string routes) => $$"""{"Kind":"service-router","Name":"db","Routes":[{{routes}}]}""";

    private static string Intentions(string match, string otherSources = "") => $$"""
        {"Kind":"service-intentions","Name":"web",
         "Sources":[{{otherSources}}{"Name":"report","Permissions":[{"Action":"deny","HTTP":{{match}} }]}]}
        """;

    private static string? Check(string json) => EnvoyEntryRules.Check(Parse(json), stored: null);

    private static IConfigEntry Parse(string json)
    {
        Assert.True(ConfigEntryInput.TryRead(Encoding.UTF8.GetBytes(json), out IConfigEntry? entry, out string error), error);
        return entry;
    }
}
