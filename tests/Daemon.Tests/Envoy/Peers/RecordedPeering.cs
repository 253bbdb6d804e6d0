using System.IO.Compression;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Consul.Fast.Daemon.Envoy.Resources;

namespace Consul.Fast.Daemon.Tests.Envoy.Peers;

/// <summary>
/// Reads the recordings of two peered clusters of Consul 1.16.3 with Envoy 1.36. This class and <see cref="RecordedResources"/> apply every
/// intended difference to them.
/// </summary>
internal static partial class RecordedPeering
{
    public const string EastDomain = "0e245c7a-f143-4f40-8327-ea366c257bd1.consul";
    public const string WestDomain = "e95589ee-6af0-7d17-d69c-89f6c5242a68.consul";

    private static readonly string[] s_phases =
        ["start", "failover", "local-intentions", "peer-intentions", "ca-rotation", "deleted", "through-gateways"];

    private static readonly JsonNode[] s_updates = ReadUpdates();

    public static bool HasReached(string phase, string other) => Array.IndexOf(s_phases, phase) >= Array.IndexOf(s_phases, other);

    /// <summary>Returns the bodies of a cluster's writes to one route, up to the end of a phase.</summary>
    public static IEnumerable<string> ReadWrites(string cluster, string path, string phase) =>
        from line in File.ReadLines(GetPath("xds-0-setup.jsonl")).Select(static line => JsonNode.Parse(line)!)
            .TakeWhile(line => line["phase"] is not { } next || (s_phases.Contains((string)next!) && HasReached(phase, (string)next!)))
        where (string?)line["cluster"] == cluster && (string?)line["request"]!["path"] == path
        select (string)line["request"]!["body"]!;

    /// <summary>Returns the roots of a trust domain at the end of a phase, as an exported sidecar received them.</summary>
    public static string ReadRoots(string domain, string phase) => (string)Replay("east-db", phase, ResourceType.Listener).Values.Single()
        ["filter_chains"]![0]!["transport_socket"]!["typed_config"]!["common_tls_context"]!["validation_context"]!
        ["custom_validator_config"]!["typed_config"]!["trust_domains"]!.AsArray().Single(entry => (string?)entry!["name"] == domain)!
        ["trust_bundle"]!["inline_string"]!;

    /// <summary>Returns the resources that are expected for a proxy at the end of a phase.</summary>
    public static SortedDictionary<string, JsonObject> Read(string proxy, string phase, ResourceType type, EnvoyVersion version)
    {
        // Envoy drops the endpoints and routes that nothing refers to, so Consul does not remove them.
        string parents = string.Concat(
            Replay(proxy, phase, type == ResourceType.Route ? ResourceType.Listener : ResourceType.Cluster).Values.Select(parent => parent.ToJsonString()));
        var expected = new SortedDictionary<string, JsonObject>(StringComparer.Ordinal);
        foreach ((string name, JsonObject recorded) in Replay(proxy, phase, type))
        {
            if (type != ResourceType.Listener && !parents.Contains($"\"{name}\"", StringComparison.Ordinal)) continue;
            JsonObject resource = recorded.DeepClone().AsObject();
            ApplyDifferences(resource);
            expected[name] = RecordedResources.Upgrade(type.Message, resource, version);
        }

        return expected;
    }

    private static Dictionary<string, JsonObject> Replay(string proxy, string phase, ResourceType type)
    {
        IEnumerable<JsonNode?> messages = JsonNode.Parse(File.ReadAllText(GetPath($"xds-{proxy}.json")))!.AsArray()
            .Concat(s_updates.Where(update => (string?)update["proxy"] == proxy && HasReached(phase, (string)update["phase"]!)));
        Dictionary<string, JsonObject> resources = [];
        foreach (JsonNode? message in messages.Where(message => (string?)message!["type_url"] == type.Url))
        {
            foreach (JsonNode? sent in message!["resources"]?.AsArray() ?? []) resources[(string)sent!["name"]!] = sent["resource"]!.AsObject();
            foreach (JsonNode? removed in message["removed"]?.AsArray() ?? []) resources.Remove((string)removed!);
        }

        return resources;
    }

