using System.Text.Json;
using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Envoy.Proxies;
using Consul.Fast.Daemon.Envoy.Resources;
using Consul.Fast.Daemon.Envoy.Snapshot;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Envoy;

/// <summary>The base of the gateway tests: a snapshot with one gateway, named <c>gw</c> unless a test changes it.</summary>
public abstract class GatewayFixture : IDisposable
{
    private protected const string Suffix = ".default.dc1.internal.td.consul";

    private protected GatewayFixture(string kind) =>
        Gateway = new NodeService { Kind = kind, Id = "gw1", Service = "gw", Address = RecordedMesh.Address, Port = 8443 };

    private protected FakeSnapshot Snapshot { get; } = RecordedMesh.CreateSnapshot();

    private protected NodeService Gateway { get; set; }

    public void Dispose()
    {
        Snapshot.Dispose();
        GC.SuppressFinalize(this);
    }

    private protected ProxyResources? Generate(EnvoyVersion? version = null)
    {
        Snapshot.Set(new LocalProxyQuery(Gateway.Id), Gateway);
        return Snapshot.Get(new ProxyQuery(Gateway.Id, version ?? EnvoyVersion.Latest));
    }

    private protected string[] Names(ResourceType type) => [.. Generate()![type].Items.Select(static resource => resource.Name)];

    private protected JsonObject Decode(ResourceType type, string name) =>
        ProtoDecoder.Decode(type.Message, Generate()![type].Items.Single(resource => resource.Name == name).Encoded);

    private protected JsonArray FilterChains(string listener) => Decode(ResourceType.Listener, listener)["filter_chains"]!.AsArray();

    /// <summary>Returns the endpoints of an assignment as <c>address:port</c>.</summary>
    private protected string[] Endpoints(string cluster) =>
    [
        .. from endpoint in Decode(ResourceType.Endpoints, cluster)["endpoints"]![0]!["lb_endpoints"]!.AsArray()
           let address = endpoint["endpoint"]!["address"]!["socket_address"]!
           select $"{address["address"]}:{address["port_value"]}",
    ];

    private protected void Configure(string json) =>
        Gateway = Gateway with { Proxy = new ServiceProxy { Config = JsonFreeMap.Read(JsonElement.Parse(json)) } };

    private protected void AssertWarning(string text) =>
        Assert.Contains(Snapshot.Warnings, warning => warning.Contains(text, StringComparison.Ordinal));

    private protected static void AssertJson(string expected, JsonNode? actual) =>
        Assert.True(JsonNode.DeepEquals(JsonNode.Parse(expected), actual), actual?.ToJsonString());
}
