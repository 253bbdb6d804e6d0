using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Consul.Fast.Daemon.Envoy.Resources;
using Consul.Fast.Daemon.Envoy.Snapshot;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Envoy;

/// <summary>The cluster in which the <c>xds-*.json</c> vectors were recorded from Consul 1.10, and the comparison with them.</summary>
internal static partial class RecordedMesh
{
    public const string Address = "127.0.160.2";

    private static readonly JsonSerializerOptions s_indented = new() { WriteIndented = true };

    /// <summary>Creates a snapshot with the cluster's config entries, its Connect instances and its mesh gateway.</summary>
    public static FakeSnapshot CreateSnapshot()
    {
        var snapshot = new FakeSnapshot();
        snapshot.Write(
            """{"Kind":"proxy-defaults","Name":"global","Config":{"local_connect_timeout_ms":3000},"MeshGateway":{"Mode":"local"}}""",
            """{"Kind":"service-defaults","Name":"api","Protocol":"http"}""");
        snapshot.Write(
            from line in File.ReadLines(GetPath("xds-0-setup.jsonl"))
            let request = JsonNode.Parse(line)!["request"]!
            where (string?)request["path"] == "/v1/config"
            select (string)request["body"]!);

        snapshot.Set(new InstancesQuery("api", "dc1", Connect: true, "Service.Meta.version == v1"), [Critical(21000)]);
        snapshot.Set(new InstancesQuery("api", "dc1", Connect: true, "Service.Meta.version == v2"), [Critical(21001)]);
        snapshot.SetInstances("db", Critical(21002));
        snapshot.SetInstances("ext", FakeSnapshot.Instance(Address, 8444));
        snapshot.SetInstances("legacy", FakeSnapshot.Instance(Address, 8444));
        snapshot.Set(new InstancesQuery("rdb", "dc2", Connect: true), [FakeSnapshot.Instance("127.0.160.3", 21000, datacenter: "dc2")]);
        snapshot.Set(new MeshGatewaysQuery("dc1"), [FakeSnapshot.Instance(Address, 8445)]);
        return snapshot;
    }

    /// <summary>Asserts that the resources are the recorded ones, with the changes of <see cref="RecordedResources"/>.</summary>
    /// <param name="types">The types to compare; by default, all.</param>
    public static void AssertMatches(string recording, ProxyResources? actual, EnvoyVersion version, params ResourceType[] types)
    {
        Assert.NotNull(actual);
        foreach (ResourceType type in types.Length > 0 ? types : ResourceType.All)
        {
            SortedDictionary<string, JsonObject> expected = Read(recording, type);
            Assert.Equal(expected.Keys, actual[type].Items.Select(static resource => resource.Name));
            foreach (XdsResource resource in actual[type].Items)
            {
                Assert.Equal(
                    RecordedResources.Upgrade(type.Message, expected[resource.Name], version).ToJsonString(s_indented),
                    ProtoDecoder.Decode(type.Message, resource.Encoded).ToJsonString(s_indented));
            }
        }
    }

    /// <summary>Returns the last version of each recorded resource, with the trust domain and certificates of the fake snapshot.</summary>
    public static SortedDictionary<string, JsonObject> Read(string recording, ResourceType type)
    {
        string text = TrustDomain().Replace(File.ReadAllText(GetPath(recording)), "td.consul");
        text = Secret().Replace(
            text, static match => match.Value.Contains("KEY", StringComparison.Ordinal) ? "\"KEY\\n\"" : "\"CERTIFICATE\\n\"");
        var resources = new SortedDictionary<string, JsonObject>(StringComparer.Ordinal);
        foreach (JsonNode? message in JsonNode.Parse(text)!.AsArray().Where(message => (string?)message!["type_url"] == type.Url))
        {
            foreach (JsonNode? resource in message!["resources"]?.AsArray() ?? [])
                resources[(string)resource!["name"]!] = resource["resource"]!.AsObject();
        }

        return resources;
    }

    private static CheckServiceNode Critical(long port) => FakeSnapshot.Instance(Address, port, CheckStatus.Critical);

    private static string GetPath(string name) => Path.Combine(AppContext.BaseDirectory, "Vectors", "mesh", name);

    [GeneratedRegex(@"[0-9a-f-]{36}\.consul")]
    private static partial Regex TrustDomain();

    [GeneratedRegex("\"(-----BEGIN |\\(EC PRIVATE KEY)[^\"]*\"")]
    private static partial Regex Secret();
}
