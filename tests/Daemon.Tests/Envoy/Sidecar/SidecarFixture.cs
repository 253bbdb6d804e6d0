using System.Text;
using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Envoy.Proxies;
using Consul.Fast.Daemon.Envoy.Resources;
using Consul.Fast.Daemon.Envoy.Snapshot;
using Consul.Fast.Daemon.Http.Endpoints;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Envoy.Sidecar;

/// <summary>Generates and decodes the resources of a sidecar for the service <c>web</c>.</summary>
public abstract class SidecarFixture : IDisposable
{
    private protected const string ProxyId = "web-proxy";
    private protected const string Manager = "filter_chains.0.filters.0.typed_config";
    private protected const string Tls = "transport_socket.typed_config.common_tls_context";

    private protected FakeSnapshot Snapshot { get; } = new();

    private protected EnvoyVersion Version { get; set; } = EnvoyVersion.Latest;

    private protected ServiceProxy Proxy { get; set; } =
        new() { DestinationServiceName = "web", DestinationServiceId = "web1", LocalServicePort = 8080 };

    public void Dispose()
    {
        Snapshot.Dispose();
        GC.SuppressFinalize(this);
    }

    /// <summary>Parses a free-form map.</summary>
    internal static FreeMap Map(string json)
    {
        byte[] body = Encoding.UTF8.GetBytes($$"""{"Kind":"proxy-defaults","Name":"global","Config":{{json}}}""");
        Assert.True(ConfigEntryInput.TryRead(body, out IConfigEntry? entry, out string error), error);
        return ((ProxyConfigEntry)entry).Config!;
    }

    /// <summary>Creates a map with one string, such as an escape hatch.</summary>
    private protected static FreeMap Map(string key, string value) => new([new(key, value)]);

    /// <summary>Follows a path of member names and list indexes, separated by dots.</summary>
    private protected static JsonNode? At(JsonNode? node, string path) =>
        path.Split('.').Aggregate(node, static (parent, step) => int.TryParse(step, out int index) ? parent?[index] : parent?[step]);

    /// <summary>Returns the value at the path in each item of a list.</summary>
    private protected static string[] Each(JsonNode? list, string path) => [.. list!.AsArray().Select(item => $"{At(item, path)}")];

    private protected static void AssertJson(string expected, JsonNode? actual) =>
        Assert.True(JsonNode.DeepEquals(JsonNode.Parse(expected), JsonNode.Parse(actual?.ToJsonString() ?? "null")), $"{actual}");

    private protected void Configure(string json) => Proxy = Proxy with { Config = Map(json) };

    private protected void AddUpstream(string name, string config = "{}") => AddUpstream(
        new ProxyUpstream { DestinationName = name, LocalBindPort = 9000 + (Proxy.Upstreams?.Count ?? 0), Config = Map(config) });

    private protected void AddUpstream(ProxyUpstream upstream) => Proxy = Proxy with { Upstreams = [.. Proxy.Upstreams ?? [], upstream] };

    private protected ProxyResources? Generate()
    {
        Snapshot.Set(
            new LocalProxyQuery(ProxyId), new NodeService { Kind = ServiceKinds.ConnectProxy, Id = ProxyId, Port = 21000, Proxy = Proxy });
        return Snapshot.Get(new ProxyQuery(ProxyId, Version));
    }

    private protected string[] Names(ResourceType type) => [.. Generate()![type].Items.Select(static resource => resource.Name)];

    private protected JsonObject Cluster(string part) => Find(ResourceType.Cluster, part);

    private protected JsonObject Endpoints(string part) => Find(ResourceType.Endpoints, part);

    private protected JsonObject Listener(string part) => Find(ResourceType.Listener, part);

    private protected JsonObject Routes(string part) => Find(ResourceType.Route, part);

    private protected void AssertWarns(string part) =>
        Assert.Contains(Snapshot.Warnings, warning => warning.Contains(part, StringComparison.Ordinal));

    /// <summary>Decodes the only resource whose name contains the text.</summary>
    private JsonObject Find(ResourceType type, string part) => ProtoDecoder.Decode(
        type.Message, Assert.Single(Generate()![type].Items, resource => resource.Name.Contains(part, StringComparison.Ordinal)).Encoded);
}
