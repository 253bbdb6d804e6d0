using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Envoy.Common;
using Consul.Fast.Daemon.Envoy.Proxies;
using Consul.Fast.Daemon.Envoy.Resources;
using Consul.Fast.Daemon.Envoy.Snapshot;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Envoy.Sidecar;

/// <summary>Tests endpoint health, addresses, failover and mesh gateway modes.</summary>
public sealed class EndpointTests : SidecarFixture
{
    private const string Address = "endpoint.address.socket_address.address";
    private const string Failover = """{"Kind":"service-resolver","Name":"db","Failover":{"*":{"Datacenters":["dc2","dc3"]}}}""";

    [Theory]
    [InlineData("passing", false, 5, 2, true, 5)]
    [InlineData("warning", false, 5, 2, true, 2)]
    [InlineData("warning", true, 5, 2, false, 2)]
    [InlineData("warning", false, 5, 0, false, 1)]
    [InlineData("critical", false, 5, 2, false, 5)]
    [InlineData("passing", true, 1000, 2, true, 128)]
    public void Checks_decide_health_and_weight(string status, bool onlyPassing, long passing, long warning, bool isHealthy, int weight)
    {
        CheckServiceNode instance = FakeSnapshot.Instance("10.0.0.1", 80, status);
        instance = instance with { Service = instance.Service with { Weights = new(passing, warning) } };

        Assert.Equal(new LbEndpoint("10.0.0.1", 80, isHealthy, weight), LbEndpoint.From(instance, wan: false, onlyPassing));
    }

    [Theory]
    [InlineData("dc1", "10.0.0.1", true, "10.0.0.1:80")]
    [InlineData("dc1", "", false, "192.0.2.1:80")]
    [InlineData("dc2", "10.0.0.1", true, "198.51.100.1:443")]
    [InlineData("dc2", "10.0.0.1", false, "10.0.0.1:80")]
    [InlineData("dc2", "", false, "198.51.100.2:80")]
    public void Other_datacenters_are_reached_at_WAN_addresses(string datacenter, string address, bool hasWanTag, string expected)
    {
        CheckServiceNode instance = FakeSnapshot.Instance(address, 80, datacenter: datacenter);
        var tagged = SortedMap<ServiceAddress>.Create([new(hasWanTag ? "wan" : "lan", new("198.51.100.1", 443))]);
        instance = new(
            instance.Node with { TaggedAddresses = SortedMap<string>.Create([new("wan", "198.51.100.2")]) },
            instance.Service with { TaggedAddresses = tagged },
            []);

        LbEndpoint endpoint = Assert.Single(LbEndpoint.From([instance], "dc1"));
        Assert.Equal(expected, $"{endpoint.Address}:{endpoint.Port}");
    }

    [Fact]
    public void An_instance_with_a_host_name_does_not_invalidate_the_assignment()
    {
        string[] hosts = ["db.example", "10.1", "10.0.0.1", "::1"];
        Snapshot.SetInstances("db", [.. hosts.Select(static host => FakeSnapshot.Instance(host, 1))]);
        AddUpstream("db");

        Assert.Equal(["10.0.0.1", "::1"], Each(At(Endpoints("db"), "endpoints.0.lb_endpoints"), Address));
        AssertWarns("ignoring the instance at db.example:1");
    }

    [Fact]
    public void Instances_that_are_not_loaded_yield_no_assignment_rather_than_an_empty_one()
    {
        Snapshot.Set(new InstancesQuery("db", "dc1", Connect: true), null);
        AddUpstream("db");

        Assert.Empty(Names(ResourceType.Endpoints));
        Assert.Equal(2, Names(ResourceType.Cluster).Length);
    }

    [Fact]
    public void Failover_uses_one_priority_per_target_that_is_reachable()
    {
        Snapshot.Write(Failover);
        SetRemote("dc2", null);
        SetRemote("dc3", [FakeSnapshot.Instance("10.3.0.1", 1, datacenter: "dc3")]);
        AddUpstream("db");
        JsonObject assignment = Endpoints("db");

        Assert.Equal(["", "1"], Each(assignment["endpoints"], "priority"));
        Assert.Equal(["", "10.3.0.1"], Each(assignment["endpoints"], $"lb_endpoints.0.{Address}"));
        AssertJson("""{"overprovisioning_factor":100000}""", assignment["policy"]);
        Assert.Equal(3, At(Cluster("db"), $"{Tls}.validation_context.match_typed_subject_alt_names")!.AsArray().Count);
    }

