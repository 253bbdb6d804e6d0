using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Consul.Fast.Daemon.Envoy.Resources;

namespace Consul.Fast.Daemon.Tests.Envoy.ApiGateways;

public sealed partial class RecordedApiGatewayTests : ApiGatewayFixture
{
    private static readonly JsonSerializerOptions s_indented = new() { WriteIndented = true };

    [Fact]
    public void Resources_equal_the_recording_of_Consul_except_for_the_listed_differences()
    {
        Snapshot.Write(
            from line in File.ReadLines(GetPath("xds-api-gateway-setup.jsonl"))
            let body = (string?)JsonNode.Parse(line)!["request"]!["body"]
            where body is not null && !body.Contains("PrivateKey", StringComparison.Ordinal)
            select body);
        Snapshot.Write(CreateCertificate("a", "a.example.com"), CreateCertificate("b", "b.example.org"));
        foreach ((string service, int host) in new[] { ("v1", 11), ("v2", 12), ("db", 13) })
            Snapshot.SetInstances(service, FakeSnapshot.Instance($"127.0.161.{host}", 20000));

        string text = TrustDomain().Replace(File.ReadAllText(GetPath("xds-api-gateway.json")), "td.consul");
        JsonArray messages = JsonNode.Parse(HideSecrets(text))!.AsArray();
        foreach (ResourceType type in ResourceType.All)
        {
            JsonObject[] recorded =
            [
                .. messages.Where(message => (string?)message!["type_url"] == type.Url).SelectMany(static message => message!["resources"]!.AsArray())
                    .OrderBy(static resource => (string?)resource!["name"], StringComparer.Ordinal)
                    .Select(static resource => resource!["resource"]!.AsObject()),
            ];
            Assert.NotEmpty(recorded);
            Assert.Equal(recorded.Length, Names(type).Length);
            foreach ((JsonObject expected, string name) in recorded.Zip(Names(type)))
            {
                ApplyDifferences(expected, name);
                Assert.Equal(
                    RecordedResources.Upgrade(type.Message, expected, EnvoyVersion.Latest).ToJsonString(s_indented),
                    HideSecrets(Decode(type, name).ToJsonString(s_indented)));
            }
        }

        Assert.Empty(Snapshot.Warnings);
    }

    /// <summary>The differences from Consul 1.16 besides those of <see cref="RecordedResources"/>, which all proxies share.</summary>
    private static void ApplyDifferences(JsonNode? node, string resource)
    {
        if (node is JsonArray list)
        {
            foreach (JsonNode? item in list) ApplyDifferences(item, resource);
        }

        if (node is not JsonObject json) return;
        foreach (JsonNode? value in json.Select(static field => field.Value).ToArray()) ApplyDifferences(value, resource);

        // Stat prefixes have no partition, and the deprecated field "append" is replaced.
        if ((string?)json["stat_prefix"] == "upstream.db.default.default.dc1") json["stat_prefix"] = "upstream.db.default.dc1";
        if (json.Remove("append", out JsonNode? append) && !(bool)append!) json["append_action"] = "OVERWRITE_IF_EXISTS_OR_ADD";

        // The listener's MinVersion is enforced.
        if (resource == "http:0.0.0.0:9443" && json.ContainsKey("tls_params"))
            json["tls_params"] = new JsonObject { ["tls_minimum_protocol_version"] = "TLSv1_3", ["tls_maximum_protocol_version"] = "TLSv1_3" };

        // The exact path comes first, and the method precedes the other matches of the prefix "/". In Consul's order, neither matches.
        if (json["routes"] is JsonArray { Count: 9 } routes)
            json["routes"] = new JsonArray([.. new[] { 4, 0, 1, 2, 3, 8, 5, 6, 7 }.Select(position => routes[position]!.DeepClone())]);
    }

    private static string HideSecrets(string json) =>
        Inline().Replace(json, "\"inline_string\": \"$1\"");

    [GeneratedRegex(@"[0-9a-f-]{36}\.consul")]
    private static partial Regex TrustDomain();

    [GeneratedRegex("\"inline_string\": ?\"(?:-----BEGIN |\\()?(?:EC )?(?:PRIVATE )?(KEY|CERTIFICATE)[^\"]*\"")]
    private static partial Regex Inline();
}
