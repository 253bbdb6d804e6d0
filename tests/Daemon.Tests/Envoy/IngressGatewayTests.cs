using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Envoy.Resources;
using Consul.Fast.Daemon.Envoy.Snapshot;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Envoy;

public sealed class IngressGatewayTests() : GatewayFixture(ServiceKinds.IngressGateway)
{
    private const string Http = "http:127.0.160.2:80";
    private const string Tcp = "db:127.0.160.2:81";

    [Theory]
    [InlineData(20)]
    [InlineData(35)]
    public void Resources_equal_the_recording(int minor)
    {
        Gateway = Gateway with { Service = "ing" };
        Link((9001, "http", "api"), (9000, "tcp", "db"), (9001, "http", "web"));
        Snapshot.SetInstances("web", FakeSnapshot.Instance(RecordedMesh.Address, 21050));
        RecordedMesh.AssertMatches("xds-ingress-gateway.json", Generate(new(minor)), new(minor));
        Assert.Contains(
            new LeafQuery("ing", "*.ingress.consul.,*.ingress.dc1.consul.,*.api.example,api.example"), Snapshot.Reads.Select(static read => read.Read));
    }

    [Fact]
    public void Listener_inherits_the_TLS_settings_of_the_gateway()
    {
        Snapshot.Agent = Snapshot.Agent with { AltDomain = "alt." };
        Write("""
            "TLS":{"TLSMinVersion":"TLSv1_2","CipherSuites":["TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256"]},
            "Listeners":[
              {"Port":80,"Protocol":"http","TLS":{"Enabled":true,"TLSMaxVersion":"TLSv1_2"},"Services":[{"Name":"web","Hosts":["a:1","*"]}]},
              {"Port":81,"Services":[{"Name":"db"}]}]
            """);
        AssertJson(
            """{"tls_minimum_protocol_version":"TLSv1_2","tls_maximum_protocol_version":"TLSv1_2","cipher_suites":["ECDHE-RSA-AES128-GCM-SHA256"]}""",
            Tls(FilterChains(Http)[0])["tls_params"]);
        Assert.Null(FilterChains(Tcp)[0]!["transport_socket"]);
        Assert.Contains(
            new LeafQuery("gw", "*.ingress.consul.,*.ingress.dc1.consul.,*.ingress.alt.,*.ingress.dc1.alt.,a"),
            Snapshot.Reads.Select(static read => read.Read));
    }

    [Fact]
    public void Service_with_its_own_certificate_has_its_own_chain_and_routes()
    {
        Write("""
            "TLS":{"SDS":{"ClusterName":"sds","CertResource":"default"},"TLSMinVersion":"TLSv1_3"},
            "Listeners":[{"Port":80,"Protocol":"http","Services":[{"Name":"web"},{"Name":"api","Hosts":["a"],"TLS":{"SDS":{"CertResource":"own"}}}]}]
            """);
        JsonArray chains = FilterChains(Http);
        Assert.Equal(["own", "default"], chains.Select(static chain => (string?)Tls(chain)["tls_certificate_sds_secret_configs"]![0]!["name"]));
        AssertJson(
            """
            {"api_config_source":{"api_type":"GRPC","transport_api_version":"V3","grpc_services":[{"envoy_grpc":{"cluster_name":"sds"},"timeout":"5s"}]},
             "resource_api_version":"V3"}
            """,
            Tls(chains[0])["tls_certificate_sds_secret_configs"]![0]!["sds_config"]);
        Assert.Equal("TLSv1_3", (string?)Tls(chains[0])["tls_params"]!["tls_minimum_protocol_version"]);
        AssertJson("""{"server_names":["a"]}""", chains[0]!["filter_chain_match"]);
        Assert.NotNull(Decode(ResourceType.Listener, Http)["listener_filters"]);
        Assert.Equal(["web"], VirtualHosts("80").Select(static host => (string?)host!["name"]));
        Assert.Equal(["api"], VirtualHosts("80_api").Select(static host => (string?)host!["name"]));
    }

    [Fact]
    public void SDS_cluster_without_a_certificate_never_falls_back_to_plaintext()
    {
        Write(""" "TLS":{"SDS":{"ClusterName":"sds"}},"Listeners":[{"Port":81,"Services":[{"Name":"db"}]}] """);
        Assert.Empty(Names(ResourceType.Listener));
        AssertWarning("port 81 omits the services without a certificate");
    }

