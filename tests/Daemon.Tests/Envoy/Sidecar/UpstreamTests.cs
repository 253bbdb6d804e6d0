using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Envoy.Common;
using Consul.Fast.Daemon.Envoy.Resources;
using Consul.Fast.Daemon.Envoy.Snapshot;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Envoy.Sidecar;

/// <summary>Tests the clusters and listeners of upstreams.</summary>
public sealed class UpstreamTests : SidecarFixture
{
    private const string Db = "db.default.dc1.internal.td.consul";
    private const string Identities = $"{Tls}.validation_context.match_typed_subject_alt_names";

    [Fact]
    public void Invalid_upstreams_do_not_hold_back_the_others()
    {
        Snapshot.Set(new ChainQuery("loading", "dc1"), null);
        Snapshot.Reject(new ChainQuery("denied", "dc1"));
        AddUpstream("loading");
        AddUpstream("denied");
        AddUpstream("listener", """{"envoy_listener_json":"{"}""");
        AddUpstream("cluster", """{"envoy_cluster_json":"{\"nmae\":1}"}""");
        AddUpstream(new ProxyUpstream { DestinationName = "db", DestinationPeer = "other", LocalBindPort = 1 });
        AddUpstream(new ProxyUpstream { DestinationName = "db", DestinationNamespace = "team", LocalBindPort = 2 });
        AddUpstream(new ProxyUpstream { DestinationName = "socket", LocalBindSocketPath = "/s", LocalBindSocketMode = "0690" });
        AddUpstream("db");

        Assert.Equal(["db:127.0.0.1:9007", "public_listener:0.0.0.0:21000"], Names(ResourceType.Listener));
        Assert.Equal([Db, "local_app"], Names(ResourceType.Cluster));
        Assert.Equal([Db], Names(ResourceType.Endpoints));
        Assert.Equal(6, Snapshot.Warnings.Count);
        AssertWarns("ignoring upstream listener: envoy_listener_json");
        AssertWarns("LocalBindSocketMode \"0690\"");
    }

    [Theory]
    [InlineData("", "null")]
    [InlineData("0o660", "432")]
    [InlineData("384", "384")]
    public void Socket_modes_are_parsed_as_in_Go(string mode, string expected)
    {
        AddUpstream(new ProxyUpstream { DestinationName = "db", LocalBindSocketPath = "/s", LocalBindSocketMode = mode });

        AssertJson(expected, At(Listener("db:/s"), "address.pipe.mode"));
    }

    [Fact]
    public void Central_and_registered_settings_are_read_in_all_their_spellings()
    {
        Configure("""{"xds_fetch_timeout_ms":0}""");
        AddUpstream("db", """
            {"balance_outbound_connections":"exact_balance","limits":{"MaxConnections":1,"max_connections":"2","MaxPendingRequests":0},
             "passive_health_check":{"Interval":2000000000,"MaxFailures":4,"EnforcingConsecutive5xx":0,"MaxEjectionPercent":50,
                                     "base_ejection_time":"1m"}}
            """);
        JsonObject cluster = Cluster("db");

        AssertJson("""{"thresholds":[{"max_connections":2,"max_pending_requests":0}]}""", cluster["circuit_breakers"]);
        AssertJson(
            """
            {"consecutive_5xx":4,"interval":"2s","base_ejection_time":"60s","max_ejection_percent":50,"enforcing_consecutive_5xx":0}
            """,
            cluster["outlier_detection"]);
        AssertJson("\"0s\"", At(cluster, "eds_cluster_config.eds_config.initial_fetch_timeout"));
        AssertJson("""{"exact_balance":{}}""", Listener("db")["connection_balance_config"]);
    }

    [Theory]
    [InlineData("{}", "{}")]
    [InlineData("""{"passive_health_check":{"max_ejection_percent":0}}""", """{"max_ejection_percent":0}""")]
    public void The_only_instance_is_not_ejected(string config, string expected)
    {
        AddUpstream("db", config);

        AssertJson(expected, Cluster("db")["outlier_detection"]);
    }

    [Theory]
    [InlineData(0, 100, """{"minimum_ring_size":100,"maximum_ring_size":100}""")]
    [InlineData(200, 100, """{"minimum_ring_size":100,"maximum_ring_size":100}""")]
    [InlineData(0, 1 << 30, """{"maximum_ring_size":8388608}""")]
    [InlineData(1 << 30, 0, """{"minimum_ring_size":8388608}""")]
    public void Stored_ring_sizes_that_Envoy_rejects_are_lowered(uint minimum, uint maximum, string expected)
    {
        JsonObject cluster = [];
        Clusters.SetLoadBalancer(cluster, new("ring_hash", new(minimum, maximum), null, null));

        AssertJson(expected, ProtoDecoder.Canonicalize(ResourceType.Cluster.Message, cluster)["ring_hash_lb_config"]);
    }

