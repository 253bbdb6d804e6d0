using System.Diagnostics;
using System.Net;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Http;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Daemon.Pools;
using Consul.Fast.Daemon.Server;
using Consul.Fast.Daemon.Server.Leader;
using Consul.Fast.Daemon.Telemetry.Metrics;
using Consul.Fast.Daemon.Tests.Http;
using Consul.Fast.Daemon.Tests.Server;
using Consul.Fast.Gossip.Membership;
using Consul.Fast.Net.Metrics;
using Consul.Fast.Net.Timers;
using Consul.Fast.Storage.Log;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Tests.Telemetry;

/// <summary>Components emit metrics under the names and labels that operators' dashboards use.</summary>
[Collection(nameof(Allocations))]
public sealed class MeasuredPartsTests
{
    [Fact]
    public async Task RPCs_and_FSM_commands_are_measured()
    {
        await using TestServer server = await TestServer.StartAsync();
        await server.PutAsync("/v1/kv/a", "1");
        await server.GetAsync("/v1/kv/a?consistent");
        await server.DeleteAsync("/v1/kv/a");
        string session = await server.CreateSessionAsync("""{"TTL":"10s"}""");
        await server.PutAsync("/v1/session/renew/" + session);
        await server.PutAsync("/v1/session/destroy/" + session);
        await server.PutAsync("/v1/catalog/register", """{"Node":"m","Address":"10.0.0.1"}""");
        await server.PutAsync("/v1/catalog/deregister", """{"Node":"m"}""");
        await server.PutAsync("/v1/txn", """[{"KV":{"Verb":"set","Key":"a"}}]""");
        await server.PutAsync("/v1/txn", """[{"KV":{"Verb":"get","Key":"a"}}]""");
        // The test server's self-registration accounts for the first registration.
        Assert.Equal(
            """
            Sample consul.catalog.deregister 1
            Sample consul.catalog.register 1
            Counter consul.client.rpc 10
            Sample consul.fsm.deregister 1
            Sample consul.fsm.kvs;op=delete 1
            Sample consul.fsm.kvs;op=set 1
            Sample consul.fsm.register 2
            Sample consul.fsm.session;op=create 1
            Sample consul.fsm.session;op=destroy 1
            Sample consul.fsm.txn 1
            Sample consul.kvs.apply 2
            Sample consul.rpc.consistentRead 1
            Counter consul.rpc.query 2
            Sample consul.session.apply 2
            Sample consul.session.renew 1
            Sample consul.txn.apply 1
            Sample consul.txn.read 1
            """,
            Shown(server.Metrics));
    }

    [Fact]
    public async Task Service_queries_are_counted_without_service_name_labels()
    {
        await using TestServer server = await TestServer.StartAsync();
        await server.PutAsync("/v1/catalog/register", """{"Node":"m","Address":"10.0.0.1","Service":{"Service":"web","Tags":["a"]}}""");
        await server.GetAsync("/v1/catalog/service/web");
        await server.GetAsync("/v1/catalog/service/web?tag=a");
        await server.GetAsync("/v1/health/service/none?tag=a");
        await server.GetAsync("/v1/health/connect/none");
        Assert.Equal(
            """
            Counter consul.catalog.service.query 2
            Counter consul.catalog.service.query-tags 1
            Counter consul.health.connect.not-found 1
            Counter consul.health.connect.query 1
            Counter consul.health.service.not-found 1
            Counter consul.health.service.query 1
            Counter consul.health.service.query-tags 1
            """,
            string.Join('\n', Shown(server.Metrics).Split('\n')
                .Where(static line => line.Contains(".service.") || line.Contains(".connect."))));
    }

    [Fact]
    public async Task Requests_are_measured_by_route_and_method()
    {
        var metrics = new MetricsRegistry(new TelemetryConfig(), "host");
        await using HttpTestServer server = await HttpTestServer.StartAsync(routes =>
        {
            routes.Add("/v1/kv/", "GET,PUT", static exchange => Respond(exchange));
            routes.Add("/v1/agent/self", "GET", static exchange => Respond(exchange));
            routes.Add("/v1/catalog/nodes", "GET", static exchange => Respond(exchange), new() { Counter = "catalog_nodes" });
            routes.Add("/v1/catalog/services", "GET", static exchange => Reject(exchange), new() { Counter = "catalog_services" });
            foreach (Route route in routes.Routes) route.Timings = new RouteTimings(metrics, route, "n1");
        });
        await server.SendRawAsync("GET", "/v1/kv/a");
        await server.SendRawAsync("GET", "/v1/kv/b/c");
        await server.SendRawAsync("PUT", "/v1/kv/a");
        await server.SendRawAsync("PUT", "/v1/agent/self");
        await server.SendRawAsync("MADEUP", "/v1/agent/self");
        await server.SendRawAsync("GET", "/nowhere");
        await server.SendRawAsync("GET", "/v1/catalog/nodes");
        await server.SendRawAsync("GET", "/v1/catalog/services");
        Assert.Equal(
            """
            Sample consul.api.http;method=GET;path=v1_catalog_nodes 1
            Sample consul.api.http;method=GET;path=v1_catalog_services 1
            Sample consul.api.http;method=GET;path=v1_kv_ 2
            Sample consul.api.http;method=PUT;path=v1_agent_self 1
            Sample consul.api.http;method=PUT;path=v1_kv_ 1
            Counter consul.client.api.catalog_nodes;node=n1 1
            Counter consul.client.api.catalog_services;node=n1 1
            Counter consul.client.api.success.catalog_nodes;node=n1 1
            Counter consul.client.rpc.error.catalog_services;node=n1 1
            Sample consul.http.GET.v1.catalog.nodes 1
            Sample consul.http.GET.v1.catalog.services 1
            Sample consul.http.GET.v1.kv._ 2
            Sample consul.http.PUT.v1.agent.self 1
            Sample consul.http.PUT.v1.kv._ 1
            """,
            Shown(metrics));
    }

