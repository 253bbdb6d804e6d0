using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Consul.Fast.Daemon.Envoy.Resources;

namespace Consul.Fast.Daemon.Tests.Envoy.Features;

/// <summary>
/// Reads the recordings of Consul 1.16.3 with Envoy 1.36.4 for access logs, permissive mutual TLS, JWT, destinations and a dataplane.
/// This class and <see cref="RecordedResources"/> apply every intended difference to them.
/// </summary>
internal static partial class RecordedFeatures
{
    public static string GetPath(string name) => Path.Combine(AppContext.BaseDirectory, "Vectors", "features", name);

    /// <summary>Returns the config entries of the first writes. An empty entry stands for the deletion of the proxy defaults.</summary>
    public static IEnumerable<string> ReadWrites(int count) => File.ReadLines(GetPath("xds-features-setup.jsonl")).Take(count)
        .Select(static line => (string?)JsonNode.Parse(line)!["request"]!["body"] ?? """{"Kind":"proxy-defaults","Name":"global"}""");

    /// <summary>Returns the resources that are expected instead of the recorded ones.</summary>
    public static IEnumerable<(ResourceType Type, string Name, JsonObject Resource)> Read(string recording, EnvoyVersion version)
    {
        // The fake snapshot has its own trust domain and certificates.
        string text = TrustDomain().Replace(File.ReadAllText(GetPath(recording)), "td.consul");
        text = LeftOut().Replace(text, "$1");

        // As in Consul 1.10, intentions match any trust domain, and names have no partition.
        text = text.Replace("^spiffe://td.consul/", "^spiffe://[^/]+/").Replace(".default.default.dc1", ".default.dc1");
        foreach (JsonNode? message in JsonNode.Parse(text)!.AsArray())
        {
            ResourceType type = ResourceType.FromUrl((string)message!["type_url"]!)!;
            foreach (JsonNode? recorded in message["resources"]!.AsArray())
            {
                JsonObject resource = recorded!["resource"]!.AsObject();
                ApplyDifferences(resource);
                yield return (type, (string)recorded["name"]!, RecordedResources.Upgrade(type.Message, resource, version));
                foreach (JsonObject routes in RecordedResources.ExtractRoutes(resource, version))
                    yield return (ResourceType.Route, (string)routes["name"]!, routes);
            }
        }
    }

    private static void ApplyDifferences(JsonNode? node)
    {
        foreach (JsonNode? child in node switch { JsonArray items => [.. items], JsonObject members => members.Select(m => m.Value).ToArray(), _ => [] })
            ApplyDifferences(child);
        if (node is not JsonObject json) return;

        // No rule reads the caller's identity from metadata, and no filter chain reads the result of the HTTP inspector.
        RemoveFilter(json["http_filters"], "envoy.filters.http.header_to_metadata");
        RemoveFilter(json["listener_filters"], "envoy.filters.listener.http_inspector");

        // Without destinations, the pass-through chain keeps the form of Consul 1.10.
        if (json["filter_chains"] is null && json.Remove("default_filter_chain", out JsonNode? chain)) json["filter_chains"] = new JsonArray(chain);
        ApplyJwtDifferences(json);
        ApplyDestinationDifferences(json);
    }

    private static void ApplyJwtDifferences(JsonObject json)
    {
        // Consul 1.16 drops ClockSkewSeconds, and rounds RequestTimeoutMs down to seconds.
        if (json.ContainsKey("payload_in_metadata")) json["clock_skew_seconds"] = 30;
        if (json["http_uri"] is { } uri) uri["timeout"] = "1.5s";

        // Envoy's default connect timeout is stated, as in all other clusters.
        if ((string?)json["type"] == "STATIC") json["connect_timeout"] = "5s";

        // A requirement without claims is only the matcher for the issuer.
        if (json["and_rules"]?["rules"] is JsonArray and [{ } issuer, { } claims] && claims["any"] is not null)
        {
            json.Remove("and_rules");
            json["metadata"] = issuer["metadata"]!.DeepClone();
        }
    }

    private static void ApplyDestinationDifferences(JsonObject json)
    {
        string name = json["name"] is JsonValue value ? $"{value}" : "";

        // The Host header may include the port.
        if (name.Contains(".~http.", StringComparison.Ordinal))
        {
            foreach (JsonObject host in ListenerJson.GetItems(json, "virtual_hosts"))
                host["domains"]!.AsArray().Add((JsonNode)$"{host["domains"]![0]}:{name.Split('.')[1]}");
        }

        // The TLS inspector would stall the connections to other ports on which the server speaks first.
        if (name.StartsWith("outbound_listener", StringComparison.Ordinal) && json["listener_filters"] is JsonArray and [_, { } inspector])
            inspector["filter_disabled"] = JsonNode.Parse("""{"not_match":{"destination_port_range":{"start":7004,"end":7005}}}""");
    }

    private static void RemoveFilter(JsonNode? filters, string name) =>
        (filters as JsonArray)?.RemoveAll(filter => (string?)filter!["name"] == name);

    [GeneratedRegex(@"[0-9a-f-]{36}\.consul")]
    private static partial Regex TrustDomain();

    [GeneratedRegex(@"\((?:EC PRIVATE )?(CERTIFICATE|KEY) left out\)")]
    private static partial Regex LeftOut();
}
