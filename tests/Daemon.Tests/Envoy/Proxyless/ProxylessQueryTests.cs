using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Envoy.Proxyless;
using Consul.Fast.Daemon.Envoy.Resources;
using Consul.Fast.Daemon.Envoy.Snapshot;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Envoy.Proxyless;

public sealed class ProxylessQueryTests : IDisposable
{
    private const string Web = "web|web.default.dc1";
    private const string Grpc = """{"Kind": "proxy-defaults", "Name": "global", "Config": {"protocol": "grpc"}}""";
    private const string Failover = """{"Kind": "service-resolver", "Name": "web", "Failover": {"*": {"Datacenters": ["dc2", "dc3"]}}}""";

    private readonly FakeSnapshot _snapshot = new();

    public ProxylessQueryTests() => _snapshot.Set(new DatacentersQuery(), ["dc1", "dc2", "dc3"]);

    [Fact]
    public void Each_weight_is_a_locality_of_healthy_instances()
    {
        SetInstances("dc1", Instance("10.0.0.1", 3), Instance("10.0.0.2"), Instance("10.0.0.3", 3), Instance("10.0.0.4", 0));
        Assert.Equal(["0 x1 10.0.0.2", "0 x6 10.0.0.1 10.0.0.3"], Localities(Web));

        _snapshot.Write(Grpc, """{"Kind": "service-resolver", "Name": "web", "LoadBalancer": {"Policy": "maglev"}}""");
        Assert.Equal(["0 x1 10.0.0.1 10.0.0.2 10.0.0.3"], Localities(Web));
        Assert.Equal("RING_HASH", (string?)Read(ResourceType.Cluster, Web)["lb_policy"]);
    }

    [Fact]
    public void Instances_for_which_clients_reject_an_assignment_are_omitted()
    {
        SetInstances(
            "dc1", Instance("db.example"), Instance("10.1"), FakeSnapshot.Instance("10.0.0.1", 0), Instance("::1"), Instance("0::1", 2));
        Assert.Equal(["0 x1 ::1"], Localities(Web));
        Assert.Single(_snapshot.Warnings);
    }

    [Fact]
    public void Failover_targets_are_priorities_without_gaps_and_use_WAN_addresses()
    {
        _snapshot.Write(Failover);
        CheckServiceNode remote = Instance("10.0.0.2");
        SortedMap<ServiceAddress> wan = SortedMap<ServiceAddress>.Create([new("wan", new ServiceAddress("192.0.2.2", 80))]);
        SetInstances("dc1", Instance("10.0.0.1"));
        SetInstances("dc3", Instance("10.0.0.1"), remote with { Service = remote.Service with { TaggedAddresses = wan } });
        Assert.Equal(["0 x1 10.0.0.1", "1 x1 ", "2 x1 192.0.2.2"], Localities(Web));
    }

    [Fact]
    public void An_assignment_waits_for_its_primary_target_and_names_other_missing_targets()
    {
        _snapshot.Write(Failover);
        SetInstances("dc2", null);
        Assert.Equal("web.default.dc2", Assert.Single(Get(ResourceType.Endpoints, Web)!.PendingTargets));

        SetInstances("dc1", Instance("10.0.0.1"));
        Assert.Equal(["0 x1 10.0.0.1", "1 x1 ", "2 x1 "], Localities(Web));

        SetInstances("dc1", null);
        SetInstances("dc2", Instance("10.0.0.2"));
        Assert.Null(Get(ResourceType.Endpoints, Web));

        _snapshot.Set(new ChainQuery("web", "dc1"), null);
        Assert.Null(Get(ResourceType.Route, "web"));
        Assert.Null(Get(ResourceType.Cluster, Web));
    }

    [Fact]
    public void An_unknown_failover_datacenter_does_not_retain_instances()
    {
        _snapshot.Write("""{"Kind": "service-resolver", "Name": "web", "Failover": {"*": {"Datacenters": ["dc9"]}}}""");
        SetInstances("dc9", null);
        Assert.True(Get(ResourceType.Endpoints, Web) is { IsEmpty: true, IsPlaceholder: false, PendingTargets.Count: 0 });
    }

