using static Consul.Fast.Cluster.Tests.Groups.Federation;

namespace Consul.Fast.Cluster.Tests.Groups;

/// <summary>Lookups in a datacenter group while a member fails.</summary>
public sealed class GroupOutageTests
{
    private const string Web = "/v1/health/service/web?dc=global";
    private const string MissingHeader = "X-Consul-Missing-Datacenters";

    [Fact]
    public Task DNS_omits_a_failed_local_node_while_there_is_no_leader() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        ClusterAgent[] servers = await cluster.StartServersAsync(3);
        ClusterAgent staying = await cluster.StartClientAsync(servers, """-hcl=datacenter_groups { global = ["*"] }""");
        ClusterAgent failing = await cluster.StartClientAsync(servers);
        foreach (ClusterAgent client in new[] { staying, failing })
            (await client.Api.Put("/v1/agent/service/register", """{"Name":"web"}""")).Expect(200);
        await cluster.UntilAsync(async () => (await ResolveAsync()).Length == 2, "both instances");

        foreach (ClusterAgent agent in servers[1..].Append(failing)) await agent.KillAsync();
        await cluster.UntilMemberAsync(staying, failing, GossipStatus.Failed);
        Assert.EndsWith($" {staying.Address}", Assert.Single(await ResolveAsync()), StringComparison.Ordinal);

