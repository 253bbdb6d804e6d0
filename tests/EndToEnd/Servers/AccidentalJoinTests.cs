using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>Clusters that are joined by accident do not merge. Each retains its data and logs both cluster IDs.</summary>
[StartsFirst]
public sealed class AccidentalJoinTests
{
    [Fact]
    public async Task Clusters_joined_by_a_stray_address_do_not_merge()
    {
        using ServerGroup ours = await ServerGroup.FoundAsync(1);
        using ServerGroup theirs = await ServerGroup.FoundAsync(1);
        (Agent a, Agent b) = (ours.Running[0], theirs.Running[0]);
        await ServerGroup.PutAsync(a, "whose", "ours");
        await ServerGroup.PutAsync(b, "whose", "theirs");
        await HaveClusterIdsAsync(a, b);
        string rejection = $"part of wrong cluster '{await ClusterAsync(b)}' (expected '{await ClusterAsync(a)}')";
        AgentResponse join = await a.Api.Put($"/v1/agent/join/{b.LanAddress}");
        Assert.Equal(500, join.Status);
        Assert.Contains(rejection, join.Text, StringComparison.Ordinal);
        string counterpart = $"part of wrong cluster '{await ClusterAsync(a)}' (expected '{await ClusterAsync(b)}')";
        await Until.True(() => IsError(a, rejection) && IsError(b, counterpart), "both servers report it");

        // A client configured to join both clusters joins only one and does not bridge them.
        using var clients = new Cluster();
        Agent client = await clients.ClientAsync("c1", "", $"-retry-join={a.LanAddress}", $"-retry-join={b.LanAddress}");
        await Until.True(() => client.Output.Contains("part of wrong cluster"), "the client reports it as well");
        await Until.True(async () => (await client.Api.Get("/v1/kv/whose?raw")).Status == 200, "the client has a server");
        foreach ((Agent server, string data) in new[] { (a, "ours"), (b, "theirs") })
        {
            Assert.Single(await ServerGroup.PeersAsync(server));
            Assert.Equal(data, (await server.Api.Get("/v1/kv/whose?raw")).Text);
        }
    }

    [Fact]
    public async Task Wiped_server_that_bootstraps_alone_cannot_join_its_old_cluster()
    {
        using var group = new ServerGroup();
        for (int n = 1; n <= 3; n++) group.Launch($"s{n}", "\"bootstrap_expect\":3");
        await ServerGroup.PutAsync(await group.AgreesAsync(3), "whose", "ours");
        // The first server has no join address, so it cannot find the cluster before it bootstraps.
        Agent stranger = group.Running[0];
        await group.KillAsync(stranger);
        // Wait for the removal; until then, a server with the same name and address would be taken for the old peer.
        Agent leader = await group.AgreesAsync(2);
        Directory.Delete(stranger.DataDir, recursive: true);
        string config = await File.ReadAllTextAsync(stranger.ConfigFile);
        await File.WriteAllTextAsync(stranger.ConfigFile, config.Replace("\"bootstrap_expect\":3", "\"bootstrap_expect\":1", StringComparison.Ordinal));
        stranger.Start();
        await stranger.WaitForLeader();
        await ServerGroup.PutAsync(stranger, "alone", "yes");
        // The join is rejected only if both sides have published their cluster IDs.
        await HaveClusterIdsAsync(stranger, leader);
        Assert.Equal(500, (await stranger.Api.Put($"/v1/agent/join/{leader.LanAddress}")).Status);
        await ServerGroup.PutAsync(leader, "later", "ours");
        Assert.Single(await ServerGroup.PeersAsync(stranger));
        Assert.Equal(404, (await stranger.Api.Get("/v1/kv/whose")).Status);
        Assert.Equal(404, (await leader.Api.Get("/v1/kv/alone")).Status);
        string strangerCluster = await ClusterAsync(stranger);
        await Until.True(() => IsError(leader, strangerCluster), "the leader logs the other cluster's ID");
    }

    [Fact]
    public async Task Restored_cluster_accepts_new_servers_and_servers_that_missed_the_restore()
    {
        using ServerGroup theirs = await ServerGroup.FoundAsync(1);
        await ServerGroup.PutAsync(theirs.Running[0], "whose", "theirs");
        byte[] archive = (await theirs.Running[0].Api.Get("/v1/snapshot")).Expect(200).Body;
        using ServerGroup ours = await ServerGroup.FoundAsync(3);
        Agent leader = await ours.AgreesAsync(3);
        await HaveClusterIdsAsync([.. ours.Running]);
        string cluster = await ClusterAsync(leader);
        Agent absent = ours.Follower(leader);
        await ours.KillAsync(absent);
        (await leader.Api.Put("/v1/snapshot", archive)).Expect(200);
        ours.Restart(absent);
        Agent late = ours.Launch("s4");
        await ours.HaveAsync("whose", "theirs");
        await Until.True(async () => await ClusterAsync(late) == cluster, "the new server belongs to the cluster", TimeSpan.FromSeconds(70));
        await Until.True(async () => await ClusterAsync(absent) == cluster, "the restarted server belongs to the cluster");
        await Until.True(async () => (await ServerGroup.ConfigurationAsync(leader)).Values.Count(IsVoter) == 4, "all have a vote");

        static bool IsVoter(System.Text.Json.JsonElement server) => server.GetProperty("Voter").GetBoolean();
    }

    /// <summary>A server publishes its cluster ID only after it has written the ID to disk.</summary>
    private static async Task HaveClusterIdsAsync(params Agent[] servers)
    {
        foreach (Agent server in servers) await Until.True(async () => await ClusterAsync(server) != "", $"{server.Name} has a cluster ID");
    }

    /// <summary>Returns the server's cluster ID, or an empty string if it has none.</summary>
    private static async Task<string> ClusterAsync(Agent server) =>
        (await server.Api.Get("/v1/agent/self")).Expect(200).Json.GetProperty("Member").GetProperty("Tags").TryGetProperty("cluster", out var id)
            ? id.GetString()! : "";

    private static bool IsError(Agent agent, string text) => agent.Output.Text.Split('\n')
        .Any(line => line.Contains("[ERROR]", StringComparison.Ordinal) && line.Contains(text, StringComparison.Ordinal));
}