    [Theory]
    [InlineData("passing", "passing", "local", "dc1", "10.1.0.1")]
    [InlineData("critical", "critical", "local", "dc1", "10.1.0.1")]
    [InlineData("critical", "passing", "local", "dc3", "10.1.0.9")]
    [InlineData("critical", "passing", "remote", "dc3", "10.3.0.9")]
    public void Failover_through_gateways_switches_the_SNI(string local, string remote, string mode, string datacenter, string address)
    {
        Snapshot.Write(Failover);
        Snapshot.SetInstances("db", FakeSnapshot.Instance("10.1.0.1", 1, local));
        SetRemote("dc3", [FakeSnapshot.Instance("10.3.0.1", 1, remote, "dc3")]);
        Snapshot.Set(new MeshGatewaysQuery("dc1"), [FakeSnapshot.Instance("10.1.0.9", 1)]);
        Snapshot.Set(new MeshGatewaysQuery("dc3"), [FakeSnapshot.Instance("10.3.0.9", 1, datacenter: "dc3")]);
        Proxy = Proxy with { MeshGateway = new("none") };
        AddUpstream(new ProxyUpstream { DestinationName = "db", LocalBindPort = 1, MeshGateway = new(mode) });

        Assert.Equal($"db.default.{datacenter}.internal.td.consul", (string?)At(Cluster("db"), "transport_socket.typed_config.sni"));
        Assert.Equal([address], Each(Endpoints("db")["endpoints"], $"lb_endpoints.0.{Address}"));
    }

    [Fact]
    public void Gateways_are_unhealthy_without_a_healthy_instance_behind_them()
    {
        SetRemote("dc2", [FakeSnapshot.Instance("10.2.0.1", 1, "critical", "dc2")]);
        Snapshot.Set(new MeshGatewaysQuery("dc1"), [FakeSnapshot.Instance("10.1.0.9", 1)]);
        Proxy = Proxy with { MeshGateway = new("local") };
        AddUpstream(new ProxyUpstream { DestinationName = "db", Datacenter = "dc2", LocalBindPort = 1 });

        Assert.Equal(["UNHEALTHY"], Each(At(Endpoints("db"), "endpoints.0.lb_endpoints"), "health_status"));
    }

    [Fact]
    public void An_endpoint_change_affects_no_input_of_the_clusters_listeners_and_routes()
    {
        Snapshot.Write(Failover);
        Snapshot.Set(new AllowedUpstreamsQuery("web"), [new("cache")]);
        Proxy = Proxy with { Mode = "transparent", MeshGateway = new("local") };
        AddUpstream("db");
        AddUpstream(new ProxyUpstream { DestinationType = "prepared_query", DestinationName = "geo", LocalBindPort = 1 });
        ProxyResources before = Generate()!;
        (MeshQuery Reader, MeshQuery Read)[] reads = [.. Snapshot.Reads];
        MeshQuery[] inputs = [.. from read in reads where read.Reader is ProxyLayoutQuery or ProxyQuery select read.Read];
        Assert.DoesNotContain(inputs, static input => input is InstancesQuery or PreparedInstancesQuery or MeshGatewaysQuery);
        ProxyLayout? layout = Snapshot.Get(new ProxyLayoutQuery(ProxyId, Version));

        Snapshot.SetInstances("db", FakeSnapshot.Instance("10.0.0.1", 1));

        // Equal queries are shared, so the second computation adds no read.
        Assert.Contains("db.", Assert.Single(Generate()!.Endpoints.Items.Except(before.Endpoints.Items)).Name, StringComparison.Ordinal);
        Assert.Equal(layout, Snapshot.Get(new ProxyLayoutQuery(ProxyId, Version)));
        Assert.Equal(reads.Length, Snapshot.Reads.Count);
    }

    private void SetRemote(string datacenter, CheckServiceNode[]? instances) =>
        Snapshot.Set(new InstancesQuery("db", datacenter, Connect: true), instances);
}