        async Task<string[]> ResolveAsync() => (await staying.QueryDnsAsync("web.service.global.consul", "A", token: "")).Answers;
    });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public Task Silent_member_is_retained_then_omitted_and_returns(bool isFrozen) => RunAsync(async federation =>
    {
        VirtualCluster cluster = federation.Cluster;
        await federation.RegisterAsync("nyc", "db");
        (await federation.GetAsync("/v1/health/service/db?dc=global")).Expect(200);
        Task<AgentResponse> blocking = federation.GetAsync($"{Web}&index={(await federation.GetAsync(Web)).Index}");
        await cluster.Delay(TimeSpan.FromSeconds(1));
        TimeSpan start = cluster.Elapsed;
        Silence(federation, isFrozen);

        await cluster.UntilAsync(
            async () =>
            {
                AgentResponse db = await federation.WithinSecondAsync(() => federation.GetAsync("/v1/health/service/db?dc=global"));
                DnsMessage name = await federation.WithinSecondAsync(() => federation.ResolveAsync("db.service.global.consul"));
                Assert.True(db.Status == 500 || ListDatacenters(db) == "nyc");
                Assert.True(name.Code == "SERVFAIL" || name.Answers.Length == 1);
                return db.Status == 500 && blocking.IsCompleted;
            },
            "nyc to be omitted");

        // The fetch fails after the keepalive between the servers and one new dial, which each take up to 10 s.
        Assert.InRange((cluster.Elapsed - start).TotalSeconds, 30, 53);
        AgentResponse partial = await blocking;
        Assert.Equal(("ams fra", "nyc"), (ListDatacenters(partial), partial.Headers[MissingHeader]));
        Assert.Contains("lacks nyc", partial.Headers["X-Consul-Warning"], StringComparison.Ordinal);
        Assert.All((await federation.ResolveAsync("web.service.global.consul")).Answers, static each => Assert.Contains(" 0 IN A", each));
        Assert.True(await CountAsync(federation.Client, "consul_datacenter_group_missing", "group=\"global\"", "member=\"nyc\"") > 0);
        Assert.Contains("group global on ams-client omit nyc", await federation.DiagnoseAsync(), StringComparison.Ordinal);

        blocking = federation.GetAsync($"{Web}&index={partial.Index}&wait=10m");
        await cluster.Delay(TimeSpan.FromMinutes(3));
        Assert.False(blocking.IsCompleted);
        federation.Nyc.Resume();
        cluster.Network.Heal();
        await cluster.UntilAsync(async () => (await federation.GetAsync("/v1/status/leader?dc=nyc")).Status == 200, "a route to nyc");
        start = cluster.Elapsed;
        Assert.Equal("ams fra nyc", ListDatacenters(await blocking));
        Assert.InRange((cluster.Elapsed - start).TotalSeconds, 0, 10);
        Assert.DoesNotContain("datacenter group", await federation.DiagnoseAsync(), StringComparison.Ordinal);
    });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public Task Uncached_silent_member_delays_one_lookup_and_never_empties_a_result(bool isFrozen) => RunAsync(async federation =>
    {
        await federation.RegisterAsync("nyc", "db");
        await federation.RegisterAsync("fra", "db", "critical");
        Silence(federation, isFrozen);

        AgentResponse first = await federation.WithinSecondAsync(() => federation.GetAsync(Web));
        Assert.Equal(("ams fra", "nyc"), (ListDatacenters(first), first.Headers[MissingHeader]));
        TimeSpan start = federation.Cluster.Elapsed;
        Assert.Equal(2, (await federation.ResolveAsync("web.service.global.consul")).Answers.Length);
        Assert.Equal(start, federation.Cluster.Elapsed);

        string[] emptied = ["/v1/health/service/db?passing", "/v1/catalog/service/db?tag=nyc", "/v1/health/state/warning?stale"];
        foreach (string path in emptied)
        {
            AgentResponse failed = (await federation.WithinSecondAsync(() => federation.GetAsync($"{path}&dc=global"))).Expect(500);
            Assert.Equal("nyc", failed.Headers[MissingHeader]);
            Assert.Contains("lacks nyc", failed.Text, StringComparison.Ordinal);
        }

        Assert.Equal("SERVFAIL", (await federation.WithinSecondAsync(() => federation.ResolveAsync("db.service.global.consul"))).Code);
        Assert.Equal("NXDOMAIN", (await federation.WithinSecondAsync(() => federation.ResolveAsync("db.service.eu.consul"))).Code);
    });

    [Fact]
    public Task Cached_dns_response_follows_a_members_absence() => RunAsync(async federation =>
    {
        // Only the responses for the agent's DNS token are cached.
        (await federation.Client.Api.Put($"/v1/agent/token/dns?token={Root}", $$"""{"Token": "{{federation.Reader}}"}""")).Expect(200);
        Task UntilTtlsAsync(string ttls) => federation.Cluster.UntilAsync(
            async () => ttls == string.Join(' ', (await federation.Client.QueryDnsAsync("web.service.global.consul", "A", ""))
                .Answers.Select(static record => record.Split(' ')[1])),
            $"the TTLs {ttls}");

        await UntilTtlsAsync("5 5 5");
        federation.Nyc.Pause();
        await UntilTtlsAsync("0 0");
        federation.Nyc.Resume();
        await UntilTtlsAsync("5 5 5");
    });

    [Fact]
    public Task Wildcard_keeps_a_datacenter_that_a_restarted_server_has_forgotten_and_drops_it_later() => RunAsync(async federation =>
    {
        VirtualCluster cluster = federation.Cluster;
        await federation.RegisterAsync("nyc", "db");
        Assert.Equal("ams fra nyc", ListDatacenters(await federation.GetAsync(Web)));
        await federation.Nyc.KillAsync();
        await federation.Fra.KillAsync();
        await federation.Ams.KillAsync();
        await federation.Ams.StartAsync();
        await cluster.UntilAsync(
            async () => (await federation.GetAsync("/v1/catalog/datacenters?stale")) is { Status: 200 } list && list.Json.GetArrayLength() == 1,
            "ams to list only itself");

        await cluster.Delay(TimeSpan.FromMinutes(1));
        Assert.Equal("SERVFAIL", (await federation.ResolveAsync("db.service.global.consul")).Code);
        await cluster.Delay(TimeSpan.FromMinutes(11));
        Assert.Equal("NXDOMAIN", (await federation.ResolveAsync("db.service.global.consul")).Code);

        Task<AgentResponse> blocking = federation.GetAsync($"{Web}&index={(await federation.GetAsync(Web)).Index}");
        await federation.Nyc.StartAsync();
        await cluster.UntilAsync(() => Task.FromResult(blocking.IsCompleted), "the query to wake for a datacenter that has joined");
        Assert.Equal("ams nyc", ListDatacenters(await blocking));
    });

    [Fact]
    public Task Frozen_local_servers_delay_no_cached_lookup_by_more_than_a_second() => RunAsync(async federation =>
    {
        (await federation.GetAsync(Web)).Expect(200);
        await federation.Cluster.Delay(TimeSpan.FromMinutes(1));
        federation.Ams.Pause();
        Assert.Equal("ams fra nyc", ListDatacenters(await federation.WithinSecondAsync(() => federation.GetAsync(Web))));
        await federation.Cluster.UntilAsync(
            async () => (await federation.WithinSecondAsync(() => federation.GetAsync(Web))).Status == 500, "all members to be omitted");
    });

    private static void Silence(Federation federation, bool isFrozen)
    {
        if (isFrozen) federation.Nyc.Pause();
        else federation.Cluster.Network.Partition(federation.Nyc);
    }
}
