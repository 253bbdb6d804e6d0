using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Envoy.Resources;
using Consul.Fast.Daemon.Envoy.Snapshot;

namespace Consul.Fast.Daemon.Tests.Envoy.Sidecar;

/// <summary>Tests that traffic continues when a target fails, or when the agent has not loaded an upstream again.</summary>
public sealed class FailoverTests : SidecarFixture
{
    [Fact]
    public void A_failover_target_has_its_own_SNI()
    {
        Snapshot.Write("""{"Kind":"service-resolver","Name":"db","Failover":{"*":{"Service":"legacy"}}}""");
        Snapshot.SetInstances("db", FakeSnapshot.Instance("10.0.0.1", 21000, "critical"));
        Snapshot.SetInstances("legacy", FakeSnapshot.Instance("10.0.0.2", 8443));
        AddUpstream("db");
        JsonObject cluster = Cluster("db");
        JsonNode socket = cluster["transport_socket"]!.DeepClone();
        socket["typed_config"]!["sni"] = "legacy.default.dc1.internal.td.consul";

        AssertJson(
            $$"""[{"name":"legacy.dc1","match":{"target":"legacy.dc1"},"transport_socket":{{socket}} }]""", cluster["transport_socket_matches"]);
        Assert.Null(At(Endpoints("db"), "endpoints.0.lb_endpoints.0.metadata"));
        AssertJson(
            """{"filter_metadata":{"envoy.transport_socket_match":{"target":"legacy.dc1"}}}""",
            At(Endpoints("db"), "endpoints.1.lb_endpoints.0.metadata"));
    }

    [Theory]
    [InlineData("passing", "HEALTHY", "")]
    [InlineData("warning", "", "HEALTHY")]
    [InlineData("critical", "UNHEALTHY", "")]
    public void An_instance_is_listed_at_the_first_priority_where_it_is_healthy(string status, string primary, string failover)
    {
        Snapshot.Write("""
            {"Kind":"service-resolver","Name":"db","DefaultSubset":"good","Subsets":{"good":{"OnlyPassing":true},"any":{}},
             "Failover":{"good":{"ServiceSubset":"any"}}}
            """);
        Snapshot.SetInstances("db", FakeSnapshot.Instance("10.0.0.1", 1, status));
        AddUpstream("db");

        Assert.Equal([primary, failover], Each(Endpoints("db")["endpoints"], "lb_endpoints.0.health_status"));
    }

    [Fact]
    public void A_stale_registration_does_not_hide_the_healthy_instance_at_its_address()
    {
        Snapshot.SetInstances("db", FakeSnapshot.Instance("10.0.0.1", 1, "critical"), FakeSnapshot.Instance("10.0.0.1", 1));
        AddUpstream("db");

        Assert.Equal(["HEALTHY"], Each(At(Endpoints("db"), "endpoints.0.lb_endpoints"), "health_status"));
    }

    [Fact]
    public void A_loading_chain_makes_the_resources_partial_and_a_rejected_chain_does_not()
    {
        Proxy = Proxy with { Mode = "transparent" };
        Snapshot.Set(new AllowedUpstreamsQuery("web"), [new("db")]);
        Snapshot.Set(new ChainQuery("db", "dc1"), null);
        Assert.True(Generate()!.IsPartial);
        Assert.StartsWith("public_listener", Assert.Single(Names(ResourceType.Listener)), StringComparison.Ordinal);

        Snapshot.Reject(new ChainQuery("db", "dc1"));
        Assert.False(Generate()!.IsPartial);
        Assert.Equal(2, Names(ResourceType.Listener).Length);
    }
}
