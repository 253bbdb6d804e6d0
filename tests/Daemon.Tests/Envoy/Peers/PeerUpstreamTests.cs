using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Envoy.Resources;
using Consul.Fast.Daemon.Envoy.Snapshot;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Envoy.Peers;

/// <summary>Tests the resources with which proxies connect to the services of a peer, beyond the recordings.</summary>
public sealed class PeerUpstreamTests : PeerFixture
{
    private const string Identity = Tls + ".validation_context.match_typed_subject_alt_names.0.matcher.exact";

    [Fact]
    public void Service_without_gateways_accepts_no_certificate_and_never_uses_local_instances()
    {
        // A server that does not know peers returns the local instances.
        Snapshot.Import("db", "east", FakeSnapshot.Instance("10.0.0.1", 1));
        AddPeerUpstream();

        Assert.Equal("spiffe://invalid", (string?)At(Cluster(EastDb), Identity));
        Assert.Null(At(Endpoints(EastDb), "endpoints.0.lb_endpoints"));
    }

    [Theory]
    [InlineData("passing", "passing", "HEALTHY")]
    [InlineData("passing", "critical", "UNHEALTHY")]
    [InlineData("critical", "passing", "UNHEALTHY")]
    public void Local_gateway_is_healthy_only_while_it_and_a_gateway_of_the_peer_are(string local, string remote, string expected)
    {
        Snapshot.Set(new MeshGatewaysQuery("dc1"), [FakeSnapshot.Instance("10.0.0.9", 8443, local)]);
        Snapshot.Import("db", "east", Imported("gateway.example", status: remote));
        AddPeerUpstream("local");

        Assert.Equal([expected], Each(At(Endpoints(EastDb), "endpoints.0.lb_endpoints"), "health_status"));
    }

    [Fact]
    public void Several_host_names_yield_DNS_clusters_with_one_healthy_endpoint()
    {
        Snapshot.Import("db", "east", Imported("a.example", status: "critical"), Imported("b.example"), Imported("c.example"), Imported("not a name"));
        AddPeerUpstream();

        foreach (JsonObject cluster in new[] { Cluster(EastDb), Decode(Generate(MeshGateway), ResourceType.Cluster, "west.external") })
        {
            Assert.Equal(["b.example"], Each(At(cluster, "load_assignment.endpoints.0.lb_endpoints"), "endpoint.address.socket_address.address"));
            Assert.Equal(("envoy.cluster.dns", null), ((string?)At(cluster, "cluster_type.name"), cluster["eds_cluster_config"]));
        }

        Assert.Equal(EastRoot, (string?)At(Cluster(EastDb), Tls + ".validation_context.trusted_ca.inline_string"));
        Assert.Empty(Names(ResourceType.Endpoints));
    }

    [Fact]
    public void Transparent_proxy_matches_only_the_virtual_IP_that_was_assigned_locally()
    {
        CheckServiceNode instance = Imported("10.1.0.1");
        SortedMap<ServiceAddress> tagged = SortedMap<ServiceAddress>.Create([new("consul-virtual", new("240.0.0.7", 1)), new("virtual", new("10.9.9.9", 1))]);
        Snapshot.Import("db", "east", instance with { Service = instance.Service with { TaggedAddresses = tagged } });
        Snapshot.Set(new AllowedUpstreamsQuery("web"), []);
        Proxy = Proxy with { Mode = "transparent" };
        AddUpstream(new ProxyUpstream { DestinationName = "*", CentrallyConfigured = true, Config = Map("""{"connect_timeout_ms":7000}""") });

        JsonNode chain = At(Listener("outbound"), "filter_chains.0")!;
        Assert.Equal(["240.0.0.7"], Each(At(chain, "filter_chain_match.prefix_ranges"), "address_prefix"));
        Assert.Equal(EastDb, (string?)At(chain, "filters.0.typed_config.cluster"));
        Assert.Equal("7s", (string?)Cluster(EastDb)["connect_timeout"]);
    }

