using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Envoy.Resources;
using Consul.Fast.Daemon.Envoy.Snapshot;

namespace Consul.Fast.Daemon.Tests.Envoy.ApiGateways;

public sealed class ApiGatewayRouteTests : ApiGatewayFixture
{
    public ApiGatewayRouteTests() => WriteGateway("""{"Name":"web","Port":80,"Protocol":"http"}""");

    [Fact]
    public void Host_names_with_the_same_routes_share_a_virtual_host_in_a_large_gateway()
    {
        WriteRoute("many", Repeat(200, """{"Matches":[{"Path":{"Match":"prefix","Value":"/p#"}}],"Services":[{"Name":"v1"}]}"""), hosts: Repeat(1000, "\"h#.test\""));
        WriteRoute("one", hosts: "\"h1.test\"");
        Assert.Equal(
            [(2 * 999, 200), (2, 201)],
            VirtualHosts().Select(static host => (host!["domains"]!.AsArray().Count, host["routes"]!.AsArray().Count)));
    }

    [Fact]
    public void Route_that_expands_beyond_the_limit_is_left_out_alone()
    {
        string rule = $$"""{"Matches":[{{Repeat(300, """{"Path":{"Match":"exact","Value":"/#"}}""")}}],"Services":[{{Repeat(300, """{"Name":"v2"}""")}}]}""";
        WriteRoute("a-large", rule);
        WriteRoute("small");
        Assert.Single(HostRoutes());
        Assert.Contains(Snapshot.Warnings, static warning => warning.Contains("http-route a-large: failed to bind route to gateway gw: the route expands to at least 90301", StringComparison.Ordinal));
    }

    [Fact]
    public void Route_that_other_routes_multiply_counts_once_for_each_combination()
    {
        WriteRoute("large", Repeat(200, """{"Services":[{"Name":"v2"}]}"""), hosts: Repeat(200, "\"h#.test\""));
        for (int i = 0; i < 200; i++) WriteRoute($"small{i}", hosts: $"\"h{i}.test\"");
        Assert.Equal(Enumerable.Repeat(1, 200), VirtualHosts().Select(static host => host!["routes"]!.AsArray().Count));
    }

    [Fact]
    public void Weights_of_a_splitter_are_multiplied_and_a_router_is_ignored()
    {
        Snapshot.Write(
            """{"Kind":"service-defaults","Name":"v3","Protocol":"http"}""",
            """{"Kind":"service-splitter","Name":"v1","Splits":[{"Weight":80},{"Weight":20,"Service":"v3","RequestHeaders":{"Set":{"b":"2"}}}]}""",
            """{"Kind":"service-router","Name":"v1","Routes":[{"Match":{"HTTP":{"PathPrefix":"/r"}},"Destination":{"Service":"api"}}]}""");
        WriteRoute("r", """{"Services":[{"Name":"v1","Weight":2,"Filters":{"Headers":[{"Set":{"a":"1"}}]}},{"Name":"v2","Weight":1}]}""");
        Assert.Equal(
            ["v1 5334 a", "v3 1333 a,b", "v2 3333 "],
            from cluster in Assert.Single(HostRoutes())!["route"]!["weighted_clusters"]!["clusters"]!.AsArray()
            let headers = (cluster["request_headers_to_add"]?.AsArray() ?? []).Select(static option => option!["header"]!["key"])
            select $"{$"{cluster["name"]}".Split('.')[0]} {cluster["weight"]} {string.Join(',', headers)}");
        Assert.Equal([$"v1{Suffix}", $"v2{Suffix}", $"v3{Suffix}"], Names(ResourceType.Cluster));
    }

    [Theory]
    [InlineData(0, 3, "0 10000")]
    [InlineData(0, 0, "5000 5000")]
    [InlineData(-1, 3, "2500 7500")]
    [InlineData(0, -1, "0 10000")]
    public void Weight_0_drains_a_service_unless_all_have_it(int first, int second, string expected)
    {
        WriteRoute("r", $$"""{"Services":[{"Name":"v1","Weight":{{first}}},{"Name":"v2","Weight":{{second}}}]}""");
        JsonArray clusters = Assert.Single(HostRoutes())!["route"]!["weighted_clusters"]!["clusters"]!.AsArray();
        Assert.Equal(expected, string.Join(' ', clusters.Select(static cluster => cluster!["weight"])));
    }

