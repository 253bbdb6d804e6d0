namespace Consul.Fast.Cluster.Tests;

/// <summary>Servers join and leave their own cluster, and stay out of any other.</summary>
public sealed class MembershipTests
{
    private const string FastElections = "-hcl=performance { raft_multiplier = 1 }";

    [Fact]
    public Task Joining_server_is_promoted_to_voter_and_leaving_server_is_removed() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        await cluster.StartServersAsync(3, FastElections);
        ClusterAgent leader = await cluster.AgreeOnLeaderAsync(3);
        ClusterAgent fourth = await StartServerAsync(cluster, "s4", $"-retry-join={leader.Address}");
        await cluster.AgreeOnLeaderAsync(4);
        await cluster.UntilVotersAsync(fourth, 4);
        await fourth.LeaveAsync();
        Assert.DoesNotContain("failed to leave raft configuration gracefully", fourth.Log, StringComparison.Ordinal);
        await cluster.AgreeOnLeaderAsync(3);
        await cluster.UntilHealthAsync(leader, fourth, null);
        await fourth.StartAsync();
        await cluster.AgreeOnLeaderAsync(4);
        await cluster.UntilVotersAsync(leader, 4);
    });

    [Theory]
    [InlineData(null)]
    [InlineData("-join={0}")]
    [InlineData("-dev -datacenter=dc2 -join-wan={0}")]
    public Task Development_agent_leaves_immediately_only_if_alone(string? otherFlags) => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        ClusterAgent agent = cluster.Add("dev", "-dev");
        await agent.StartAsync();
        if (otherFlags is not null) await cluster.Add("other", string.Format(null, otherFlags, agent.Address).Split(' ')).StartAsync();
        await cluster.Delay(TimeSpan.FromSeconds(1));

        TimeSpan start = cluster.Elapsed;
        await agent.LeaveAsync();

        double seconds = (cluster.Elapsed - start).TotalSeconds;
        Assert.True(otherFlags is null ? seconds < 0.5 : seconds >= 11, $"the leave took {seconds} s");
    });

    [Fact]
    public Task Wiped_server_that_bootstraps_alone_cannot_join_its_old_cluster() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        ClusterAgent wiped = (await cluster.StartServersAsync(3, FastElections))[0];
        await cluster.PutAsync(wiped, "whose", "ours");
        await wiped.KillAsync();
        // Until its removal, a server with the same name and address would be taken for the old peer.
        ClusterAgent leader = await cluster.AgreeOnLeaderAsync(2);
        Directory.Delete(wiped.DataDirectory, recursive: true);
        // Without a join address, the server cannot find the cluster before it bootstraps.
        wiped.Flags.Clear();
        wiped.Flags.AddRange(["-server", "-bootstrap-expect=1", FastElections]);
        await wiped.StartAsync();
        await cluster.PutAsync(wiped, "alone", "yes");
        // The join is rejected only if both sides have published their cluster IDs.
        string otherId = await WaitForClusterIdAsync(cluster, wiped);
        await WaitForClusterIdAsync(cluster, leader);

        (await wiped.Api.Put($"/v1/agent/join/{leader.Address}")).Expect(500);
        await cluster.PutAsync(leader, "later", "ours");
        Assert.Single(await wiped.GetRaftServersAsync());
        (await wiped.Api.Get("/v1/kv/whose")).Expect(404);
        (await leader.Api.Get("/v1/kv/alone")).Expect(404);
        await cluster.UntilAsync(
            () => Task.FromResult(leader.Log.Split('\n').Any(line => line.Contains("[ERROR]") && line.Contains(otherId))),
            "the leader to log the other cluster's ID");
    });

    [Fact]
    public Task Restored_cluster_accepts_new_servers_and_servers_that_missed_the_restore() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        ClusterAgent other = (await cluster.StartServersAsync(1, FastElections))[0];
        await cluster.PutAsync(other, "whose", "theirs");
        byte[] snapshot = (await other.Api.Get("/v1/snapshot")).Expect(200).Body;
        await other.StopAsync();
        foreach (ClusterAgent server in await cluster.StartServersAsync(3, FastElections)) await WaitForClusterIdAsync(cluster, server);
        ClusterAgent leader = await cluster.AgreeOnLeaderAsync(3);
        string id = await WaitForClusterIdAsync(cluster, leader);
        ClusterAgent absent = cluster.FindFollower(leader);
        await absent.KillAsync();

        (await leader.Api.Put("/v1/snapshot", snapshot)).Expect(200);
        await absent.StartAsync();
        ClusterAgent late = await StartServerAsync(cluster, "late", $"-retry-join={leader.Address}");
        await cluster.UntilAppliedAsync("whose", "theirs");
        Assert.Equal((id, id), (await WaitForClusterIdAsync(cluster, late), await WaitForClusterIdAsync(cluster, absent)));
        await cluster.UntilVotersAsync(leader, 4);
    });

    private static async Task<ClusterAgent> StartServerAsync(VirtualCluster cluster, string name, string join)
    {
        ClusterAgent server = cluster.Add(name, "-server", FastElections, join);
        await server.StartAsync();
        return server;
    }

    /// <summary>A server publishes its cluster ID only after it has written the ID to disk.</summary>
    private static async Task<string> WaitForClusterIdAsync(VirtualCluster cluster, ClusterAgent server)
    {
        string? id = null;
        await cluster.UntilAsync(
            async () => (await server.Api.Get("/v1/agent/self")).Expect(200).Json.GetProperty("Member").GetProperty("Tags")
                .TryGetProperty("cluster", out var tag) && (id = tag.GetString()) is { Length: > 0 },
            $"{server} to have a cluster ID");
        return id!;
    }
}