    [Theory]
    [InlineData("bundle")]
    [InlineData("instances")]
    public void Loading_peer_makes_the_resources_partial(string missing)
    {
        Snapshot.Write("""{"Kind":"service-resolver","Name":"far","Redirect":{"Service":"db","Peer":"east"}}""");
        if (missing == "bundle") Snapshot.Set(new TrustBundleQuery("east"), null);
        else Snapshot.Set(new InstancesQuery("db", "dc1", Connect: true) { Peer = "east" }, null);
        AddUpstream("far");
        Assert.True(Generate()!.IsPartial);

        Proxy = Proxy with { Upstreams = null };
        AddPeerUpstream();
        Assert.True(Generate()!.IsPartial);
        Assert.Equal(["local_app"], Names(ResourceType.Cluster));
    }

    [Fact]
    public void Dynamic_updates_load_the_leaf_but_not_the_local_roots()
    {
        Snapshot.Import("db", "east", Imported("10.1.0.1", protocol: "grpc"));
        Configure("""{"envoy_dynamic_updates":true}""");
        AddPeerUpstream();

        Assert.Equal(
            ["tls_certificate_sds_secret_configs", "tls_params", "validation_context"],
            At(Cluster(EastDb), Tls)!.AsObject().Select(static field => field.Key).Order(StringComparer.Ordinal));
        Assert.NotNull(Cluster(EastDb)["typed_extension_protocol_options"]);
    }

    [Fact]
    public void Ingress_gateway_follows_a_redirect_to_a_peer()
    {
        Snapshot.Import("db", "east", Imported("10.1.0.1"));
        Snapshot.Write(
            """{"Kind":"service-resolver","Name":"far","Redirect":{"Service":"db","Peer":"east"}}""",
            """{"Kind":"ingress-gateway","Name":"edge","Listeners":[{"Port":80,"Protocol":"tcp","Services":[{"Name":"far"}]}]}""");
        Snapshot.Set(new GatewayServicesQuery("edge"), [new GatewayService { Service = "far", Port = 80, Protocol = "tcp" }]);
        ProxyResources resources = Generate(new NodeService { Kind = ServiceKinds.IngressGateway, Id = "edge", Service = "edge" });

        Assert.Equal(EastDb, (string?)At(Decode(resources, ResourceType.Listener, "far"), Manager + ".cluster"));
        Assert.Equal("spiffe://east.consul/ns/default/dc/dc1/svc/db", (string?)At(Decode(resources, ResourceType.Cluster, EastDb), Identity));
    }

    [Fact]
    public void API_gateway_follows_a_redirect_to_a_peer()
    {
        Snapshot.Import("db", "east", Imported("10.1.0.1"));
        Snapshot.Write(
            """{"Kind":"service-resolver","Name":"far","Redirect":{"Service":"db","Peer":"east"}}""",
            """{"Kind":"api-gateway","Name":"edge","Listeners":[{"Name":"l","Port":80,"Protocol":"tcp"}]}""",
            """{"Kind":"tcp-route","Name":"r","Parents":[{"Name":"edge"}],"Services":[{"Name":"far"}]}""");
        ProxyResources resources = Generate(new NodeService { Kind = ServiceKinds.ApiGateway, Id = "edge", Service = "edge" });

        Assert.Equal(EastDb, (string?)At(Decode(resources, ResourceType.Listener, "far"), Manager + ".cluster"));
        Assert.Equal(EastDb, Assert.Single(resources.Endpoints.Items).Name);
    }

    [Fact]
    public void Route_to_an_unknown_peer_has_no_endpoints_and_leaves_the_other_routes()
    {
        Snapshot.Write(
            """{"Kind":"proxy-defaults","Name":"global","Config":{"protocol":"http"}}""",
            """{"Kind":"service-resolver","Name":"far","Redirect":{"Service":"db","Peer":"unknown"}}""",
            """{"Kind":"service-splitter","Name":"db","Splits":[{"Weight":50},{"Weight":50,"Service":"far"}]}""");
        Snapshot.SetInstances("db", FakeSnapshot.Instance("10.0.0.1", 1));
        AddUpstream("db");

        AssertJson("""{"cluster_name":"db.default.default.external.unknown"}""", Endpoints("unknown"));
        Assert.NotNull(At(Endpoints("internal"), "endpoints.0.lb_endpoints.0"));
    }
}
