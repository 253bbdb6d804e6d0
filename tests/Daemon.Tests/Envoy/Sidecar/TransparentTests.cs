using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Envoy.Resources;
using Consul.Fast.Daemon.Envoy.Snapshot;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Envoy.Sidecar;

/// <summary>Tests the outbound listener and the upstreams of transparent proxies.</summary>
public sealed class TransparentTests : SidecarFixture
{
    public TransparentTests()
    {
        Proxy = Proxy with { Mode = "transparent" };
        Snapshot.Set(new AllowedUpstreamsQuery("web"), [new("a"), new("b")]);
    }

    [Fact]
    public void Virtual_IPs_come_from_tagged_addresses_and_from_the_chain()
    {
        Snapshot.SetInstances("a", Tagged("consul-virtual", "240.0.0.1"), Tagged("virtual", "fd00::1"), Tagged("virtual", "host"));
        Snapshot.SetInstances("b", Tagged("consul-virtual:b", "240.0.0.2"), Tagged("consul-virtual:c", "240.0.0.3"));
        CompiledDiscoveryChain chain = Snapshot.Get(new ChainQuery("b", "dc1"))!;
        Snapshot.Set(new ChainQuery("b", "dc1"), chain with { AutoVirtualIps = ["240.0.0.2"], ManualVirtualIps = ["10.96.0.2"] });

        Assert.Equal(
            ["b.default 10.96.0.2/32 240.0.0.2/32", "a.default 240.0.0.1/32 fd00::1/128", "original-destination"], DescribeChains());
    }

    [Fact]
    public void An_address_belongs_to_one_filter_chain()
    {
        Snapshot.SetInstances("a", Tagged("virtual", "10.96.0.1"), Dialed("10.0.0.1", 1), Dialed("10.0.0.2", 9));
        Snapshot.SetInstances("b", Tagged("virtual", "10.96.0.1"), Dialed("10.0.0.1", 2), Dialed("10.0.0.2", 3), Dialed("10.96.0.1", 4));

        Assert.Equal(
            ["passthrough~b.default 10.0.0.1/32", "passthrough~a.default 10.0.0.2/32", "a.default 10.96.0.1/32", "original-destination"],
            DescribeChains());
        AssertWarns("ignoring the virtual IP 10.96.0.1 of upstream b");
    }

    [Fact]
    public void A_redirected_service_keeps_its_virtual_IP()
    {
        Snapshot.Write("""{"Kind":"service-resolver","Name":"a","Redirect":{"Service":"c"}}""");
        Snapshot.SetInstances("a", Tagged("virtual", "10.96.0.1"));

        Assert.Equal(["c.default 10.96.0.1/32", "original-destination"], DescribeChains());
    }

    [Fact]
    public void Mesh_destinations_only_removes_the_catch_all()
    {
        Snapshot.Write("""{"Kind":"mesh","TransparentProxy":{"MeshDestinationsOnly":true}}""");
        Assert.Equal(["public_listener:0.0.0.0:21000"], Names(ResourceType.Listener));
        Assert.DoesNotContain("original-destination", Names(ResourceType.Cluster));

        Snapshot.SetInstances("a", Tagged("virtual", "10.96.0.1"));
        Proxy = Proxy with { TransparentProxy = new(16001, false) };
        Assert.Equal(["a.default 10.96.0.1/32"], DescribeChains());
        Assert.Contains("outbound_listener:127.0.0.1:16001", Names(ResourceType.Listener));
    }

    [Fact]
    public void Central_settings_apply_to_allowed_services_and_the_wildcard_to_the_rest()
    {
        foreach ((string name, int limit) in new[] { ("*", 1), ("b", 2), ("denied", 3) })
        {
            FreeMap config = Map($$$"""{"limits":{"MaxConnections":{{{limit}}}}}""");
            AddUpstream(new ProxyUpstream { DestinationName = name, CentrallyConfigured = true, Config = config });
        }

        AssertJson("1", At(Cluster("a.default"), "circuit_breakers.thresholds.0.max_connections"));
        AssertJson("2", At(Cluster("b.default"), "circuit_breakers.thresholds.0.max_connections"));
        Assert.Equal(2, Names(ResourceType.Endpoints).Length);
    }

    [Fact]
    public void Registered_upstreams_keep_their_own_listeners()
    {
        Snapshot.SetInstances("a", Tagged("virtual", "10.96.0.1"));
        Snapshot.SetInstances("b", Tagged("virtual", "10.96.0.2"));
        AddUpstream("a");
        AddUpstream("c");
        AddUpstream(new ProxyUpstream { DestinationName = "b", Datacenter = "dc2", LocalBindPort = 1 });

        Assert.Equal(["a:127.0.0.1:9000", "b?dc=dc2:127.0.0.1:1", "c:127.0.0.1:9001"], Names(ResourceType.Listener)[..3]);
        Assert.Equal(["b.default 10.96.0.2/32", "original-destination"], DescribeChains());
    }

    private static CheckServiceNode Tagged(string tag, string address)
    {
        CheckServiceNode instance = FakeSnapshot.Instance("192.0.2.9", 1);
        var tagged = SortedMap<ServiceAddress>.Create([new(tag, new(address, 1))]);
        return instance with { Service = instance.Service with { TaggedAddresses = tagged } };
    }

    private static CheckServiceNode Dialed(string address, ulong index)
    {
        CheckServiceNode instance = FakeSnapshot.Instance(address, 1);
        return instance with { Service = instance.Service with { ModifyIndex = index, Proxy = new() { TransparentProxy = new(0, true) } } };
    }

    /// <summary>Describes each filter chain of the outbound listener by its cluster and its address ranges.</summary>
    private string[] DescribeChains() =>
    [
        .. from chain in Listener("outbound")["filter_chains"]!.AsArray()
           let cluster = $"{At(chain, "filters.0.typed_config.cluster")}".Split(".dc1")[0]
           let ranges = At(chain, "filter_chain_match.prefix_ranges") as JsonArray ?? []
           select cluster + string.Concat(ranges.Select(static range => $" {range!["address_prefix"]}/{range["prefix_len"]}")),
    ];
}