    [Fact]
    public void Mesh_entry_controls_the_normalization_of_requests()
    {
        JsonNode Manager() => Decode(ResourceType.Listener, "http:0.0.0.0:80")["filter_chains"]![0]!["filters"]![0]!["typed_config"]!;
        WriteRoute("r");
        Assert.Equal((true, null), ((bool?)Manager()["normalize_path"], (bool?)Manager()["merge_slashes"]));
        Snapshot.Write("""
            {"Kind":"mesh","HTTP":{"Incoming":{"RequestNormalization":{"InsecureDisablePathNormalization":true,"MergeSlashes":true,
             "PathWithEscapedSlashesAction":"REJECT_REQUEST","HeadersWithUnderscoresAction":"DROP_HEADER"}}}}
            """);
        Assert.Equal((false, true), ((bool?)Manager()["normalize_path"], (bool?)Manager()["merge_slashes"]));
        Assert.Equal("REJECT_REQUEST", (string?)Manager()["path_with_escaped_slashes_action"]);
        Assert.Equal("DROP_HEADER", (string?)Manager()["common_http_protocol_options"]!["headers_with_underscores_action"]);
    }

    [Fact]
    public void Resolver_of_a_service_applies()
    {
        Snapshot.Write("""{"Kind":"service-resolver","Name":"v1","Redirect":{"Service":"v2"}}""");
        WriteRoute("r");
        Assert.Equal($"v2{Suffix}", (string?)HostRoutes()[0]!["route"]!["cluster"]);
        Assert.Equal([$"v2{Suffix}"], Names(ResourceType.Cluster));
    }

    [Fact]
    public void Filters_of_a_rule_and_its_only_service_are_merged()
    {
        WriteRoute("r", """
            {"Filters":{"URLRewrite":{"Path":"/rule"},"RetryFilter":{"RetryOnConnectFailure":true},"TimeoutFilter":{"RequestTimeout":"2s","IdleTimeout":"3s"}},
             "ResponseFilters":{"Headers":[{"Remove":["server"]}]},
             "Services":[{"Name":"v1","Filters":{"URLRewrite":{"Path":"/own"}},"ResponseFilters":{"Headers":[{"Add":{"a":"1"}}]}}]}
            """);
        AssertJson(
            $$"""
            {"match":{"prefix":"/"},"response_headers_to_add":[{"header":{"key":"a","value":"1"} }],"response_headers_to_remove":["server"],
             "route":{"cluster":"v1{{Suffix}}","prefix_rewrite":"/own","timeout":"2s","idle_timeout":"3s",
                      "retry_policy":{"retry_on":"connect-failure","num_retries":1} } }
            """,
            HostRoutes()[0]);
    }

    [Theory]
    [InlineData("""{"Path":{"Match":"regex"}}""", """{"safe_regex":{"regex":"^$"}}""")]
    [InlineData("""{"Headers":[{"Name":"h","Match":"exact"}]}""", """{"prefix":"/","headers":[{"name":"h","string_match":{"safe_regex":{"regex":"^$"}}}]}""")]
    [InlineData("""{"Headers":[{"Name":"h","Match":"suffix"}]}""", """{"prefix":"/","headers":[{"name":"h","present_match":true}]}""")]
    [InlineData(
        """{"Query":[{"Name":"q","Match":"exact"}]}""", """{"prefix":"/","query_parameters":[{"name":"q","string_match":{"safe_regex":{"regex":"^$"}}}]}""")]
    public void Empty_value_does_not_widen_a_match(string match, string expected)
    {
        WriteRoute("r", $$"""{"Matches":[{{match}}],"Services":[{"Name":"v1"}]}""");
        AssertJson(expected, HostRoutes()[0]!["match"]);
    }

    [Fact]
    public void Rule_without_services_does_not_fall_through()
    {
        WriteRoute("r", """{"Services":[{"Name":"v1"}]},{"Matches":[{"Path":{"Match":"prefix","Value":"/admin"}}]}""");
        AssertJson("""{"match":{"prefix":"/admin"},"direct_response":{"status":500}}""", HostRoutes()[0]);
    }

