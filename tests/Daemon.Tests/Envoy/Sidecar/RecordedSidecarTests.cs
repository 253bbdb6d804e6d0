using Consul.Fast.Daemon.Envoy.Proxies;
using Consul.Fast.Daemon.Envoy.Resources;
using Consul.Fast.Daemon.Envoy.Snapshot;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Envoy.Sidecar;

/// <summary>Compares the resources of sidecars with those that Consul 1.10 sent, for an old and a current Envoy.</summary>
public sealed class RecordedSidecarTests
{
    private static readonly ServiceProxy s_web = new()
    {
        DestinationServiceName = "web",
        DestinationServiceId = "web1",
        LocalServiceAddress = RecordedMesh.Address,
        LocalServicePort = 7001,
        MeshGateway = new("local"),
    };

    [Theory]
    [InlineData(18)]
    [InlineData(35)]
    public void A_sidecar_with_every_kind_of_upstream_matches_Consul(int minor)
    {
        using FakeSnapshot snapshot = RecordedMesh.CreateSnapshot();
        snapshot.Set(new ExposedChecksQuery("web1"), [new ExposePath(21500, "/health", 7001, "http", ParsedFromCheck: true)]);
        FreeMap limits = SidecarFixture.Map("""
            {"limits":{"max_connections":5,"max_pending_requests":6,"max_concurrent_requests":7},
             "passive_health_check":{"interval":"22s","max_failures":3},"connect_timeout_ms":1234}
            """);
        AssertMatches("xds-connect-proxy.json", snapshot, minor, 21050, s_web with
        {
            Config = SidecarFixture.Map("""{"local_connect_timeout_ms":3000,"protocol":"http"}"""),
            Expose = new(Checks: true, [new ExposePath(21600, "/metrics", 9102, "http", ParsedFromCheck: false)]),
            Upstreams =
            [
                new() { DestinationName = "db", LocalBindPort = 9191, Config = limits },
                new() { DestinationName = "api", LocalBindPort = 9192, Config = SidecarFixture.Map("""{"protocol":"http"}""") },
                new() { DestinationName = "rdb", Datacenter = "dc2", LocalBindPort = 9193 },
                new() { DestinationType = "prepared_query", DestinationName = "dbq", LocalBindPort = 9194 },
                new() { DestinationName = "legacy", LocalBindSocketPath = "/tmp/legacy.sock", LocalBindSocketMode = "0600" },
            ],
        });
    }

    [Theory]
    [InlineData(18)]
    [InlineData(35)]
    public void A_transparent_sidecar_matches_Consul(int minor)
    {
        using FakeSnapshot snapshot = RecordedMesh.CreateSnapshot();
        CheckServiceNode vdb = FakeSnapshot.Instance(RecordedMesh.Address, 21003);
        snapshot.SetInstances("vdb", vdb with
        {
            Service = vdb.Service with
            {
                TaggedAddresses = SortedMap<ServiceAddress>.Create([new("virtual", new("10.96.0.7", 7106))]),
                Proxy = new() { TransparentProxy = new(0, DialedDirectly: true) },
            },
        });
        snapshot.Set(new AllowedUpstreamsQuery("tweb"), [new("api"), new("ext"), new("legacy"), new("vdb")]);
        ServiceProxy proxy = s_web with
        {
            DestinationServiceName = "tweb",
            LocalServicePort = 7002,
            Mode = "transparent",
            Config = SidecarFixture.Map("""{"local_connect_timeout_ms":3000}"""),
        };

        // The recording has no routes, because no listener refers to them.
        AssertMatches(
            "xds-transparent.json", snapshot, minor, 21051, proxy, ResourceType.Cluster, ResourceType.Endpoints, ResourceType.Listener);
    }

    [Theory]
    [InlineData(18)]
    [InlineData(35)]
    public void A_sidecar_that_denies_by_default_matches_Consul(int minor)
    {
        const string Address = "127.0.160.4";
        using var snapshot = new FakeSnapshot();
        snapshot.Agent = snapshot.Agent with { IntentionsAllowByDefault = false };
        snapshot.Write("""{"Kind":"service-intentions","Name":"web","Sources":[{"Name":"a","Action":"allow"}]}""");
        snapshot.SetInstances("db", FakeSnapshot.Instance(Address, 21001));
        AssertMatches("xds-acl-allow-list.json", snapshot, minor, 21000, s_web with
        {
            LocalServiceAddress = Address,
            Config = SidecarFixture.Map("""{"protocol":"http"}"""),
            Upstreams = [new() { DestinationName = "db", LocalBindPort = 9191 }],
        });
    }

    private static void AssertMatches(
        string recording, FakeSnapshot snapshot, int minor, long port, ServiceProxy proxy, params ResourceType[] types)
    {
        var version = new EnvoyVersion(minor);
        var service = new NodeService { Kind = ServiceKinds.ConnectProxy, Address = proxy.LocalServiceAddress, Port = port, Proxy = proxy };
        snapshot.Set(new LocalProxyQuery("proxy"), service);

        RecordedMesh.AssertMatches(recording, snapshot.Get(new ProxyQuery("proxy", version)), version, types);
        Assert.Empty(snapshot.Warnings);
    }
}
