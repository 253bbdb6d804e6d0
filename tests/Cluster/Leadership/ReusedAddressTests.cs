namespace Consul.Fast.Cluster.Tests;

/// <summary>A server that has a peer's former address does not count as that peer.</summary>
public sealed class ReusedAddressTests
{
    private static readonly TimeSpan s_severalElections = TimeSpan.FromSeconds(8);

    [Fact]
    public Task Outdated_server_does_not_elect_itself() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        ClusterAgent[] servers = await cluster.StartVotersAsync(3);
        await servers[2].StopAsync();
        await cluster.PutAsync(servers[0], "missed", "1");
        await servers[..2].KillAllAsync();
        ClusterAgent outdated = await cluster.StartAtAsync(servers[2], servers[0].Address);
        await AssertNoElectionAsync(cluster);
        Assert.Contains($"now belongs to server {outdated.ReadNodeId()}, not to {servers[0].ReadNodeId()}", outdated.Log);

        await cluster.StartAtAsync(servers[0], servers[2].Address);
        await servers[1].StartAsync();
        await cluster.UntilHealedAsync();
        await cluster.UntilAppliedAsync("missed", "1");
    });

    [Fact]
    public Task Outdated_server_does_not_depose_the_leader() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        ClusterAgent[] servers = await cluster.StartVotersAsync(3);
        await servers[1..].KillAllAsync();
        await cluster.StartAtAsync(servers[1], ServerMoves.Host(8));
        await cluster.PutAsync(servers[0], "missed", "1");
        ulong term = servers[0].Server.Consensus.Status.Term;
        cluster.Network.Partition(servers[1]);
        await cluster.StartAtAsync(servers[2], servers[1].Address);
        await cluster.Delay(s_severalElections);
        cluster.Network.Heal();
        await cluster.UntilHealedAsync();
        await cluster.UntilAppliedAsync("missed", "1");
        Assert.Equal(term, servers[0].Server.Consensus.Status.Term);
    });

    [Fact]
    public Task Two_of_five_voters_are_no_quorum() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        ClusterAgent[] servers = await cluster.StartVotersAsync(5);
        await servers.KillAllAsync();
        await servers[0].StartAsync();
        // Its long timeouts keep the moved server from standing itself.
        await cluster.StartAtAsync(servers[1], servers[2].Address, "-hcl=performance { raft_multiplier = 10 }");
        await AssertNoElectionAsync(cluster);

        await servers[3].StartAsync();
        await cluster.PutAsync(servers[0], "after", "1");
    });

    [Fact]
    public Task Read_replica_does_not_vote_for_a_voter() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        ClusterAgent[] servers = await cluster.StartVotersAsync(3);
        ClusterAgent replica = cluster.Add(
            "replica", "-server", "-hcl=read_replica = true", ServerMoves.FastElections, $"-retry-join={servers[0].Address}");
        await replica.StartAsync();
        await cluster.AgreeOnLeaderAsync(4);
        await servers.Append(replica).KillAllAsync();
        await servers[0].StartAsync();
        await cluster.StartAtAsync(replica, servers[1].Address);
        await AssertNoElectionAsync(cluster);

        await servers[2].StartAsync();
        await cluster.PutAsync(servers[0], "after", "1");
    });

    [Theory]
    [InlineData(3, 1)]
    [InlineData(5, 2)]
    public Task Survivor_at_the_address_of_a_lost_server_does_not_prevent_a_recovery(int count, int survivors) =>
        VirtualCluster.RunAsync(seed: 0, async cluster =>
        {
            ClusterAgent[] servers = await cluster.StartVotersAsync(count);
            await servers.KillAllAsync();
            await cluster.StartAtAsync(servers[0], servers[^1].Address);
            foreach (ClusterAgent server in servers[1..survivors]) await server.StartAsync();
            await cluster.Delay(s_severalElections);
            string lost = string.Join('&', servers[survivors..].Select(static server => $"give-up={server.ReadNodeId()}"));
            (await cluster.RunningServers()[0].Api.Put($"/v1/operator/raft/recover?{lost}")).Expect(200);
            await cluster.UntilHealedAsync();
        });

    [Fact]
    public Task Survivor_does_not_count_as_the_former_owner_of_its_address_whom_gossip_still_lists() =>
        VirtualCluster.RunAsync(seed: 0, async cluster =>
        {
            ClusterAgent[] servers = await cluster.StartVotersAsync(3);
            ClusterAgent client = cluster.Add("client", $"-retry-join={servers[0].Address}");
            await client.StartAsync();
            await cluster.UntilMemberAsync(client, servers[1], GossipStatus.Alive);
            await servers.KillAllAsync();
            ClusterAgent survivor = await cluster.StartAtAsync(servers[0], servers[1].Address, $"-retry-join={client.Address}");
            await cluster.UntilMemberAsync(survivor, servers[1], GossipStatus.Alive);
            string recover = $"/v1/operator/raft/recover?give-up={servers[1].ReadNodeId()}&give-up={servers[2].ReadNodeId()}";
            Assert.Contains("wait until it is marked as failed", (await survivor.Api.Put(recover)).Expect(500).Text);

            foreach (ClusterAgent lost in servers[1..]) await cluster.UntilMemberAsync(survivor, lost, GossipStatus.Failed);
            (await survivor.Api.Put(recover)).Expect(200);
            await cluster.UntilHealedAsync();
        });

    [Fact]
    public Task Removed_server_neither_votes_for_a_lost_voter_nor_prevents_a_recovery() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        ClusterAgent[] servers = await cluster.StartVotersAsync(3);
        await servers[2].LeaveAsync();
        await cluster.AgreeOnLeaderAsync(2);
        await servers.KillAllAsync();
        await servers[0].StartAsync();
        await cluster.StartAtAsync(servers[2], servers[1].Address);
        await AssertNoElectionAsync(cluster);

        (await servers[0].Api.Put($"/v1/operator/raft/recover?give-up={servers[1].ReadNodeId()}")).Expect(200);
        await cluster.UntilHealedAsync();
    });

    /// <summary>Checks the terms, because a leader that reaches itself steps down immediately.</summary>
    private static async Task AssertNoElectionAsync(VirtualCluster cluster)
    {
        ulong[] terms = ListTerms();
        for (TimeSpan end = cluster.Elapsed + s_severalElections; cluster.Elapsed < end;)
        {
            await cluster.Delay(TimeSpan.FromMilliseconds(100));
            Assert.Equal(terms, ListTerms());
        }

        ulong[] ListTerms() => [.. cluster.RunningServers().Select(static server => server.Server.Consensus.Status.Term)];
    }
}