    [Theory]
    [InlineData(""" "Matches":[{"Path":{"Match":"regex","Value":"("}}] """, "is not a regular expression")]
    [InlineData(""" "Filters":{"Headers":[{"Set":{"Host":"a"}}]} """, "cannot be changed")]
    [InlineData(""" "ResponseFilters":{"Headers":[{"Add":{"a":"%NOPE%"}}]} """, "%NOPE%")]
    [InlineData(""" "Filters":{"URLRewrite":{"Path":"/a\n"}} """, "control character")]
    public void Route_that_Envoy_would_reject_affects_only_itself(string fields, string warning)
    {
        WriteRoute("good");
        WriteRoute("bad", $$"""{"Services":[{"Name":"v2"}],{{fields}} }""");
        Assert.Equal($"v1{Suffix}", (string?)Assert.Single(HostRoutes())!["route"]!["cluster"]);
        AssertWarning(warning);
    }

    [Fact]
    public void Loading_chain_is_awaited_and_an_unreadable_or_unnamed_service_affects_only_its_route()
    {
        WriteRoute("good");
        WriteRoute("unnamed", """{"Services":[{}]}""");
        WriteRoute("hidden", """{"Services":[{"Name":"v2"}]}""");
        Snapshot.Set(new ChainQuery("v2", "dc1"), null);
        Assert.Null(Generate());
        Snapshot.Reject(new ChainQuery("v2", "dc1"));
        Assert.Single(HostRoutes());
        AssertWarning("http-route hidden: the discovery chain of \"v2\" is unavailable");
        AssertWarning("http-route unnamed: a service of the route has no name");
    }

    [Fact]
    public void Listeners_of_one_port_are_merged_and_no_domain_is_repeated()
    {
        WriteGateway("""{"Name":"a","Port":80,"Protocol":"http"},{"Name":"b","Port":80,"Protocol":"http"}""");
        WriteRoute("one", section: "a", hosts: """ "one.org","One.org","one.org:80" """);
        WriteRoute("two", section: "b", hosts: """ "two.org" """);
        WriteRoute("both", hosts: """ "two.org" """);
        Assert.Equal(["http:0.0.0.0:80"], Names(ResourceType.Listener));
        Assert.Equal(["one.org 1", "one.org:80,one.org:80:80 1", "two.org,two.org:80 2"], VirtualHosts().Select(Describe));
    }

    [Fact]
    public void Wildcard_of_a_listener_matches_at_a_dot()
    {
        WriteGateway("""{"Name":"web","Port":80,"Protocol":"http","Hostname":"*.example.com"}""");
        WriteRoute("r", hosts: """ "badexample.com","example.com","a.b.example.com" """);
        Assert.Equal(["a.b.example.com,a.b.example.com:80 1"], VirtualHosts().Select(Describe));
    }

    [Theory]
    [InlineData("a", 0)]
    [InlineData("b", 0)]
    [InlineData("c", 2)]
    public void Port_with_two_TCP_routes_is_closed(string second, int listeners)
    {
        WriteGateway("""{"Name":"a","Port":1,"Protocol":"tcp"},{"Name":"b","Port":1,"Protocol":"tcp"},{"Name":"c","Port":2,"Protocol":"tcp"}""");
        foreach ((string name, string section) in new[] { ("one", "a"), ("two", second) })
            Snapshot.Write($$"""{"Kind":"tcp-route","Name":"{{name}}","Parents":[{"Name":"gw","SectionName":"{{section}}"}],"Services":[{"Name":"db"}]}""");
        Assert.Equal(listeners, Names(ResourceType.Listener).Length);
    }

    [Fact]
    public void Gateway_without_its_entry_has_no_resources()
    {
        WriteRoute("r");
        Snapshot.Set(new ConfigEntriesQuery("api-gateway", "gw"), []);
        Assert.All(ResourceType.All, type => Assert.Empty(Names(type)));
    }

    [Fact]
    public void Missing_mesh_permission_is_logged()
    {
        Snapshot.Reject(new ConfigEntriesQuery("http-route", "gw"));
        Assert.Empty(Names(ResourceType.Listener));
        AssertWarning("needs mesh:read");
    }

    private static string Describe(JsonNode? host) => $"{string.Join(',', host!["domains"]!.AsArray())} {host["routes"]!.AsArray().Count}";

    /// <summary>Joins copies of a JSON value, with their numbers in place of <c>#</c>.</summary>
    private static string Repeat(int count, string json) =>
        string.Join(',', Enumerable.Range(0, count).Select(number => json.Replace("#", $"{number}", StringComparison.Ordinal)));
}
