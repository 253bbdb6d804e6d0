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

    [Fact]
    public Task Empty_result_of_a_missing_member_stays_empty_and_a_wakeup_has_the_member_again() => RunAsync(async federation =>
    {
        const string Services = "/v1/catalog/services?dc=global";
        await federation.RegisterAsync("nyc", "db", "critical");
        string[] empty = ["/v1/health/service/idle?dc=global", "/v1/health/service/db?dc=global&passing"];
        foreach (string path in empty.Append(Web).Append(Services)) (await federation.GetAsync(path)).Expect(200);

        federation.Nyc.Pause();
        await federation.Cluster.Delay(TimeSpan.FromMinutes(2));

        foreach (string path in empty)
        {
            AgentResponse response = await federation.GetAsync(path);
            Assert.Equal(("", "nyc"), (ListDatacenters(response), response.Headers[MissingHeader]));
        }

        (await federation.GetAsync("/v1/health/service/db?dc=global")).Expect(500);
        Assert.Equal("ams fra", ListDatacenters(await federation.GetAsync(Web)));
        Task<AgentResponse> wakeup = federation.GetAsync($"{Services}&index={(await federation.GetAsync(Services)).Index}");
        federation.Nyc.Resume();
        (await wakeup).Expect(200);
        Assert.Equal("ams fra nyc", ListDatacenters(await federation.GetAsync(Web)));
    });

    [Fact]
    public Task Last_DNS_result_is_served_only_while_the_agent_reaches_no_server() => RunAsync(async federation =>
    {
        federation.Client.Flags.Add("""-hcl=dns_config { stale_if_error = "1h" }""");
        await federation.ReloadAsync("""far = ["nyc"]""");
        Assert.Equal((3, 1), (await CountAsync("global"), await CountAsync("far")));

        federation.Cluster.Network.Partition(federation.Client);
        await federation.Cluster.Delay(TimeSpan.FromMinutes(2));
        Assert.Equal((3, 1), (await CountAsync("global"), await CountAsync("far")));

        federation.Nyc.Pause();
        federation.Cluster.Network.Heal();
        await federation.Cluster.UntilAsync(async () => await CountAsync("global") == 2, "the current result");
        Assert.Equal(0, await CountAsync("far"));

        async Task<int> CountAsync(string group) => (await federation.ResolveAsync($"web.service.{group}.consul")).Answers.Length;
    });

    [Fact]
    public Task Lookup_leaves_a_members_server_that_has_lost_its_leader() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        ClusterAgent near = (await cluster.StartServersAsync(1, """-hcl=datacenter_groups { far = ["dc2"] }"""))[0];
        ClusterAgent[] servers = await cluster.StartServersAsync(
            3, "-datacenter=dc2", $"-retry-join-wan={near.Address}", "-hcl=autopilot { cleanup_dead_servers = false }");
        await cluster.UntilAsync(async () => (await near.Api.Get("/v1/agent/members?wan=1")).Json.GetArrayLength() == 4, "the WAN pool");

        // One of the rounds cuts off the server that holds the query.
        for (int round = 0; round < servers.Length; round++)
        {
            ClusterAgent[] others = [.. servers.Except([servers[round]])];
            await UntilListedAsync(others[0], port: 10 + round, TimeSpan.FromMinutes(1));
            foreach (ClusterAgent other in others) cluster.Network.CutLink(servers[round], other);
            await UntilListedAsync(others[0], port: 20 + round, TimeSpan.FromSeconds(30));
            cluster.Network.Heal();
            await cluster.UntilAsync(async () => (await servers[round].Api.Get("/v1/operator/autopilot/health")).Status == 200, "all servers");
        }

        foreach (ClusterAgent server in servers) cluster.Network.CutLink(server, servers[(Array.IndexOf(servers, server) + 1) % 3]);
        await cluster.Delay(TimeSpan.FromMinutes(1));
        Assert.Equal("dc2", ListDatacenters(await near.Api.Get("/v1/health/service/web?dc=far")));

        async Task UntilListedAsync(ClusterAgent server, int port, TimeSpan deadline)
        {
            TimeSpan start = cluster.Elapsed;
            string body = $$$"""{"Node": "app", "Address": "10.2.0.1", "Service": {"Service": "web", "Port": {{{port}}} }}""";
            await cluster.UntilAsync(async () => (await server.Api.Put("/v1/catalog/register", body)).Status == 200, "the registration");
            await cluster.UntilAsync(
                async () => (await near.Api.Get("/v1/health/service/web?dc=far")).Text.Contains($"\"Port\":{port}", StringComparison.Ordinal),
                $"port {port}", deadline - (cluster.Elapsed - start));
        }
    });

    private static void Silence(Federation federation, bool isFrozen)
    {
        if (isFrozen) federation.Nyc.Pause();
        else federation.Cluster.Network.Partition(federation.Nyc);
    }
}
