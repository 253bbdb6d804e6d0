using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Envoy.Resources;

namespace Consul.Fast.Daemon.Tests.Envoy.Sidecar;

/// <summary>Tests the routes of discovery chains.</summary>
public sealed class RouteTests : SidecarFixture
{
    private const string First = "virtual_hosts.0.routes.0";

    public RouteTests()
    {
        Snapshot.Write("""{"Kind":"proxy-defaults","Name":"global","Config":{"protocol":"http"}}""");
        AddUpstream("api");
    }

    [Fact]
    public void A_route_has_the_newer_settings_of_its_router()
    {
        Snapshot.Write("""
            {"Kind":"service-router","Name":"api","Routes":[{
             "Match":{"HTTP":{"PathPrefix":"/a","CaseInsensitive":true,"QueryParam":[{"Name":"q","Regex":"x+"}]}},
             "Destination":{"RequestTimeout":"-1s","IdleTimeout":"2s","RetryOn":["5xx","connect-failure"],"RetryOnConnectFailure":true,
              "RequestHeaders":{"Add":{"a":"1"},"Set":{"b":"2"}},"ResponseHeaders":{"Remove":["c"]}}}]}
            """);

        AssertJson(
            """
            {"match":{"prefix":"/a","case_sensitive":false,"query_parameters":[{"name":"q","string_match":{"safe_regex":{"regex":"x+"}}}]},
             "route":{"cluster":"api.default.dc1.internal.td.consul","timeout":"0s","idle_timeout":"2s",
                      "retry_policy":{"retry_on":"5xx,connect-failure"}},
             "request_headers_to_add":[{"header":{"key":"a","value":"1"}},
                                       {"header":{"key":"b","value":"2"},"append_action":"OVERWRITE_IF_EXISTS_OR_ADD"}],
             "response_headers_to_remove":["c"]}
            """,
            At(Routes("api"), First));
    }

    [Fact]
    public void Nested_splits_have_rounded_weights_whose_sum_is_the_total()
    {
        Version = EnvoyVersion.OldestSupported;
        Snapshot.Write(
            """{"Kind":"service-splitter","Name":"b","Splits":[{"Weight":33.33,"Service":"c"},{"Weight":66.67,"Service":"d"}]}""",
            """
            {"Kind":"service-splitter","Name":"api","Splits":[
             {"Weight":0.29,"RequestHeaders":{"Set":{"a":"1"}}},{"Weight":99.71,"Service":"b"}]}
            """);
        JsonNode? weighted = At(Routes("api"), $"{First}.route.weighted_clusters");

        Assert.Equal(["29", "3323", "6648"], Each(weighted!["clusters"], "weight"));
        AssertJson("10000", weighted["total_weight"]);
        AssertJson("""[{"header":{"key":"a","value":"1"},"append":false}]""", At(weighted, "clusters.0.request_headers_to_add"));
    }

    [Fact]
    public void A_resolver_sets_the_timeout_and_the_hash_policies()
    {
        Snapshot.Write("""
            {"Kind":"service-resolver","Name":"api","RequestTimeout":"7s","LoadBalancer":{"Policy":"maglev","HashPolicies":[
             {"Field":"query_parameter","FieldValue":"q","Terminal":true},
             {"Field":"cookie","FieldValue":"s","CookieConfig":{"Session":true}},{"Field":"cookie","FieldValue":"c"}]}}
            """);

        AssertJson(
            """
            {"cluster":"api.default.dc1.internal.td.consul","timeout":"7s","hash_policy":[
             {"query_parameter":{"name":"q"},"terminal":true},{"cookie":{"name":"s","ttl":"0s"}},{"cookie":{"name":"c"}}]}
            """,
            At(Routes("api"), $"{First}.route"));
    }

    [Fact]
    public void Clusters_are_validated_only_if_the_mesh_entry_says_so()
    {
        Snapshot.Write("""{"Kind":"service-resolver","Name":"api","Redirect":{"Service":"other"}}""");
        Assert.Null(Routes("api")["validate_clusters"]);

        Snapshot.Write("""{"Kind":"mesh","ValidateClusters":true}""");
        AssertJson("true", Routes("api")["validate_clusters"]);
    }

    [Fact]
    public void A_TCP_override_bypasses_the_router()
    {
        Snapshot.Write("""{"Kind":"service-router","Name":"db","Routes":[{"Destination":{"Service":"other"}}]}""");
        AddUpstream("db", """{"protocol":"tcp"}""");

        Assert.Equal((string?)Cluster("~db")["name"], (string?)At(Listener("db"), $"{Manager}.cluster"));
        Assert.DoesNotContain("db", Names(ResourceType.Route));
    }
}