    private static void ApplyDifferences(JsonNode? node)
    {
        foreach (JsonNode? child in node switch { JsonArray items => [.. items], JsonObject members => members.Select(m => m.Value).ToArray(), _ => [] })
            ApplyDifferences(child);
        if (node is not JsonObject json) return;

        // The fake snapshot has its own leaf certificate.
        if (json["private_key"] is { } key) (json["certificate_chain"]!["inline_string"], key["inline_string"]) = ("CERTIFICATE\n", "KEY\n");

        // No rule reads the metadata of this filter.
        (json["http_filters"] as JsonArray)?.RemoveAll(static filter => (string?)filter!["name"] == "envoy.filters.http.header_to_metadata");

        // As in Consul 1.10, the stat prefix of a local upstream has no partition.
        if ((string?)json["stat_prefix"] is { } prefix && prefix.StartsWith("upstream.", StringComparison.Ordinal))
            json["stat_prefix"] = prefix.Replace(".default.default.", ".default.");

        // A trust domain is a literal in a regular expression.
        if (json["regex"] is JsonValue pattern) json["regex"] = ((string)pattern!).Replace(".consul/", @"\.consul/");

        // The URI is the first in the header, and DNS names may follow it.
        if (json["regex"] is JsonValue header)
        {
            json["regex"] = ((string)header!).Replace("^[^,]+;URI=", """^[^;,]+(?:;(?:By|Hash)=[^;,]*|;\w+="(?:[^"\\]|\\.)*")*;URI=""")
                .Replace("(?:,.*)?$", "(?:;DNS=[^;,]*)*(?:,.*)?$");
        }

        // A mesh gateway denies the identities that it cannot report unambiguously. Envoy 1.36 has accepted this filter.
        if (json["filters"] is JsonArray filters && $"{filters[0]!["typed_config"]?["forward_client_cert_details"]}" == "SANITIZE_SET")
        {
            filters.Insert(0, JsonNode.Parse("""
                {"name":"envoy.filters.network.rbac","typed_config":{"@type":"type.googleapis.com/envoy.extensions.filters.network.rbac.v3.RBAC",
                "rules":{"action":"DENY","policies":{"ambiguous":{"permissions":[{"any":true}],
                "principals":[{"authenticated":{"principal_name":{"safe_regex":{"regex":"^spiffe://.*[,;].*$"}}}}]}}},"stat_prefix":"peer_identity"}}
                """));
        }

        // The servers that a gateway forwards the stream to have a health status and a weight, like all other endpoints.
        if (json.ContainsKey("cluster_name") && $"{json["cluster_name"]}".Contains(".peering.", StringComparison.Ordinal))
        {
            foreach (JsonNode? endpoint in json["endpoints"]![0]!["lb_endpoints"]!.AsArray())
                (endpoint!["health_status"], endpoint["load_balancing_weight"]) = ("HEALTHY", new JsonObject { ["value"] = 1 });
        }

        // A local source excludes the certificates of the peer's CA, which could contain a local identity as a second name.
        if (json["principals"] is JsonArray and [{ } principal] && LocalSource().IsMatch($"{principal["authenticated"]}"))
        {
            json["principals"] = JsonNode.Parse($$"""
                [{"and_ids":{"ids":[{{principal}},{"not_id":{"authenticated":{"principal_name":{"prefix":"spiffe://{{WestDomain}}/"} } } }]} }]
                """);
        }
    }

    private static JsonNode[] ReadUpdates()
    {
        using var reader = new StreamReader(new GZipStream(File.OpenRead(GetPath("xds-updates.jsonl.gz")), CompressionMode.Decompress));
        return [.. reader.ReadToEnd().Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(static line => JsonNode.Parse(line)!)];
    }

    private static string GetPath(string name) => Path.Combine(AppContext.BaseDirectory, "Vectors", "peering", name);

    /// <summary>Only the sidecars in <c>east</c> were recorded with intentions.</summary>
    [GeneratedRegex("spiffe://0e245c7a.*/svc/")]
    private static partial Regex LocalSource();
}
