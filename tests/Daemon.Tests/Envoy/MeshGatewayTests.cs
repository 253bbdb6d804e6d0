using Consul.Fast.Daemon.Envoy.Proxies;
using Consul.Fast.Daemon.Envoy.Resources;
using Consul.Fast.Daemon.Envoy.Snapshot;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Envoy;

/// <summary>Tests mesh gateways, and the rules that all kinds of gateways share.</summary>
public sealed class MeshGatewayTests : GatewayFixture
{
    private const string Remote = "dc2.internal.td.consul";

    public MeshGatewayTests()
        : base(ServiceKinds.MeshGateway)
    {
        Snapshot.Set(new ServiceNamesQuery(), []);
        Snapshot.Set(new DatacentersQuery(), ["dc1", "dc2", "without-gateways"]);
        Snapshot.Set(new MeshGatewaysQuery("dc2"), [RemoteGateway("198.51.100.2", index: 5)]);
    }

    [Theory]
    [InlineData(20)]
    [InlineData(35)]
    public void Resources_equal_the_recording(int minor)
    {
        Gateway = Gateway with { Port = 8445 };
        string[] services = ["api", "consul", "db", "db-sidecar-proxy", "ext", "legacy", "tweb", "vdb", "web"];
        Snapshot.Set(new ServiceNamesQuery(), [.. services.Select(static name => new ServiceName(name))]);
        foreach ((string service, int port) in new[] { ("api", 21000), ("tweb", 21051), ("vdb", 21003), ("web", 21050) })
            Snapshot.SetInstances(service, FakeSnapshot.Instance(RecordedMesh.Address, port));
        RecordedMesh.AssertMatches("xds-mesh-gateway.json", Generate(new(minor)), new(minor));
        Assert.DoesNotContain(Snapshot.Reads, static read => read is (ProxyLayoutQuery, InstancesQuery or MeshGatewaysQuery));
    }

    [Fact]
    public void Federating_gateway_routes_to_the_servers()
    {
        Federate("198.51.100.3", index: 4);
        Assert.Equal([Remote, "node.server.dc1.consul", "server.dc1.consul", "server.dc2.consul"], Names(ResourceType.Cluster));
        Assert.Equal(
            [$"*.{Remote}", "*.server.dc2.consul", "node.server.dc1.consul", null],
            FilterChains("default:127.0.160.2:8443").Select(static chain => (string?)chain!["filter_chain_match"]?["server_names"]![0]));
        Assert.Equal(["10.0.0.1:8300"], Endpoints("node.server.dc1.consul"));
        Assert.DoesNotContain("UNHEALTHY", Decode(ResourceType.Endpoints, "server.dc1.consul").ToJsonString(), StringComparison.Ordinal);
        Assert.Equal(["198.51.100.2:443"], Endpoints("server.dc2.consul"));
    }

    [Fact]
    public void Federation_state_replaces_an_older_or_unreachable_catalog()
    {
        Federate("198.51.100.3", index: 6);
        Assert.Equal(["198.51.100.3:443"], Endpoints(Remote));
        Federate("198.51.100.4", index: 1);
        Snapshot.Set(new DatacentersQuery(), ["dc1"]);
        Snapshot.Set(new MeshGatewaysQuery("dc2"), null);
        Assert.Equal(["198.51.100.4:443"], Endpoints(Remote));
    }

    [Fact]
    public void Remote_gateway_may_have_a_host_name()
    {
        Snapshot.Set(new MeshGatewaysQuery("dc2"), [RemoteGateway("gateway.test", index: 1)]);
        AssertJson(
            """
            {"name":"envoy.cluster.dns","typed_config":{"@type":"type.googleapis.com/envoy.extensions.clusters.dns.v3.DnsCluster",
             "dns_refresh_rate":"10s","dns_lookup_family":"V4_ONLY","all_addresses_in_single_endpoint":true}}
            """,
            Decode(ResourceType.Cluster, Remote)["cluster_type"]);
        XdsResource older = Generate(new EnvoyVersion(35))!.Clusters.Items.Single(static cluster => cluster.Name == Remote);
        Assert.Equal("LOGICAL_DNS", (string?)ProtoDecoder.Decode(ResourceType.Cluster.Message, older.Encoded)["type"]);
        Assert.Empty(Snapshot.Warnings);
    }

