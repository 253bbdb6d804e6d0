using System.Text.Json;

namespace Consul.Fast.Cluster.Tests;

/// <summary>A server that has lost its data elects no leader that lacks acknowledged writes.</summary>
public sealed class WipedVoterTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public Task Cluster_waits_for_the_only_server_with_the_latest_writes(bool keepsId) => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        (ClusterAgent holder, ClusterAgent wiped, ClusterAgent laggard) = await BlockElectionAsync(cluster, keepsId);
        Assert.Contains($"absent=\"{holder.Address}:8300 ({holder.ReadNodeId()})\"", laggard.Log, StringComparison.Ordinal);

        // The wiped server has not caught up, whatever it has stored meanwhile.
        await wiped.KillAsync();
        await wiped.StartAsync();
        await cluster.Delay(TimeSpan.FromSeconds(20));
        Assert.False(await laggard.Api.HasLeader());

        await holder.StartAsync();
        await cluster.UntilHealedAsync();
        await cluster.UntilAppliedAsync("latest", "1");
        Assert.False(wiped.Server.Consensus.Status.IsUnproven);
    });

    /// <summary>The wiped server cannot resolve a token, and passes the operator's requests on.</summary>
    [Theory]
    [InlineData(true, true)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [InlineData(false, false)]
    public Task Operator_gives_up_the_absent_server(bool keepsId, bool hasAcls) => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        (ClusterAgent holder, ClusterAgent wiped, ClusterAgent laggard) =
            await BlockElectionAsync(cluster, keepsId, hasAcls ? [AclCluster.Flag] : []);
        JsonElement[] servers = [.. (await wiped.Api.Get("/v1/operator/servers")).Expect(200).Json.EnumerateArray()];
        Assert.Equal([wiped.ReadNodeId()], servers.Where(static each => each.TryGetProperty("Unproven", out _)).Select(ReadId));
        string[] lost = [.. servers.Where(static each => !each.GetProperty("Answers").GetBoolean()).Select(ReadId)];
        Assert.Equal((true, keepsId ? 1 : 2), (lost.Contains(holder.ReadNodeId()), lost.Length));

        (await wiped.Api.Put($"/v1/operator/raft/recover?{string.Join('&', lost.Select(static id => $"give-up={id}"))}")).Expect(200);

        await cluster.UntilHealedAsync();
        (await laggard.Api.Get("/v1/kv/latest")).Expect(404);

        static string ReadId(JsonElement server) => server.GetProperty("ID").GetString()!;
    });

    [Fact]
    public Task Five_servers_heal_with_one_dead_and_one_wiped() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        ClusterAgent[] servers = await cluster.StartVotersAsync(5);
        await servers.KillAllAsync();
        foreach (ClusterAgent server in servers[2..].Append(servers[1].Wipe(keepsId: true))) await server.StartAsync();
        await cluster.PutAsync(servers[1], "after", "1");
        await cluster.UntilAppliedAsync("before", "1");
    });

    [Fact]
    public Task Server_that_has_caught_up_counts_after_its_restart() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        ClusterAgent[] servers = await cluster.StartVotersAsync(3);
        await servers[1].KillAsync();
        await servers[1].Wipe(keepsId: true).StartAsync();
        await cluster.UntilHealedAsync();
        await servers.KillAllAsync();
        foreach (ClusterAgent server in servers[1..]) await server.StartAsync();
        await cluster.PutAsync(servers[1], "later", "1");
    });

    private static async Task<(ClusterAgent Holder, ClusterAgent Wiped, ClusterAgent Laggard)> BlockElectionAsync(
        VirtualCluster cluster, bool keepsId, params string[] flags)
    {
        ClusterAgent[] servers = await cluster.StartVotersAsync(3, flags);
        (ClusterAgent holder, ClusterAgent wiped, ClusterAgent laggard) = (servers[0], servers[1], servers[2]);
        await laggard.KillAsync();
        await cluster.PutAsync(holder, "latest", "1");
        await servers[..2].KillAllAsync();
        await wiped.Wipe(keepsId).StartAsync();
        await laggard.StartAsync();
        await cluster.UntilLoggedAsync(laggard, "operator raft recover");
        await cluster.Delay(TimeSpan.FromSeconds(20));
        Assert.False(await laggard.Api.HasLeader());
        return (holder, wiped, laggard);
    }
}
