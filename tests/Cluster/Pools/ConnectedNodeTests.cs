using System.Text.Json;

namespace Consul.Fast.Cluster.Tests;

/// <summary>A node that stays connected to the majority keeps its session, which even a brief critical <c>serfHealth</c> ends.</summary>
public sealed class ConnectedNodeTests
{
    [Theory]
    [InlineData(1, 1)]
    [InlineData(2, 3)]
    public Task Returning_clients_end_no_other_session(int seed, int minority) => VirtualCluster.RunAsync(seed, async cluster =>
    {
        var random = new Random(seed);
        ClusterAgent[] servers = await cluster.StartServersAsync(1);
        for (int i = 0; i < 6; i++) await cluster.StartClientAsync(servers);
        ClusterAgent[] connected = [.. cluster.Agents.SkipLast(minority)];
        await CreateSessionsAsync(cluster, connected);
        foreach (int seconds in (int[])[22, random.Next(5, 20), random.Next(20, 60)])
        {
            cluster.Network.Partition(cluster.Agents.Except(connected));
            await cluster.Delay(TimeSpan.FromSeconds(seconds));
            cluster.Network.Heal();
            await cluster.Delay(TimeSpan.FromSeconds(30));
            await AssertSessionsAsync(connected);
        }
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task Returning_server_that_becomes_the_leader_ends_no_other_session(bool missesJoin) => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        ClusterAgent[] servers = await cluster.StartServersAsync(3, "-hcl=autopilot { cleanup_dead_servers = false }");
        ClusterAgent client = await cluster.StartClientAsync(servers);
        ClusterAgent leader = await cluster.FindLeaderAsync(servers[0]);
        ClusterAgent returning = cluster.FindFollower(leader);
        ClusterAgent[] connected = [.. cluster.Agents.Where(agent => agent != returning)];
        await CreateSessionsAsync(cluster, connected);
        JsonElement id = (await leader.GetRaftServersAsync())[returning.Name].GetProperty("ID");
        cluster.Network.Partition(returning);
        await cluster.UntilMemberAsync(returning, client, GossipStatus.Failed);
        if (missesJoin)
        {
            connected = [.. connected, await cluster.StartClientAsync([leader])];
            await CreateSessionsAsync(cluster, connected[^1]);
        }

        // Without UDP, Raft recovers long before gossip does.
        cluster.Network.LossRate = 1;
        cluster.Network.Heal();
        await cluster.UntilAsync(
            async () => (await leader.Api.Post($"/v1/operator/raft/transfer-leader?id={id}", "")).Status == 200, "the transfer");
        await cluster.Delay(TimeSpan.FromSeconds(1));
        cluster.Network.LossRate = 0;
        await cluster.UntilMemberAsync(returning, client, GossipStatus.Alive);
        Assert.Same(returning, await cluster.AgreeOnLeaderAsync(3));
        await AssertSessionsAsync(connected);
    });

    [Fact]
    public Task Namesake_that_leaves_ends_no_session() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        ClusterAgent[] servers = await cluster.StartServersAsync(1);
        ClusterAgent owner = await cluster.StartClientAsync(servers);
        (await owner.Api.Put("/v1/agent/service/register", """{"Name":"shop"}""")).Expect(200);
        await CreateSessionsAsync(cluster, owner);
        ClusterAgent namesake = await cluster.StartClientAsync(servers, $"-node={owner}");
        await cluster.Delay(TimeSpan.FromSeconds(10));
        await namesake.LeaveAsync();
        await cluster.Delay(TimeSpan.FromSeconds(5));

        await AssertSessionsAsync(owner);
        Assert.Equal(1, (await owner.Api.Get("/v1/health/service/shop?passing")).Expect(200).Json.GetArrayLength());
        Assert.Contains("Leaving without a broadcast", namesake.Log, StringComparison.Ordinal);
        await owner.LeaveAsync();
        await cluster.UntilMemberAsync(servers[0], owner, GossipStatus.Left);
    });

    private static async Task CreateSessionsAsync(VirtualCluster cluster, params ClusterAgent[] agents)
    {
        foreach (ClusterAgent agent in agents)
        {
            await cluster.UntilHealthAsync(agent, agent, "passing");
            (await agent.Api.Put("/v1/session/create", "{}")).Expect(200);
        }
    }

    private static async Task AssertSessionsAsync(params ClusterAgent[] agents) => Assert.Equal(
        agents.Select(static agent => agent.Name).Order(),
        (await agents[0].Api.Get("/v1/session/list")).Expect(200).Json.EnumerateArray()
            .Select(static session => session.GetProperty("Node").GetString()!).Order());
}
