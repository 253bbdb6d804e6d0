using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Envoy.Resources;
using Consul.Fast.Daemon.Envoy.Snapshot;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Envoy.Features;

/// <summary>Repeats the recorded writes, and compares the resources with those of Consul 1.16.</summary>
public sealed class RecordedFeatureTests : FeatureFixture
{
    private const int AllWrites = 28;

    public RecordedFeatureTests()
    {
        Version = new(36);
        Snapshot.Agent = Snapshot.Agent with { IntentionsAllowByDefault = false };
    }

    [Theory]
    [InlineData("xds-access-logs-default.json", "web", 3)]
    [InlineData("xds-access-logs-file.json", "web", 4)]
    [InlineData("xds-permissive.json", "api", 8)]
    [InlineData("xds-jwt-permissions.json", "api", 15)]
    public void Sidecar_equals_the_recording(string recording, string service, int writes)
    {
        Snapshot.Write(RecordedFeatures.ReadWrites(writes));
        AssertMatches(RecordedFeatures.Read(recording, Version), Generate(CreateSidecar(service)));
    }

    [Fact]
    public void Entry_with_a_JWT_equals_the_recording_without_the_cluster_of_the_unused_provider()
    {
        Snapshot.Write(RecordedFeatures.ReadWrites(14));
        ProxyResources resources = Generate(CreateSidecar("api"));
        AssertMatches(RecordedFeatures.Read("xds-jwt-entry.json", Version).Where(static one => one.Type != ResourceType.Cluster), resources);
        Assert.DoesNotContain(resources.Clusters.Items, static cluster => cluster.Name == "jwks_cluster_remote");
    }

    [Fact]
    public void TCP_service_with_a_JWT_equals_the_recording_without_the_policy_that_allows_the_source()
    {
        Snapshot.Write(RecordedFeatures.ReadWrites(18));
        var expected = RecordedFeatures.Read("xds-jwt-tcp.json", Version).Single();
        At(expected.Resource, "filter_chains.0.filters.0.typed_config.rules")!.AsObject().Clear();
        AssertMatches([expected], Generate(CreateSidecar("api")));
        AssertWarns("a JWT can be verified only if the protocol is http");
    }

    [Theory]
    [InlineData("xds-destinations-sidecar.json")]
    [InlineData("xds-destinations-gateway.json")]
    public void Destinations_equal_the_recording(string recording)
    {
        Snapshot.Write(RecordedFeatures.ReadWrites(AllWrites));
        Link("ext-host", "ext-http", "ext-tcp", "ext-tls");
        bool isGateway = recording.Contains("gateway", StringComparison.Ordinal);
        ProxyResources resources = Generate(isGateway ? Gateway : CreateSidecar("web"));
        AssertMatches(RecordedFeatures.Read(recording, Version), resources);
        if (isGateway) Assert.Equal((4, 0), (resources.Clusters.Items.Count, resources.Endpoints.Items.Count));
        Assert.Empty(Snapshot.Warnings);
    }

    /// <summary>A recording holds only the relevant resources. The order of filter chains has no effect.</summary>
    private static void AssertMatches(IEnumerable<(ResourceType Type, string Name, JsonObject Resource)> expected, ProxyResources actual)
    {
        Assert.NotEmpty(expected);
        foreach ((ResourceType type, string name, JsonObject resource) in expected)
            Assert.Equal(Format(resource), Format(Decode(actual, type, name)));

        static string Format(JsonObject resource)
        {
            if (resource["filter_chains"] is JsonArray chains)
                resource["filter_chains"] = new JsonArray([.. chains.Select(chain => chain!.DeepClone()).OrderBy(chain => $"{chain["filter_chain_match"]}")]);
            return resource.ToString();
        }
    }

    /// <summary>Creates a recorded registration, merged with the stored config entries.</summary>
    private NodeService CreateSidecar(string service)
    {
        ServiceConfigEntry defaults = FindEntry<ServiceConfigEntry>(ConfigEntryKinds.ServiceDefaults, service) ?? new();
        Snapshot.Set(new AllowedUpstreamsQuery(service), []);
        return new NodeService
        {
            Kind = ServiceKinds.ConnectProxy,
            Id = service,
            Address = service == "web" ? "127.0.161.11" : "127.0.161.12",
            Port = 20000,
            Proxy = new ServiceProxy
            {
                DestinationServiceName = service,
                LocalServicePort = 8080,
                Mode = "transparent",
                Config = Map("protocol", defaults.Protocol),
                MutualTlsMode = defaults.MutualTlsMode,
                AccessLogs = FindEntry<ProxyConfigEntry>(ConfigEntryKinds.ProxyDefaults, ConfigEntryKinds.Global)?.AccessLogs,
                Upstreams = service == "web" ? [new ProxyUpstream { DestinationName = "api", LocalBindPort = 9191 }] : null,
            },
        };
    }
}
