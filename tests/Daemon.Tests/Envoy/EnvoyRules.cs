using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Consul.Fast.Daemon.Envoy.Resources;

namespace Consul.Fast.Daemon.Tests.Envoy;

/// <summary>
/// The rules that Envoy 1.36 and 1.40 were observed to apply beyond their schema. A resource that breaks a rule is rejected, causes a
/// warning, or loses traffic.
/// </summary>
internal static partial class EnvoyRules
{
    private const long DefaultMinimumRingSize = 1024;
    private const long DefaultMaximumRingSize = 8 << 20;

    public static void AssertFollowed(ProxyResources resources, EnvoyVersion version)
    {
        List<JsonObject> decoded =
        [
            .. from type in new[] { ResourceType.Cluster, ResourceType.Endpoints, ResourceType.Listener, ResourceType.Route }
               from resource in resources[type].Items
               select ProtoDecoder.Decode(type.Message, resource.Encoded),
        ];
        if (resources.Dynamic.Intentions is { } intentions)
        {
            decoded.Add(ProtoDecoder.Decode(intentions.Type.Message, intentions.Rules.Encoded));
            decoded.Add(ProtoDecoder.Decode(ResourceType.Listener.Message, intentions.CreateListener(generation: 1).Encoded));
        }

        Assert.Empty(FindViolations(decoded, version));
    }

    /// <param name="resources">The decoded resources of one proxy.</param>
    public static IEnumerable<string> FindViolations(IReadOnlyList<JsonObject> resources, EnvoyVersion version) =>
        from resource in resources
        from problem in Descendants(resource).SelectMany(message => message).Select(field => Check(field.Key, field.Value, version))
            .Concat(resource.ContainsKey("cluster_name") ? CheckAssignment(resource, resources) : [])
        where problem is not null
        select $"{resource["name"] ?? resource["cluster_name"]}: {problem}";

    private static string? Check(string field, JsonNode? value, EnvoyVersion version) => field switch
    {
        "regex" when value is JsonValue && PerlOperator().IsMatch($"{value}") => $"invalid perl operator in {value}",
        "request_headers_to_add" or "response_headers_to_add" => Items(value)
            .Select(static option => CheckHeaderName($"{option["header"]?["key"]}") ?? CheckHeaderValue($"{option["header"]?["value"]}"))
            .FirstOrDefault(static problem => problem is not null),
        "request_headers_to_remove" or "response_headers_to_remove" =>
            Items(value).Select(static name => CheckHeaderName($"{name}")).FirstOrDefault(static problem => problem is not null),
        "ring_hash_lb_config" when ((long?)value!["minimum_ring_size"] ?? DefaultMinimumRingSize)
            > ((long?)value["maximum_ring_size"] ?? DefaultMaximumRingSize) => "minimum_ring_size > maximum_ring_size",
        "always_eject_one_host" => "the only endpoint can be ejected",
        "type" when $"{value}" == "LOGICAL_DNS" && version.Minor >= 36 && value!.Parent!["dns_refresh_rate"] is not null =>
            "the cluster's own DNS fields are deprecated",
        "typed_config" when value!.Parent!.GetPath() == "$.cluster_type" && value["type_url"] is not null => "untyped cluster extension",
        _ => null,
    };

    private static string? CheckHeaderName(string name) =>
        name.StartsWith(':') || name.Equals("host", StringComparison.OrdinalIgnoreCase) ? $"the header {name} may not be modified" : null;

    private static string? CheckHeaderValue(string value) => HeaderFormat().IsMatch(value) ? null : $"no valid command in {value}";

    private static IEnumerable<string?> CheckAssignment(JsonObject assignment, IEnumerable<JsonObject> resources)
    {
        JsonObject? cluster = resources.FirstOrDefault(
            resource => resource.ContainsKey("eds_cluster_config") && JsonNode.DeepEquals(resource["name"], assignment["cluster_name"]));
        HashSet<string> addresses = [];
        foreach (JsonNode group in Items(assignment["endpoints"]))
        {
            foreach (JsonNode endpoint in Items(group["lb_endpoints"]))
            {
                string address = endpoint["endpoint"]!["address"]!.ToJsonString();
                if (!addresses.Add(address)) yield return $"the repeated address {address} is ignored";
                JsonNode? labels = endpoint["metadata"]?["filter_metadata"]?["envoy.transport_socket_match"];
                if (group["priority"] is not null && cluster?["transport_socket"] is not null
                    && !Items(cluster["transport_socket_matches"]).Any(socket => JsonNode.DeepEquals(socket["match"], labels)))
                {
                    yield return $"the failover endpoint {address} gets the primary target's SNI";
                }
            }
        }
    }

    private static IEnumerable<JsonNode> Items(JsonNode? list) => (list as JsonArray ?? []).OfType<JsonNode>();

    private static IEnumerable<JsonObject> Descendants(JsonNode? node) => node is JsonObject message
        ? message.SelectMany(static field => Descendants(field.Value)).Prepend(message) : Items(node).SelectMany(Descendants);

    /// <summary>Matches a lookaround, an atomic group or a backreference outside a character class. RE2 has none of them.</summary>
    [GeneratedRegex(@"^(?>\\[^1-9]|\[(?:\\.|[^\]\\])*\]|[^\\\[])*?(?:\(\?<?[=!]|\(\?>|\\[1-9](?![0-7]))")]
    private static partial Regex PerlOperator();

    /// <summary>Matches a value in which every percent sign is doubled or belongs to a command.</summary>
    [GeneratedRegex(@"^(?:[^%]|%%|%[A-Z][A-Z0-9_]*(?:\([^)]*\))?(?::\d+)?%)*$")]
    private static partial Regex HeaderFormat();
}