    [Fact]
    public void Service_overrides_the_default_limits_and_modifies_headers()
    {
        Write("""
            "Defaults":{"MaxConnections":1,"MaxPendingRequests":2,"PassiveHealthCheck":{"MaxFailures":3,"Interval":"4s"}},
            "Listeners":[{"Port":80,"Protocol":"http","Services":[
              {"Name":"*","MaxConnections":5,"PassiveHealthCheck":{"MaxFailures":6},"RequestHeaders":{"Remove":["a"]},"ResponseHeaders":{"Add":{"b":"c"}}}]}]
            """);
        JsonObject cluster = Decode(ResourceType.Cluster, $"web{Suffix}");
        AssertJson("""{"thresholds":[{"max_connections":5,"max_pending_requests":2}]}""", cluster["circuit_breakers"]);
        AssertJson("""{"consecutive_5xx":6,"interval":"4s"}""", cluster["outlier_detection"]);
        JsonNode host = VirtualHosts("80")[0]!;
        AssertJson("""["a"]""", host["request_headers_to_remove"]);
        AssertJson("""[{"header":{"key":"b","value":"c"}}]""", host["response_headers_to_add"]);
    }

    [Fact]
    public void Domain_occurs_only_once()
    {
        Write(""" "Listeners":[{"Port":80,"Protocol":"http","Services":[{"Name":"api","Hosts":["a"]},{"Name":"web","Hosts":["a:80"]}]}] """);
        Assert.Equal(["""["a"]""", """["a:80"]"""], VirtualHosts("80").Select(static host => host!["domains"]!.ToJsonString()));
    }

    [Fact]
    public void Gateway_waits_for_a_loading_chain_but_not_for_a_rejected_one()
    {
        Write(""" "Listeners":[{"Port":80,"Protocol":"http","Services":[{"Name":"web"}]},{"Port":81,"Services":[{"Name":"db"}]}] """);
        Snapshot.Set(new ChainQuery("web", "dc1"), null);
        Assert.Null(Generate());
        Snapshot.Reject(new ChainQuery("web", "dc1"));
        Assert.Equal([Tcp], Names(ResourceType.Listener));
    }

    [Theory]
    [InlineData("/%7Eann/%7e%41", "/~ann/~A")]
    [InlineData("/a|b/é", "/a%7Cb/%C3%A9")]
    [InlineData("/a%2Fb%7c%zz%7", "/a%2Fb%7c%zz%7")]
    [InlineData("/|?q=|%7E", "/%7C?q=|%7E")]
    public void Route_matches_the_normalized_path(string prefix, string expected)
    {
        Write(""" "Listeners":[{"Port":80,"Protocol":"http","Services":[{"Name":"web"}]}] """);
        Snapshot.Write($$"""{"Kind":"service-router","Name":"web","Routes":[{"Match":{"HTTP":{"PathPrefix":"{{prefix}}"} } }]}""");
        Assert.Equal(expected, FindPrefix());
        Snapshot.Write("""{"Kind":"mesh","HTTP":{"Incoming":{"RequestNormalization":{"InsecureDisablePathNormalization":true}}}}""");
        Assert.Equal(prefix, FindPrefix());

        string? FindPrefix() => (string?)Assert.Single(VirtualHosts("80"))!["routes"]![0]!["match"]!["prefix"];
    }

    [Fact]
    public void Links_without_their_entry_have_no_listener()
    {
        Link((81, "tcp", "db"));
        Assert.Empty(Names(ResourceType.Listener));
    }

    private static JsonNode Tls(JsonNode? chain) => chain!["transport_socket"]!["typed_config"]!["common_tls_context"]!;

    private JsonArray VirtualHosts(string routes) => Decode(ResourceType.Route, routes)["virtual_hosts"]!.AsArray();

    private void Write(string fields)
    {
        Snapshot.Write($$"""{"Kind":"ingress-gateway","Name":"gw",{{fields}} }""");
        Link((80, "http", "api"), (81, "tcp", "db"), (80, "http", "web"));
    }

    private void Link(params (int Port, string Protocol, string Service)[] links) => Snapshot.Set(
        new GatewayServicesQuery(Gateway.Service),
        [.. links.Select(static link => new GatewayService { Service = link.Service, Port = link.Port, Protocol = link.Protocol })]);
}
