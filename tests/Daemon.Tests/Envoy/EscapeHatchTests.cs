using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Envoy.EscapeHatches;
using Consul.Fast.Daemon.Envoy.Peers;
using Consul.Fast.Daemon.Envoy.Rbac;
using Consul.Fast.Daemon.Envoy.Resources;
using Consul.Fast.Daemon.Envoy.Schema;
using Consul.Fast.Daemon.Envoy.Snapshot;
using CsCheck;

namespace Consul.Fast.Daemon.Tests.Envoy;

public sealed class EscapeHatchTests : IDisposable
{
    private const string Listener = $$$"""
        {"@type": "type.googleapis.com/envoy.config.listener.v3.Listener", "name": "custom",
         "address": {"socketAddress": {"address": "127.0.0.1", "portValue": 21000}},
         "listenerFilters": [{"name": "envoy.filters.listener.tls_inspector"}],
         "filterChains": [
           {"transportSocket": {"name": "raw_buffer"}, "filters": [{"name": "any name", "typedConfig": {
             "@type": "type.googleapis.com/{{{ListenerJson.ConnectionManager}}}", "normalizePath": false,
             "rds": {"routeConfigName": "routes"}, "httpFilters": [{"name": "envoy.filters.http.router"}],
             "upgradeConfigs": [{"upgradeType": "websocket", "filters": [{"name": "envoy.router", "typedConfig": null}]}]}}]},
           {"filters": [{"name": "envoy.filters.network.http_connection_manager", "typed_config": {"@type": "x/acme.v3.Proxy", "aB": 1}}]}],
         "defaultFilterChain": {}}
        """;

    private readonly FakeSnapshot _snapshot = new();

    public void Dispose() => _snapshot.Dispose();

    [Fact]
    public void Every_chain_of_a_public_listener_gets_TLS_and_RBAC()
    {
        XdsResource resource = CreatePublicListener(Listener, isHttp: true);
        Assert.Equal(("custom", "routes"), (resource.Name, Assert.Single(resource.Children)));
        JsonObject listener = ProtoDecoder.Decode(ResourceType.Listener.Message, resource.Encoded);
        JsonObject[] chains = [.. ListenerJson.GetFilterChains(listener)];
        Assert.Equal(["tls", "tls", "tls"], chains.Select(static chain => (string?)chain["transport_socket"]!["name"]));
        JsonObject manager = ListenerJson.FindConnectionManager(chains[0])!;
        Assert.True((bool)manager["normalize_path"]!);
        Assert.Equal(["http.rbac.v3.RBAC", "http.router.v3.Router"], GetTypes(manager, "http_filters"));
        Assert.Equal(["http.rbac.v3.RBAC", "http.router.v3.Router"], GetTypes(manager["upgrade_configs"]![0]!, "filters"));
        Assert.Equal(["network.rbac.v3.RBAC", "xds.type.v3.TypedStruct"], GetTypes(chains[1], "filters"));
        Assert.Equal(1, (int)chains[1]["filters"]![1]!["typed_config"]!["value"]!["aB"]!);
        Assert.Equal(["network.rbac.v3.RBAC"], GetTypes(chains[2], "filters"));
        Assert.Equal(["listener.tls_inspector.v3.TlsInspector"], GetTypes(listener, "listener_filters"));
    }

    [Theory]
    [InlineData("{", "depth")]
    [InlineData("[]", "expected an object")]
    [InlineData("""{"name": "a", "name": "b"}""", "Duplicate")]
    [InlineData("""{"name": "\ud800"}""", "surrogate")]
    [InlineData("""{"filter_chains": [{}]}""", "name is missing")]
    [InlineData("""{"name": "a"}""", "no filter chain")]
    [InlineData("""{"name": "a", "filter_chains": [{}], "filterChains": [{}]}""", "set twice")]
    [InlineData("""{"name": "a", "filterChains": [{"tlsContext": {}}]}""", "Listener.filter_chains[0]: unknown field \"tlsContext\"")]
    [InlineData("""{"@type": "type.googleapis.com/envoy.api.v2.Listener"}""", "must be type.googleapis.com/envoy.config.listener.v3.")]
    public void Invalid_listener_is_rejected_with_the_key_and_the_cause(string json, string cause)
    {
        string message = Assert.Throws<ResourceException>(() => CreatePublicListener(json, isHttp: true)).Message;
        Assert.StartsWith("envoy_public_listener_json: ", message);
        Assert.Contains(cause, message);
    }

    [Fact]
    public void Cluster_and_tracing_are_converted_to_snake_case_except_for_map_keys()
    {
        Assert.Equal("""{"name":"c","metadata":{"filter_metadata":{"aB":{"cD":1}}}}""",
            EscapeHatch.Cluster("key", """{"name": "c", "metadata": {"filterMetadata": {"aB": {"cD": 1}}}}""").ToJsonString());
        string tracing = $$$"""{"@type": "x/{{{ListenerJson.ConnectionManager}}}.Tracing", "randomSampling": {"value": 5}}""";
        Assert.Equal("""{"random_sampling":{"value":5}}""", EscapeHatch.Tracing("key", tracing).ToJsonString());
    }

    [Fact]
    public void Damaged_listener_is_rejected_or_protected() => Gen.Select(Gen.Int[0, 1000], Gen.Int[0, 8], Gen.Bool).Holds(
        (position, choice, isHttp) =>
        {
            JsonNode root = JsonNode.Parse(Listener)!;
            JsonNode[] nodes = [.. GetDescendants(root)];
            JsonNode victim = nodes[position % nodes.Length];
            JsonNode? value = JsonNode.Parse(new[] { "null", "{}", "[]", "[{}]", "[null]", "0", "1e999", "true", "\"\"" }[choice]);
            if (victim.Parent is JsonArray list) list[victim.GetElementIndex()] = value;
            else victim.Parent![victim.GetPropertyName()] = value;
            XdsResource? resource = null;
            if (Record.Exception(() => resource = CreatePublicListener(root.ToJsonString(), isHttp)) is { } error)
            {
                Assert.IsType<ResourceException>(error);
                return;
            }

            Assert.All(ListenerJson.GetFilterChains(ProtoDecoder.Decode(ResourceType.Listener.Message, resource!.Encoded)), chain =>
            {
                Assert.Equal("tls", (string?)chain["transport_socket"]!["name"]);
                JsonObject? manager = isHttp ? ListenerJson.FindConnectionManager(chain) : null;
                Assert.EndsWith("rbac.v3.RBAC", (manager is null ? GetTypes(chain, "filters") : GetTypes(manager, "http_filters")).First());
            });
        },
        rounds: 1000);

    private XdsResource CreatePublicListener(string json, bool isHttp)
    {
        var enforcer = new IntentionEnforcer(_snapshot, new([], TrustedPeers.None), null, EnvoyVersion.Latest);
        return XdsResource.Create(ResourceType.Listener, EscapeHatch.PublicListener(json, new() { ["name"] = "tls" }, enforcer, isHttp));
    }

    private static IEnumerable<string?> GetTypes(JsonNode message, string field) => ListenerJson.GetItems(message.AsObject(), field)
        .Select(static filter => ProtoJson.GetMessageName(filter["typed_config"])?.Replace("envoy.extensions.filters.", ""));

    private static IEnumerable<JsonNode> GetDescendants(JsonNode node) =>
        (node as JsonArray ?? (node as JsonObject)?.Select(static member => member.Value) ?? [])
            .OfType<JsonNode>().SelectMany(static child => GetDescendants(child).Prepend(child));
}