    [Fact]
    public void Every_generation_of_a_cluster_has_the_instances()
    {
        SetInstances("dc1", Instance("10.0.0.1"));
        Assert.Equal(["0 x1 10.0.0.1"], Localities(Web + "|2"));
        Assert.False(Get(ResourceType.Cluster, Web + "|2")!.IsPlaceholder);
    }

    [Theory]
    [InlineData(256, 512, "256 512")]
    [InlineData(0, 512, "512 512")]
    [InlineData(4096, 0, "4096 8388608")]
    [InlineData(0, 16 << 20, "1024 8388608")]
    [InlineData(16 << 20, 0, "8388608 8388608")]
    public void Ring_sizes_are_in_the_range_that_clients_accept(ulong minimum, ulong maximum, string expected)
    {
        var balancer = new LoadBalancer("ring_hash", new RingHashConfig(minimum, maximum), LeastRequestConfig: null, HashPolicies: null);
        var query = new ChainQuery("web", "dc1");
        CompiledDiscoveryChain chain = _snapshot.Get(query)!;
        DiscoveryGraphNode node = chain.Nodes.Single().Value with { LoadBalancer = balancer };
        _snapshot.Set(query, chain with { Nodes = SortedMap<DiscoveryGraphNode>.Create([new(chain.StartNode, node)]) });
        JsonNode ring = Read(ResourceType.Cluster, Web)["ring_hash_lb_config"]!;
        Assert.Equal(expected, $"{ring["minimum_ring_size"]} {ring["maximum_ring_size"]}");
    }

    [Fact]
    public void A_split_without_weight_names_no_cluster()
    {
        _snapshot.Write(
            Grpc, """{"Kind": "service-splitter", "Name": "web", "Splits": [{"Weight": 100}, {"Weight": 0, "Service": "db"}]}""");
        Assert.Equal([Web], Get(ResourceType.Route, "web")!.Routes!.Clusters);
    }

    [Fact]
    public void An_unknown_datacenter_or_target_has_placeholders()
    {
        SetInstances("dc9", null);
        Assert.True(Get(ResourceType.Endpoints, "web.service.dc9.consul|web.default.dc9")!.IsPlaceholder);

        // A cluster name cannot select instances that the chain does not use.
        SetInstances("dc1", Instance("10.0.0.1"));
        foreach (string name in (string[])["db|web.default.dc1", "web", "web.node.consul|", ""])
        {
            Assert.True(Get(ResourceType.Cluster, name)!.IsPlaceholder);
            Assert.Empty(Localities(name));
        }
    }

    [Fact]
    public void A_denied_service_is_indistinguishable_from_an_unknown_service()
    {
        (ResourceType Type, string Name)[] names =
            [(ResourceType.Route, "web"), (ResourceType.Cluster, Web), (ResourceType.Endpoints, Web)];
        ProxylessResource?[] unknown = [.. names.Select(each => Get(each.Type, each.Name))];
        _snapshot.Write(Failover);
        _snapshot.Reject(new ChainQuery("web", "dc1"));
        Assert.Equal(unknown, names.Select(each => Get(each.Type, each.Name)));
    }

    [Fact]
    public void A_connect_cluster_accepts_only_the_identities_of_its_targets()
    {
        _snapshot.Write("""{"Kind": "service-resolver", "Name": "web", "Failover": {"*": {"Service": "spare"}}}""");
        Assert.Equal(
            ["spiffe://td.consul/ns/default/dc/dc1/svc/web", "spiffe://td.consul/ns/default/dc/dc1/svc/spare"],
            Identities("web.connect.consul|web.default.dc1"));
        Assert.Equal(["spiffe://invalid"], Identities("web.connect.consul|other.default.dc1"));
        Assert.Null(Read(ResourceType.Cluster, Web)["transport_socket"]);
        JsonNode socket = Read(ResourceType.Cluster, "web.connect.consul|web.default.dc1")["transport_socket"]!;
        Assert.Equal("envoy.transport_sockets.tls", (string?)socket["name"]);

        IEnumerable<string> Identities(string cluster) =>
            Read(ResourceType.Cluster, cluster)["transport_socket"]!["typed_config"]!["common_tls_context"]!["validation_context"]!
                ["match_subject_alt_names"]!.AsArray().Select(static matcher => (string)matcher!["exact"]!);
    }