    [Fact]
    public void Layout_is_partial_while_the_instances_of_a_service_are_loading()
    {
        Snapshot.Set(new ServiceNamesQuery(), [new("db")]);
        Assert.False(Generate()!.IsPartial);
        Snapshot.Set(new InstancesQuery("db", "dc1", Connect: true), null);
        Assert.True(Generate()!.IsPartial);
    }

    [Fact]
    public void Proxy_with_a_host_name_does_not_displace_the_others()
    {
        Snapshot.Set(new ServiceNamesQuery(), [new ServiceName("db")]);
        Snapshot.SetInstances("db", FakeSnapshot.Instance("db.test", 1), FakeSnapshot.Instance("10.0.0.1", 2));
        Assert.Equal(["10.0.0.1:2"], Endpoints($"db{Suffix}"));
    }

    [Theory]
    [InlineData("{}", "default:0.0.0.0:8443")]
    [InlineData("""{"envoy_gateway_no_default_bind":true,"envoy_gateway_bind_tagged_addresses":"true"}""", "lan:10.0.0.1:1")]
    [InlineData("""{"envoy_mesh_gateway_bind_addresses":[{"a":[{"Address":"::1","Port":2}]}]}""", "a:::1:2 default:0.0.0.0:8443")]
    [InlineData("""{"envoy_gateway_bind_addresses":{"a":{"address":"0.0.0.0","port":8443}}}""", "a:0.0.0.0:8443")]
    public void Each_bind_address_has_one_listener(string config, string listeners)
    {
        ServiceAddress tagged = new("10.0.0.1", 1);
        Gateway = Gateway with { Address = "", TaggedAddresses = SortedMap<ServiceAddress>.Create([new("lan", tagged), new("wan", tagged)]) };
        Configure(config);
        Assert.Equal(listeners.Split(' '), Names(ResourceType.Listener));
    }

    [Theory]
    [InlineData(ServiceKinds.ConnectProxy, 1)]
    [InlineData(ServiceKinds.MeshGateway, 0)]
    public void Extension_for_the_gateway_removes_its_listeners(string proxyType, int listeners)
    {
        var extension = new EnvoyExtension { Name = "builtin/ext-authz", Arguments = new FreeMap([new("ProxyType", proxyType)]) };
        Gateway = Gateway with { Proxy = new ServiceProxy { EnvoyExtensions = [extension] } };
        Assert.Equal(listeners, Names(ResourceType.Listener).Length);
    }

    [Fact]
    public void Unknown_kind_is_rejected()
    {
        Gateway = Gateway with { Kind = "other-gateway" };
        Assert.Equal("service gw1 is not a proxy or a gateway", Assert.Throws<ResourceException>(() => Generate()).Message);
    }

    private static CheckServiceNode RemoteGateway(string wan, ulong index)
    {
        CheckServiceNode gateway = FakeSnapshot.Instance("127.0.160.3", 8445, datacenter: "dc2");
        NodeService service = gateway.Service with
        {
            TaggedAddresses = SortedMap<ServiceAddress>.Create([new("wan", new(wan, 443))]),
            ModifyIndex = index,
        };
        return new CheckServiceNode(gateway.Node, service, gateway.Checks);
    }

    private void Federate(string wan, ulong index)
    {
        Gateway = Gateway with { Meta = SortedMap<string>.Create([new("consul-wan-federation", "1")]) };
        Snapshot.Set(new InstancesQuery("consul", "dc1", Connect: false), [FakeSnapshot.Instance("10.0.0.1", 8300, CheckStatus.Critical)]);
        CheckServiceNode remote = RemoteGateway(wan, index);
        Snapshot.Set(
            new FederatedGatewaysQuery(),
            new DatacenterIndexedCheckServiceNodes(
                SortedMap<IReadOnlyList<FederationGateway>?>.Create([new("dc2", [new(remote.Node, remote.Service, remote.Checks)])])));
    }
}
