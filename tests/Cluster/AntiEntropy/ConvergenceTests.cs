using System.Globalization;
using Consul.Fast.Cluster.Tests.Faults;

namespace Consul.Fast.Cluster.Tests.AntiEntropy;

/// <summary>Soon after an agent can reach a leader, the catalog equals the agent's state, whatever changed during a fault.</summary>
public sealed class ConvergenceTests
{
    private const string SeedsVariable = "CONSUL_FAST_SYNC_SEEDS";

    private static readonly TimeSpan s_limit = TimeSpan.FromSeconds(10);

    private static readonly string[] s_faults =
        ["rejected RPCs", "restart", "partition", "slow commits", "lost quorum", "restore", "missed restore", "force-leave"];

    public static TheoryData<int, string> Cases()
    {
        int count = int.Parse(Environment.GetEnvironmentVariable(SeedsVariable) ?? $"{s_faults.Length}", CultureInfo.InvariantCulture);
        TheoryData<int, string> cases = [];
        for (int seed = 0; seed < count; seed++) cases.Add(seed, s_faults[seed % s_faults.Length]);
        return cases;
    }

    [Theory]
    [MemberData(nameof(Cases))]
    public Task Catalog_equals_the_agent_soon_after_a_fault(int seed, string fault) => VirtualCluster.RunAsync(seed, async cluster =>
    {
        var random = new Random(seed);
        ClusterAgent[] servers = await cluster.StartServersAsync(3);
        ClusterAgent client = await cluster.StartClientAsync(servers, """-hcl=limits { rpc_client_timeout = "8s" }""");
        RandomRegistrations[] hosts = [new(cluster, client, random.Next()), new(cluster, servers[0], random.Next())];
        await ChangeAsync(hosts, seconds: 4);
        foreach (double seconds in new[] { random.Between(1, 10), random.Between(28, 35) })
        {
            await InjectAsync(fault, cluster, client, () => ChangeAsync(hosts, seconds));
            cluster.Network.Heal();
            await Task.WhenAll(hosts.Select(static host => host.ExpectConvergenceAsync(s_limit)));
        }
    });

    [Fact]
    public Task Sync_does_not_wait_for_a_server_that_stays_silent() => VirtualCluster.RunAsync(Samples.Seed, async cluster =>
    {
        ClusterAgent[] servers = await cluster.StartServersAsync(3);
        var host = new RandomRegistrations(cluster, await cluster.StartClientAsync(servers), Samples.Seed);
        foreach (ClusterAgent server in servers)
        {
            await host.ChangeAsync(seconds: 4);
            server.Pause();
            await host.ChangeAsync(seconds: 12);
            await host.ExpectConvergenceAsync(s_limit);
            server.Resume();
            await cluster.AgreeOnLeaderAsync(peers: 3);
            await cluster.UntilVotersAsync(server, 3);
        }
    });

    [Fact]
    public Task Stalled_Raft_log_does_not_expire_a_TTL() => VirtualCluster.RunAsync(Samples.Seed, async cluster =>
    {
        ClusterAgent server = (await cluster.StartServersAsync(1))[0];
        (await server.Api.Put("/v1/agent/check/register", """{"Name":"beat","TTL":"5s"}""")).Expect(200);
        server.DiskDelay = TimeSpan.FromSeconds(20);
        for (int i = 0; i < 5; i++)
        {
            (await server.Api.Put("/v1/agent/check/pass/beat")).Expect(200);
            await cluster.Delay(TimeSpan.FromSeconds(2.5));
            Assert.Equal("passing", (await server.Api.Get("/v1/agent/checks")).Json.GetProperty("beat").GetProperty("Status").GetString());
        }
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task Agent_that_has_left_stays_out_of_the_catalog(bool isServer) => VirtualCluster.RunAsync(Samples.Seed, async cluster =>
    {
        ClusterAgent[] servers = await cluster.StartServersAsync(3);
        ClusterAgent leader = await cluster.FindLeaderAsync(servers[0]);
        ClusterAgent agent = isServer ? cluster.FindFollower(leader) : await cluster.StartClientAsync(servers);
        Task changes = new RandomRegistrations(cluster, agent, Samples.Seed).ChangeAsync(seconds: 15);
        await cluster.Delay(TimeSpan.FromSeconds(4));
        (await agent.Api.Put("/v1/agent/leave")).Expect(200);
        await changes;
        Assert.Equal("null", (await leader.Api.Get($"/v1/catalog/node/{agent}")).Text.Trim());
    });

    private static Task ChangeAsync(RandomRegistrations[] hosts, double seconds) =>
        Task.WhenAll(hosts.Select(host => host.ChangeAsync(seconds)));

    private static async Task InjectAsync(string fault, VirtualCluster cluster, ClusterAgent client, Func<Task> change)
    {
        ClusterAgent[] servers = cluster.RunningServers();
        byte[]? snapshot = fault is "restore" or "missed restore" ? (await servers[0].Api.Get("/v1/snapshot")).Expect(200).Body : null;
        if (fault is "rejected RPCs" or "restart") cluster.Network.RejectRpcs(client);
        if (fault == "partition") cluster.Network.Partition(client, servers[0]);
        if (fault == "lost quorum") await Task.WhenAll(servers[1..].Select(static server => server.KillAsync()));
        if (fault == "slow commits") Array.ForEach(servers, static server => server.DiskDelay = TimeSpan.FromSeconds(9));

        await change();

        if (fault == "slow commits") Array.ForEach(servers, static server => server.DiskDelay = TimeSpan.Zero);
        if (fault == "lost quorum") await Task.WhenAll(servers[1..].Select(static server => server.StartAsync()));
        if (fault is "missed restore" or "force-leave") client.Pause();
        if (fault == "missed restore") cluster.Network.Partition(client);
        if (snapshot is not null) (await servers[0].Api.Put("/v1/snapshot", snapshot)).Expect(200);
        if (fault is "missed restore" or "force-leave") await cluster.UntilMemberAsync(servers[0], client, GossipStatus.Failed);
        if (fault == "force-leave")
        {
            (await servers[0].Api.Put($"/v1/agent/force-leave/{client}")).Expect(200);
            await cluster.UntilHealthAsync(servers[0], client, status: null);
        }

        client.Resume();
        if (fault != "restart") return;
        await client.KillAsync();
        await client.StartAsync();
        await cluster.Delay(TimeSpan.FromSeconds(18));
    }
}