    [Fact]
    public void Routes_have_only_what_clients_support()
    {
        _snapshot.Write(
            Grpc,
            """
            {"Kind": "service-resolver", "Name": "db", "LoadBalancer": {"Policy": "ring_hash",
             "HashPolicies": [{"Field": "cookie", "FieldValue": "id"}, {"Field": "header", "FieldValue": "User"}]}}
            """,
            """
            {"Kind": "service-router", "Name": "web", "Routes": [
              {"Match": {"HTTP": {"Methods": ["GET"]}}},
              {"Match": {"HTTP": {"QueryParam": [{"Name": "q", "Present": true}]}}},
              {"Match": {"HTTP": {"PathPrefix": "/a/", "Methods": ["GET", "POST"], "Header": [{"Name": "H", "Exact": "v"}]}},
               "Destination": {"Service": "db", "PrefixRewrite": "/", "RequestTimeout": "2s", "NumRetries": 3,
                               "RetryOnConnectFailure": true, "RetryOnStatusCodes": [503]}}]}
            """);
        JsonObject expected = JsonNode.Parse("""
            {"name": "web", "virtual_hosts": [{"name": "web", "domains": ["*"], "routes": [
              {"match": {"prefix": "/a/", "headers": [{"name": "h", "exact_match": "v"}]},
               "route": {"cluster": "web|db.default.dc1", "retry_policy": {"retry_on": "unavailable", "num_retries": 3},
                         "hash_policy": [{"header": {"header_name": "user"}}], "max_stream_duration": {"max_stream_duration": "2s"}}},
              {"match": {"prefix": "/"}, "route": {"cluster": "web|web.default.dc1"}}]}]}
            """)!.AsObject();
        Assert.Equal(
            ProtoDecoder.Canonicalize(ResourceType.Route.Message, expected).ToString(), Read(ResourceType.Route, "web").ToString());
        Assert.Contains("ignore PrefixRewrite", Assert.Single(_snapshot.Warnings), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("""{"PathRegex": "(?=x)("}""")]
    [InlineData("""{"Header": [{"Name": "h", "Regex": "*"}]}""")]
    public void A_route_with_an_invalid_regular_expression_is_omitted(string match)
    {
        _snapshot.Write(Grpc, $$"""{"Kind": "service-router", "Name": "web", "Routes": [{"Match": {"HTTP": {{match}} } }]}""");
        JsonNode? route = Assert.Single(Read(ResourceType.Route, "web")["virtual_hosts"]![0]!["routes"]!.AsArray());
        Assert.Equal("/", (string?)route!["match"]!["prefix"]);
        Assert.Contains("invalid regular expression", Assert.Single(_snapshot.Warnings), StringComparison.Ordinal);
    }

    public void Dispose() => _snapshot.Dispose();

    private static CheckServiceNode Instance(string address, int weight = 1)
    {
        CheckServiceNode instance = FakeSnapshot.Instance(address, 80);
        return instance with { Service = instance.Service with { Weights = new ServiceWeights(weight, 1) } };
    }

    /// <param name="instances">Null while they are loading.</param>
    private void SetInstances(string datacenter, params CheckServiceNode[]? instances) =>
        _snapshot.Set(new InstancesQuery("web", datacenter, Connect: false), instances);

    private ProxylessResource? Get(ResourceType type, string name) => _snapshot.Get(new ProxylessQuery(type, name));

    private JsonObject Read(ResourceType type, string name) => ProtoDecoder.Decode(type.Message, Get(type, name)!.Resource.Encoded);

    /// <summary>Returns the priority, weight and addresses of each locality.</summary>
    private IEnumerable<string> Localities(string cluster) =>
        from locality in ListenerJson.GetItems(Read(ResourceType.Endpoints, cluster), "endpoints")
        let addresses = ListenerJson.GetItems(locality, "lb_endpoints")
            .Select(static endpoint => endpoint["endpoint"]!["address"]!["socket_address"]!["address"])
        select $"{locality["priority"] ?? 0} x{locality["load_balancing_weight"]} {string.Join(' ', addresses)}";
}
