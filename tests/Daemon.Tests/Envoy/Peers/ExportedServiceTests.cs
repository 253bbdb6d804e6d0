using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Envoy.Resources;
using Consul.Fast.Daemon.Envoy.Snapshot;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Envoy.Peers;

/// <summary>Tests the sidecars and gateways that accept the connections of peers, beyond the recordings.</summary>
public sealed class ExportedServiceTests : PeerFixture
{
    private const string Validation = "filter_chains.0." + Tls + ".validation_context";
    private const string Domains = Validation + ".custom_validator_config.typed_config.trust_domains";

    [Fact]
    public void Sidecar_in_a_cluster_without_peers_watches_no_peering_data()
    {
        Snapshot.Set(new IntentionsQuery("web"), new MatchedIntentions([]));
        Snapshot.Set(new AllowedUpstreamsQuery("web"), []);
        Proxy = Proxy with { Mode = "transparent" };

        Assert.NotNull(Generate());
        Assert.DoesNotContain(Snapshot.Reads, static read => read.Read is ConsumerBundlesQuery or ImportedServicesQuery or TrustBundleQuery);
    }

    [Theory]
    [InlineData("td.consul", "is the local trust domain")]
    [InlineData("TD.consul", "is the local trust domain")]
    [InlineData("", "is invalid")]
    [InlineData("td.consul/ns/default", "is invalid")]
    [InlineData("a;URI=b", "is invalid")]
    public void Peer_with_an_unsafe_trust_domain_is_not_trusted(string domain, string problem)
    {
        Snapshot.AddPeer("evil", domain, OtherRoot);
        Snapshot.Export("web", "east", "evil");

        Assert.Equal(["east.consul", "td.consul"], Each(At(Listener("public"), Domains), "name"));
        AssertWarns(problem);
    }

    [Theory]
    [InlineData("")]
    [InlineData("-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n")]
    public void Bundle_that_Envoy_would_reject_is_left_out(string root)
    {
        Snapshot.AddPeer("broken", "broken.consul", root);
        Snapshot.Export("web", "broken");

        Assert.Equal("CERTIFICATE\n", (string?)At(Listener("public"), Validation + ".trusted_ca.inline_string"));
        AssertWarns("has no valid root");
    }

    [Fact]
    public void Second_peer_of_a_trust_domain_cannot_add_a_root()
    {
        Snapshot.AddPeer("second", "east.consul", OtherRoot, EastRoot);
        Snapshot.Export("web", "east", "second");

        Assert.Equal([EastRoot, "CERTIFICATE\n"], Each(At(Listener("public"), Domains), "trust_bundle.inline_string"));
    }

    [Fact]
    public void Exported_sidecar_with_dynamic_updates_gets_roots_and_rules_in_one_listener()
    {
        Configure("""{"envoy_dynamic_updates":true}""");
        Assert.NotNull(Generate()!.Dynamic.Intentions);

        Snapshot.Export("web", "east");
        Assert.Null(Generate()!.Dynamic.Intentions);
        Assert.NotNull(At(Listener("public"), Domains));
        Assert.NotNull(At(Listener("public"), Manager + ".rules.policies"));
    }

    [Fact]
    public void Exported_gRPC_service_gets_the_header_that_its_rules_match_unless_the_mesh_removes_it()
    {
        Configure("""{"protocol":"grpc"}""");
        Snapshot.Export("web", "east");
        Assert.Equal("APPEND_FORWARD", (string?)At(Listener("public"), Manager + ".forward_client_cert_details"));

        Snapshot.Write("""{"Kind":"mesh","HTTP":{"SanitizeXForwardedClientCert":true}}""");
        Assert.Null(At(Listener("public"), Manager + ".forward_client_cert_details"));
        AssertWarns("denying the requests of peers");
    }

    [Fact]
    public void Terminating_gateway_accepts_the_SNI_and_the_certificates_of_the_consumers()
    {
        Snapshot.Write(
            """{"Kind":"service-defaults","Name":"legacy"}""", """{"Kind":"service-resolver","Name":"legacy","Subsets":{"v1":{}}}""",
            """{"Kind":"terminating-gateway","Name":"tgw","Services":[{"Name":"legacy"}]}""");
        Link("legacy");
        Snapshot.Export("legacy", "east");
        JsonObject listener = Decode(Generate(Gateway), ResourceType.Listener, "default");

        Assert.Equal(["legacy.default.default.east.external.td.consul", "", ""], FindServerNames(listener, position: 1));
        Assert.Equal(["east.consul", "td.consul"], Each(At(listener, Domains), "name"));
    }