    [Theory]
    [InlineData("""{"Policy":"round_robin"}""", "null", "null")]
    [InlineData("""{"Policy":"random"}""", "\"RANDOM\"", "null")]
    [InlineData("""{"Policy":"maglev"}""", "\"MAGLEV\"", "null")]
    [InlineData("""{"Policy":"least_request","LeastRequestConfig":{"ChoiceCount":3}}""", "\"LEAST_REQUEST\"", """{"choice_count":3}""")]
    [InlineData("""{"Policy":"least_request","LeastRequestConfig":{}}""", "\"LEAST_REQUEST\"", "null")]
    public void The_resolver_selects_the_load_balancer(string balancer, string policy, string parameters)
    {
        Snapshot.Write($$"""{"Kind":"service-resolver","Name":"db","LoadBalancer":{{balancer}}}""");
        AddUpstream("db");

        AssertJson(policy, Cluster("db")["lb_policy"]);
        AssertJson(parameters, Cluster("db")["least_request_lb_config"]);
    }

    [Fact]
    public void An_HTTP_upstream_without_config_entries_gets_its_route_by_RDS()
    {
        AddUpstream("db", """{"protocol":"grpc"}""");
        JsonObject cluster = Cluster("~db");

        AssertJson(
            $$$"""
            {"name":"db","virtual_hosts":[{"name":"db","domains":["*"],
             "routes":[{"match":{"prefix":"/"},"route":{"cluster":"{{{cluster["name"]}}}"}}]}]}
            """,
            Routes("db"));
        Assert.True(cluster.ContainsKey("typed_extension_protocol_options"));
        Assert.Equal("db", (string?)At(Listener("db"), $"{Manager}.rds.route_config_name"));
    }

    [Fact]
    public void Escape_hatches_replace_the_cluster_and_listener_of_a_default_chain_only()
    {
        AddUpstream("db", """
            {"envoy_listener_json":"{\"name\":\"mine\"}",
             "envoy_cluster_json":"{\"name\":\"custom\",\"type\":\"EDS\",\"edsClusterConfig\":{\"edsConfig\":{\"ads\":{}}}}"}
            """);
        Assert.Equal("mine", Names(ResourceType.Listener)[0]);
        Assert.Equal(["custom"], Names(ResourceType.Endpoints));
        Assert.Equal(["spiffe://td.consul/ns/default/dc/dc1/svc/db"], Each(At(Cluster("custom"), Identities), "matcher.exact"));

        Snapshot.Write("""{"Kind":"service-resolver","Name":"db","ConnectTimeout":"1s"}""");
        Assert.Equal("db:127.0.0.1:9000", Names(ResourceType.Listener)[0]);
        Assert.Equal([Db], Names(ResourceType.Endpoints));
        AssertWarns("ignoring envoy_cluster_json");
        AssertWarns("ignoring envoy_listener_json");
    }

    [Fact]
    public void A_prepared_query_accepts_only_the_identities_of_its_results()
    {
        const string Name = "geo.default.dc2.query.td.consul";
        CheckServiceNode proxy = FakeSnapshot.Instance("10.0.0.1", 1, datacenter: "dc2"), native = FakeSnapshot.Instance("10.0.0.2", 2);
        Snapshot.Set(
            new PreparedInstancesQuery("geo", "dc2"),
            [
                proxy with { Service = proxy.Service with { Proxy = new() { DestinationServiceName = "db" } } },
                native with { Service = native.Service with { Service = "cache", Connect = new(true, null) } },
            ]);
        AddUpstream(
            new ProxyUpstream { DestinationType = "prepared_query", DestinationName = "geo", Datacenter = "dc2", LocalBindPort = 1 });

        Assert.Equal(
            ["spiffe://td.consul/ns/default/dc/dc1/svc/cache", "spiffe://td.consul/ns/default/dc/dc2/svc/db"],
            Each(At(Cluster(Name), Identities), "matcher.exact"));
        Assert.Equal(Name, (string?)At(Listener("prepared_query:geo?dc=dc2:127.0.0.1:1"), $"{Manager}.cluster"));
        Assert.Equal(2, At(Endpoints(Name), "endpoints.0.lb_endpoints")!.AsArray().Count);
    }

    [Fact]
    public void A_redirect_to_an_unknown_peer_never_reaches_the_local_service()
    {
        Snapshot.Write("""{"Kind":"service-resolver","Name":"db","Redirect":{"Service":"db","Peer":"other"}}""");
        Snapshot.SetInstances("db", FakeSnapshot.Instance("10.0.0.1", 1));
        AddUpstream("db");

        Assert.Equal(["local_app"], Names(ResourceType.Cluster));
        AssertWarns("redirects to a peer that has no valid trust bundle");
    }
}
