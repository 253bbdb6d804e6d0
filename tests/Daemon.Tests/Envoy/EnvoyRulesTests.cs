using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Envoy.Resources;

namespace Consul.Fast.Daemon.Tests.Envoy;

/// <summary>Checks the reference model against the values that a running Envoy rejected and accepted.</summary>
public sealed class EnvoyRulesTests
{
    private const string Endpoint = """{"lb_endpoints":[{"endpoint":{"address":{"pipe":{"path":"a"}}}}],"priority":1}""";

    [Theory]
    [InlineData("""{"safe_regex":{"regex":"/(?!x)"}}""", "invalid perl operator")]
    [InlineData("""{"safe_regex":{"regex":"/\\(?!x[(?=]"}}""", null)]
    [InlineData("""{"request_headers_to_add":[{"header":{"key":"a","value":"100%"}}]}""", "no valid command")]
    [InlineData("""{"request_headers_to_add":[{"header":{"key":"a","value":"100%% %DOWNSTREAM_REMOTE_ADDRESS%"}}]}""", null)]
    [InlineData("""{"request_headers_to_add":[{"header":{"key":"Host","value":"a"}}]}""", "may not be modified")]
    [InlineData("""{"request_headers_to_remove":[":path"]}""", "may not be modified")]
    [InlineData("""{"ring_hash_lb_config":{"maximum_ring_size":100}}""", "minimum_ring_size >")]
    [InlineData("""{"ring_hash_lb_config":{"minimum_ring_size":16,"maximum_ring_size":64}}""", null)]
    [InlineData("""{"outlier_detection":{"always_eject_one_host":true}}""", "only endpoint")]
    [InlineData("""{"type":"LOGICAL_DNS","dns_refresh_rate":"10s"}""", "deprecated")]
    [InlineData($$"""{"cluster_name":"a","endpoints":[{{Endpoint}},{{Endpoint}}]}""", "repeated address")]
    [InlineData($$"""{"name":"a","eds_cluster_config":{},"transport_socket":{} },{"cluster_name":"a","endpoints":[{{Endpoint}}]}""", "SNI")]
    public void Finds_what_Envoy_rejects_or_mishandles(string resources, string? expected)
    {
        IEnumerable<string> violations =
            EnvoyRules.FindViolations([.. JsonNode.Parse($"[{resources}]")!.AsArray().Cast<JsonObject>()], EnvoyVersion.Latest);
        if (expected is null) Assert.Empty(violations);
        else Assert.Contains(expected, Assert.Single(violations), StringComparison.Ordinal);
    }
}