    [Fact]
    public void Mesh_gateway_trusts_only_the_consumers_and_routes_only_to_local_targets()
    {
        Snapshot.Write(
            """{"Kind":"proxy-defaults","Name":"global","Config":{"protocol":"http"}}""",
            """{"Kind":"service-resolver","Name":"far","Redirect":{"Service":"db","Peer":"east"}}""",
            """{"Kind":"service-resolver","Name":"wan","Redirect":{"Service":"db","Datacenter":"dc2"}}""",
            """{"Kind":"service-splitter","Name":"api","Splits":[{"Weight":50},{"Weight":25,"Service":"far"},{"Weight":25,"Service":"wan"}]}""");
        Snapshot.SetInstances("api", FakeSnapshot.Instance("10.0.0.1", 1));
        Snapshot.Set(new InstancesQuery("db", "dc2", Connect: true), [FakeSnapshot.Instance("10.2.0.1", 1)]);
        Snapshot.AddPeer("north", "north.consul", OtherRoot);
        Snapshot.Export("api", "north");
        ProxyResources resources = Generate(MeshGateway);

        Assert.Equal(["north.consul", "td.consul"], Each(At(Decode(resources, ResourceType.Listener, "default"), Domains), "name"));
        Assert.NotNull(Decode(resources, ResourceType.Endpoints, "exported~api")["endpoints"]);
        Assert.Null(Decode(resources, ResourceType.Endpoints, "external.east")["endpoints"]);
        Assert.Null(Decode(resources, ResourceType.Endpoints, "dc2")["endpoints"]);
    }

    [Theory]
    [InlineData("web", true)]
    [InlineData("web-x", true)]
    [InlineData("web,x", false)]
    [InlineData("web;DNS=x", false)]
    public void Mesh_gateway_denies_a_name_that_a_sidecar_would_take_for_another(string name, bool isAllowed)
    {
        Snapshot.Write("""{"Kind":"service-defaults","Name":"api","Protocol":"http"}""");
        Snapshot.Export("api", "east");
        JsonObject listener = Decode(Generate(MeshGateway), ResourceType.Listener, "default");
        var caller = new RbacModel($"spiffe://east.consul/ns/default/dc/dc1/svc/{name}", "/", new Dictionary<string, string>());

        Assert.Equal(isAllowed, caller.IsAllowedBy(At(listener, "filter_chains.0.filters.0.typed_config.rules")!));
    }

    [Fact]
    public void Mesh_gateway_waits_for_its_certificate_and_without_the_permission_serves_only_TCP()
    {
        Snapshot.Write("""{"Kind":"service-defaults","Name":"api","Protocol":"http"}""");
        Snapshot.Export("api", "east");
        Snapshot.Export("db", "east");
        Snapshot.Set(new GatewayLeafQuery(), null);
        Assert.True(Generate(MeshGateway) is { IsPartial: true, Listeners.Items: [] });

        Snapshot.Reject(new GatewayLeafQuery());
        Assert.Equal(["db.default.default.east.external.td.consul", ""], FindServerNames(Decode(Generate(MeshGateway), ResourceType.Listener, "default")));
        AssertWarns("mesh:write");
    }

    [Theory]
    [InlineData("db.default.dc1.internal.td.consul")]
    [InlineData("db.default.default.west.external.north.consul")]
    [InlineData("a\0.external.east.consul")]
    public void Mesh_gateway_ignores_an_SNI_that_the_peer_does_not_own(string sni)
    {
        Snapshot.Import("db", "east", Imported("10.1.0.1", sni: sni));
        Assert.Empty(Generate(MeshGateway).Clusters.Items);
        AssertWarns("ignoring the SNI of db");
    }

    [Fact]
    public void Mesh_gateway_forwards_streams_to_the_manual_addresses_of_valid_server_names()
    {
        const string Name = "server.dc1.peering.east.consul";
        var dialer = new ClusterPeering { PeerServerName = Name, PeerServerAddresses = ["10.1.0.1:8503"] };
        Snapshot.Write("""{"Kind":"mesh","Peering":{"PeerThroughMeshGateways":true}}""");
        Snapshot.Set(
            new PeeringsQuery(),
            [
                dialer with { ManualServerAddresses = ["[2001:db8::1]:443", "no-port"] }, dialer,
                dialer with { PeerServerName = "server.dc1.peering.td.consul" }, dialer with { PeerServerName = "db.default.dc1.internal.td.consul" },
                dialer with { PeerServerName = "server.*.peering.a" }, dialer with { PeerServerName = "server.a.peering.b", State = PeeringState.Terminated },
            ]);
        ProxyResources resources = Generate(MeshGateway);

        Assert.Equal(["server.dc1.peering.td.consul", Name, ""], FindServerNames(Decode(resources, ResourceType.Listener, "default")));
        Assert.Equal(
            ["2001:db8::1"],
            Each(At(Decode(resources, ResourceType.Endpoints, Name), "endpoints.0.lb_endpoints"), "endpoint.address.socket_address.address"));
    }

    /// <summary>Returns one server name of each filter chain, or an empty string if the chain has none at that position.</summary>
    private static IEnumerable<string> FindServerNames(JsonObject listener, int position = 0) => listener["filter_chains"]!.AsArray()
        .Select(chain => $"{At(chain, "filter_chain_match.server_names")?.AsArray().ElementAtOrDefault(position)}");
}
