using System.Globalization;

namespace Consul.Fast.Cluster.Tests;

/// <summary>Cached reads and event streams while servers hang or have no leader.</summary>
public sealed class OutageReadTests
{
    private const string Keys = "/v1/stream/kv/app/?recurse";

    [Fact]
    public Task Cached_reads_report_and_limit_their_staleness_without_a_leader() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        const string ShortHold = """-hcl=performance { rpc_hold_timeout = "200ms" }""";
        const string Web = """{"Node":"n1","Address":"10.0.1.1","Service":{"Service":"web","Port":80}}""";
        string[] paths = ["catalog/service/web?cached", "health/service/web?cached", "health/service/web?index=1"];
        ClusterAgent[] servers = await cluster.StartServersAsync(3, ShortHold);
        ClusterAgent survivor = cluster.FindFollower(await cluster.AgreeOnLeaderAsync(3));
        ClusterAgent client = await cluster.StartClientAsync(servers, ShortHold, """-hcl=gossip_lan { probe_interval = "1h" }""");
        (await client.Api.Put("/v1/catalog/register", Web)).Expect(200);
        await cluster.PutAsync(client, "registered", "1");
        await cluster.UntilAppliedAsync("registered", "1");
        (ClusterAgent Agent, string Url)[] reads = [.. from agent in new[] { client, survivor } from path in paths select (agent, $"/v1/{path}")];
        foreach ((ClusterAgent agent, string url) in reads)
            Assert.Equal("true", (await agent.Api.Get($"{url}&max_stale=1m")).Expect(200).Headers["X-Consul-Knownleader"]);

        foreach (ClusterAgent server in servers.Where(server => server != survivor)) await server.KillAsync();
        foreach ((ClusterAgent agent, string url) in reads)
        {
            await cluster.UntilAsync(async () => IsReportedStale(await agent.Api.Get(url)), $"{agent} to report {url} as stale");
            (await agent.Api.Get($"{url}&max_stale=1s")).Expect(500);
            (await agent.Api.Get($"{url}&max_stale=1h")).Expect(200);
        }

        static bool IsReportedStale(AgentResponse response) => response.Status == 200 && response.Headers["X-Consul-Knownleader"] == "false"
            && int.Parse(response.Headers["X-Consul-Lastcontact"], CultureInfo.InvariantCulture) > 2000
            && response.Headers.GetValueOrDefault("Age") != "0";
    });

    [Fact]
    public Task Streams_on_a_server_without_a_leader_report_it_or_end() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        await cluster.StartServersAsync(2, "-hcl=performance { raft_multiplier = 1 }");
        ClusterAgent leader = await cluster.AgreeOnLeaderAsync(2), follower = cluster.FindFollower(leader);
        using SseClient unbounded = await SseClient.OpenAsync(follower.Http, "/v1/stream/health/service/web");
        using SseClient bounded = await SseClient.OpenAsync(follower.Http, Keys + "&max_stale=4s");
        await Task.WhenAll(unbounded.ExpectAsync("resync"), bounded.ExpectAsync("resync"));
        await leader.KillAsync();

        Assert.Contains("max_stale", (await bounded.ExpectAsync("error")).Data, StringComparison.Ordinal);
        Assert.True((await unbounded.ExpectAsync("stale")).Json.GetProperty("LastContact").GetInt64() >= 5000);
        await leader.StartAsync();
        await unbounded.ExpectAsync("current");
    });

    [Fact]
    public Task Streams_leave_a_read_replica_that_hangs() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        ClusterAgent voter = (await cluster.StartServersAsync(1))[0];
        ClusterAgent replica = cluster.Add("r1", "-server", "-read-replica", $"-retry-join={voter.Address}");
        await replica.StartAsync();
        ClusterAgent client = await cluster.StartClientAsync([voter]);
        await cluster.UntilLoggedAsync(client, "sending stale reads to a read replica");
        using SseClient stream = await SseClient.OpenAsync(client.Http, Keys + "&stale");
        await stream.ExpectAsync("resync");
        await cluster.PutAsync(voter, "app/color", "blue");
        await stream.ExpectAsync("change");

        replica.Pause();
        await cluster.PutAsync(voter, "app/color", "red");
        await cluster.UntilLoggedAsync(client, "moving reads: server=r1");
        while ((await stream.ReadAsync())!.Type is var type and not "change") Assert.True(type is "stale" or "current", type);
    });
}
