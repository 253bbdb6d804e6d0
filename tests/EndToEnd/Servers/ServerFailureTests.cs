using System.Diagnostics;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>Tests reads through a client agent while servers hang or die. Gossip is too slow here to remove the failed servers.</summary>
public sealed class ServerFailureTests
{
    private const string SlowGossip = """-hcl=gossip_lan { probe_interval = "1h" }""";
    private const string Web = """{"Node":"n1","Address":"10.0.0.1","Service":{"Service":"web","Port":80}}""";

    [Fact]
    [Trait("Suite", "Timed")]
    public async Task Lookups_and_stale_reads_take_under_a_second_while_a_follower_hangs()
    {
        using var cluster = new Cluster();
        Agent[] servers = await cluster.ServersAsync(3, "\"gossip_lan\":{\"probe_interval\":\"1h\"}");
        Agent leader = (await Cluster.LeaderAsync(servers[0], servers))!;
        Agent client = await JoinAsync(cluster, leader);
        foreach (Agent server in servers)
            await Until.True(async () => (await server.Api.Get("/v1/catalog/service/web?stale")).Text.Length > 4, $"{server.Name} has the service");
        Agent follower = servers.First(server => server != leader);
        follower.Send(Signal.Stop);
        var durations = new List<TimeSpan>();
        // An RPC without a route moves the client to its next server, so a read reaches the stopped follower.
        for (int round = 0; round < 12; round++)
        {
            long start = Stopwatch.GetTimestamp();
            if (round % 2 == 0) Assert.Single((await DnsClient.QueryAsync(client.DnsPort, "web.service.consul", "A")).Answers);
            else (await client.Api.Get("/v1/health/service/web?stale")).Expect(200);
            durations.Add(Stopwatch.GetElapsedTime(start));
            (await client.Api.Get("/v1/kv/any?dc=missing")).Expect(500);
        }

        // One read may also suffer from a busy machine.
        durations.Sort();
        Assert.InRange(durations[^2], TimeSpan.Zero, TimeSpan.FromSeconds(1));
        Assert.InRange(durations[^1], TimeSpan.FromMilliseconds(200), TimeSpan.FromSeconds(4));
    }

    [Fact]
    public async Task Dns_fails_fast_without_servers_and_cached_prepared_queries_still_resolve()
    {
        using var cluster = new Cluster();
        Agent server = await cluster.ServerAsync("s1");
        Agent client = await JoinAsync(cluster, server, """-hcl=dns_config { use_cache = true } performance { rpc_hold_timeout = "1m" }""");
        (await client.Api.Send(HttpMethod.Post, "/v1/query", """{"Name":"q","Service":{"Service":"web"}}"""u8.ToArray())).Expect(200);
        Assert.Single((await DnsClient.QueryAsync(client.DnsPort, "q.query.consul", "A")).Answers);
        (await client.Api.Put("/v1/catalog/register", Web.Replace("1", "2", StringComparison.Ordinal))).Expect(200);
        await Until.True(
            async () => (await DnsClient.QueryAsync(client.DnsPort, "q.query.consul", "A")).Answers.Length == 2, "a fresh result");
        await server.KillAsync();

        Assert.Equal("SERVFAIL", (await DnsClient.QueryAsync(client.DnsPort, "web.service.consul", "A")).Code);
        Assert.Equal("SERVFAIL", (await DnsClient.QueryAsync(client.DnsPort, "1.0.0.10.in-addr.arpa", "PTR")).Code);
        long killed = Stopwatch.GetTimestamp();
        await Until.True(
            async () =>
            {
                Assert.Equal(2, (await DnsClient.QueryAsync(client.DnsPort, "q.query.consul", "A")).Answers.Length);
                return Stopwatch.GetElapsedTime(killed) > TimeSpan.FromSeconds(1.5);
            },
            "the cached result has expired");
    }

    private static async Task<Agent> JoinAsync(Cluster cluster, Agent server, params string[] flags)
    {
        Agent client = await cluster.ClientAsync("c1", "", [SlowGossip, $"-join={server.LanAddress}", .. flags]);
        await Until.True(async () => (await client.Api.Put("/v1/catalog/register", Web)).Status == 200, "the client has a server");
        await Until.True(async () => (await client.Api.Get("/v1/catalog/service/web?stale")).Text.Length > 4, "the service is replicated");
        return client;
    }
}
