using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Consul.Fast.Daemon.Envoy.Resources;

namespace Consul.Fast.Daemon.Tests.Envoy.ApiGateways;

public sealed partial class RecordedApiGatewayTests : ApiGatewayFixture
{
    private static readonly JsonSerializerOptions s_indented = new() { WriteIndented = true };

    /// <summary>The resources that Envoy holds according to the recordings, with the differences applied.</summary>
    private readonly Dictionary<(ResourceType Type, string Name), JsonObject> _expected = [];
    private readonly string[] _updates = File.ReadAllLines(GetPath("xds-api-gateway-updates-writes.jsonl"));

    public RecordedApiGatewayTests()
    {
        Snapshot.Write(CreateCertificate("a", "a.example.com"), CreateCertificate("b", "b.example.org"));
        Snapshot.Write(
            from line in File.ReadLines(GetPath("xds-api-gateway-setup.jsonl"))
            let body = (string?)JsonNode.Parse(line)!["request"]!["body"]
            where body is not null && !body.Contains("PrivateKey", StringComparison.Ordinal)
            select body);
        foreach ((string service, int host) in new[] { ("v1", 11), ("v2", 12), ("db", 13) })
            Snapshot.SetInstances(service, FakeSnapshot.Instance($"127.0.161.{host}", 20000));
        Receive("xds-api-gateway.json", 1, int.MaxValue);
    }

    [Fact]
    public void Resources_equal_the_recording_of_Consul_except_for_the_listed_differences()
    {
        Assert.All(ResourceType.All, type => Assert.NotEmpty(Names(type)));
        AssertExpected();
        Assert.Empty(Snapshot.Warnings);
    }

    [Fact]
    public void Router_and_resolver_of_a_backend_have_the_recorded_effect_and_a_splitter_does_not_fail()
    {
        const string Recording = "xds-api-gateway-backend-chains.json";
        Repeat("PUT service-router v1");
        AssertExpected();
        Repeat("DELETE service-router v1");

        // Consul ends the stream. This splitter sends everything to v2.
        Repeat("PUT service-splitter v1");
        Assert.Equal([$"db{Suffix}", $"v2{Suffix}"], Names(ResourceType.Cluster));
        Assert.DoesNotContain($"v1{Suffix}", VirtualHosts("9080").ToJsonString(), StringComparison.Ordinal);
        Repeat("DELETE service-splitter v1", "PUT service-resolver v1");
        Receive(Recording, 1, 5);
        AssertExpected();

        Repeat("DELETE service-resolver v1");
        Receive(Recording, 6, 8);
        AssertExpected();
    }

    [Fact]
    public void Updates_equal_the_recording_of_Consul_except_for_its_defects()
    {
        const string Recording = "xds-api-gateway-updates.json";
        Repeat("PUT tcp-route db2");
        Receive(Recording, 9, 9);
        AssertExpected();
        Repeat("DELETE tcp-route db2");
        Receive(Recording, 10, 10);
        AssertExpected();

        // Consul closes every listener, not only the one with the certificate.
        Repeat("DELETE inline-certificate b");
        Assert.True(_expected.Remove((ResourceType.Listener, "http:0.0.0.0:9443")) && _expected.Remove((ResourceType.Route, "9443")));
        AssertExpected();
        Snapshot.Write(CreateCertificate("b", "b.example.org"));
        Receive(Recording, 11, 18);
        AssertExpected();

        Repeat("PUT api-gateway gw", "PUT http-route two");
        Receive(Recording, 19, 20);
        AssertExpected();

        // Consul ignores the second listener of a port, and the deletion of the gateway.
        Repeat("PUT http-route one");
        Assert.Equal(["one.org", "two.org"], VirtualHosts("9070").Select(static host => $"{host!["domains"]![0]}"));
        Repeat("DELETE api-gateway gw");
        _expected.Clear();
        AssertExpected();
    }

    /// <summary>Repeats recorded writes, each named as <c>METHOD KIND NAME</c>.</summary>
    private void Repeat(params string[] writes)
    {
        foreach (string[] write in writes.Select(static write => write.Split(' ')))
        {
            JsonNode request = _updates.Select(static line => JsonNode.Parse(line)!["request"]!).Single(each => write[0] == "PUT"
                ? $"{each["body"]}".StartsWith($"{{\"Kind\": \"{write[1]}\", \"Name\": \"{write[2]}\"", StringComparison.Ordinal)
                : $"{each["path"]}" == $"/v1/config/{write[1]}/{write[2]}");
            if ((string?)request["body"] is { } entry) Snapshot.Write(entry);
            else Snapshot.Delete(write[1], write[2]);
        }
    }

    /// <summary>Applies the recorded responses whose nonces are in a range.</summary>
    private void Receive(string recording, int firstNonce, int lastNonce)
    {
        string text = HideSecrets(TrustDomain().Replace(File.ReadAllText(GetPath(recording)), "td.consul"));
        foreach (JsonNode? message in JsonNode.Parse(text)!.AsArray())
        {
            if ((string?)message!["type_url"] is not { } url) continue;
            if (Convert.ToInt32((string)message["nonce"]!, 16) is var nonce && (nonce < firstNonce || nonce > lastNonce)) continue;
            ResourceType type = ResourceType.FromUrl(url)!;
            foreach (JsonNode? recorded in message["resources"]?.AsArray() ?? [])
            {
                (string name, JsonObject resource) = ((string)recorded!["name"]!, recorded["resource"]!.AsObject());
                ApplyDifferences(resource, name);
                _expected[(type, name)] = RecordedResources.Upgrade(type.Message, resource, EnvoyVersion.Latest);
            }

            foreach (string name in (message["removed_resources"]?.AsArray() ?? []).Select(static name => $"{name}"))
            {
                _expected.Remove((type, name));
                if (type == ResourceType.Cluster) _expected.Remove((ResourceType.Endpoints, name));
            }
        }
    }

    private void AssertExpected()
    {
        foreach (ResourceType type in ResourceType.All)
        {
            string[] names = Names(type);
            Assert.Equal(_expected.Keys.Where(key => key.Type == type).Select(static key => key.Name).Order(StringComparer.Ordinal), names);
            foreach (string name in names)
                Assert.Equal(_expected[(type, name)].ToJsonString(s_indented), HideSecrets(Decode(type, name).ToJsonString(s_indented)));
        }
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

        // Paths are normalized, as since Consul 2.0.
        if (json.ContainsKey("http_filters")) json["normalize_path"] = true;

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