    [Fact]
    public async Task Server_emits_Raft_index_and_state_usage_gauges()
    {
        await using TestServer server = await TestServer.StartAsync();
        await server.PutAsync("/v1/kv/a", "1");
        await server.PutAsync("/v1/catalog/register", """{"Node":"m","Address":"10.0.0.1","Service":{"ID":"w1","Service":"web"}}""");
        await server.PutAsync("/v1/catalog/register", """{"Node":"m","Address":"10.0.0.1","Service":{"ID":"w2","Service":"web"}}""");
        using var timers = new TimerWheel();
        var metrics = new MetricsRegistry(new TelemetryConfig(), "host");
        await using var members = new LocalPool(
            new Member("n1", IPAddress.Loopback, 8301, [new("role", "consul")], MemberStatus.Alive), keyring: null);
        using var log = new MemoryRaftLog();
        using var gauges = new ServerGauges(
            server, new SessionTimers(server.Store, server.Commands, timers, NullLogger.Instance), members, log, metrics, NullLogger.Instance);
        gauges.Start();
        await Until.True(() => Gauge("consul.consul.members.servers") == 1, "the gauges are set");
        Assert.Equal(
            (2.0, 1.0, 2.0, 1.0),
            (Gauge("consul.consul.state.nodes"), Gauge("consul.consul.state.services"), Gauge("consul.consul.state.service_instances"),
                Gauge("consul.consul.state.kv_entries")));
        Assert.Equal(0, Gauge("consul.consul.members.clients"));
        Assert.Equal((2.0, 1.0), (Gauge("consul.state.nodes"), Gauge("consul.members.servers")));
        Assert.Equal((2.0, 0.0), (Gauge("consul.state.billable_service_instances"), Gauge("consul.state.peerings")));
        Assert.Equal((52.0, 1610612736.0), (Gauge("consul.kvs.store.bytes", ""), Gauge("consul.kvs.store.limit_bytes", "")));
        Assert.Equal(1, Gauge("consul.server.isLeader", ""));
        Assert.Equal(0, Gauge("consul.session_ttl.active", ""));
        Assert.Equal(0, Gauge("consul.rpc.queries_blocking", ""));
        Assert.Equal(server.Raft.Configuration.Configuration.Servers.Count, Gauge("consul.raft.peers", ""));
        Assert.Equal(server.Raft.Status.AppliedIndex, Gauge("consul.raft.applied_index", ""));
        Assert.Equal(server.Raft.Status.LastLogIndex, Gauge("consul.raft.last_index", ""));

        double? Gauge(string name, string labels = ";datacenter=dc1") => metrics.All()
            .Where(series => series.Name == name && MetricLabel.Join(series.Labels) == labels).Select(static series => (double?)series.ReadTotals().Gauge)
            .SingleOrDefault();
    }

    [Fact]
    public void Recording_a_labelled_metric_allocates_nothing()
    {
        IMetricSeries series = ((IMetrics)new MetricsRegistry(new TelemetryConfig(), "host")).Series(
            MetricKind.Sample, "fsm.kvs", new MetricLabel("op", "set"));
        for (int i = 0; i < 100; i++) series.RecordSince(Stopwatch.GetTimestamp());
        Allocations.AssertNone(() =>
        {
            for (int i = 0; i < 1000; i++) series.RecordSince(Stopwatch.GetTimestamp());
        });
    }

    private static ValueTask Reject(HttpExchange exchange)
    {
        exchange.Error("No cluster leader");
        return default;
    }

    private static ValueTask Respond(HttpExchange exchange)
    {
        exchange.Empty();
        return default;
    }

    /// <summary>Formats one line per non-empty series: kind, name, labels and value count.</summary>
    private static string Shown(MetricsRegistry metrics) => string.Join('\n', metrics.All()
        .Select(static series => (Series: series, series.ReadTotals().Count)).Where(static s => s.Count > 0)
        .Select(static s => $"{s.Series.Kind} {s.Series.Name}{MetricLabel.Join(s.Series.Labels)} {s.Count}"));
}
