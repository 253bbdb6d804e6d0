using System.Text.Json;

namespace Consul.Fast.Cluster.Tests;

/// <summary>Servers die, restart, move and lose their data.</summary>
public sealed class ServerLossTests
{
    private const string FastElections = "-hcl=performance { raft_multiplier = 1 }";

    /// <summary>Keeps Autopilot from removing a dead server.</summary>
    private const string MinQuorum = "-hcl=autopilot { min_quorum = 3 }";

    [Fact]
    public Task Three_servers_survive_the_death_of_their_leader() => RunAsync(async (cluster, leader) =>
    {
        await cluster.PutAsync(cluster.FindFollower(leader), "before", "1");
        await cluster.UntilAppliedAsync("before", "1");
        // Wait for the registration first: a member that is not in the catalog cannot become critical there.
        await cluster.UntilHealthAsync(leader, leader, "passing");
        await leader.KillAsync();
        // An election starts within two seconds. A second one is needed if both timers fire in the same step and split the vote.
        ClusterAgent next = await cluster.AgreeOnLeaderAsync(3, TimeSpan.FromSeconds(4.5));
        await cluster.PutAsync(cluster.FindFollower(next), "after", "2");
        await cluster.UntilHealthAsync(next, leader, "critical");
        await leader.StartAsync();
        Assert.Same(next, await cluster.AgreeOnLeaderAsync(3));
        await cluster.UntilAppliedAsync("after", "2");
        await cluster.UntilAppliedAsync("before", "1");
        await cluster.UntilHealthAsync(next, leader, "passing");
    });

    [Fact]
    public Task Follower_restart_causes_no_election() => RunAsync(async (cluster, leader) =>
    {
        string term = await leader.GetRaftStatAsync("term");
        ClusterAgent follower = cluster.FindFollower(leader);
        await follower.StopAsync();
        await cluster.PutAsync(leader, "meanwhile", "1");
        await follower.StartAsync();
        Assert.Same(leader, await cluster.AgreeOnLeaderAsync(3));
        await cluster.UntilAppliedAsync("meanwhile", "1");
        foreach (ClusterAgent server in cluster.Agents) Assert.Equal(term, await server.GetRaftStatAsync("term"));
        Assert.Equal(("Leader", "2", "0"), await GetStatsAsync(leader));
        // No time passes between a message and its effects, so the last contact would be zero.
        cluster.Network.Partition(follower);
        await cluster.Delay(TimeSpan.FromMilliseconds(10));
        (string state, string peers, string contact) = await GetStatsAsync(follower);
        Assert.Equal(("Follower", "2"), (state, peers));
        Assert.Matches("^[0-9.]+(µs|ms|s)$", contact);

        static async Task<(string, string, string)> GetStatsAsync(ClusterAgent server) =>
            (await server.GetRaftStatAsync("state"), await server.GetRaftStatAsync("num_peers"), await server.GetRaftStatAsync("last_contact"));
    });

    [Fact]
    public Task Server_with_a_new_address_remains_a_voter() => RunAsync(async (cluster, leader) =>
    {
        ClusterAgent old = cluster.FindFollower(leader);
        await old.KillAsync();
        // The same name selects the same data directory.
        ClusterAgent moved = cluster.Add(old.Name, [.. old.Flags]);
        await moved.StartAsync();
        // Gossip allows a name to move to a new address only after its owner has been dead for 30 seconds.
        await cluster.AgreeOnLeaderAsync(3, TimeSpan.FromSeconds(90));
        await cluster.UntilAsync(
            async () => (await leader.Api.Get("/v1/status/peers")).Text.Contains($"{moved.Address}:8300", StringComparison.Ordinal),
            "the new address in the configuration");
        Assert.True((await leader.GetRaftServersAsync())[moved.Name].GetProperty("Voter").GetBoolean());
        // With the third server down, the moved server is needed for quorum.
        await cluster.RunningServers().First(server => server != leader && server != moved).KillAsync();
        await cluster.PutAsync(leader, "after", "1");
        await cluster.UntilAppliedAsync("after", "1");
    });

    [Fact]
    public Task All_servers_killed_at_once_come_back_with_their_data() => RunAsync(async (cluster, _) =>
    {
        await cluster.PutAsync(cluster.Agents[0], "before", "1");
        await Task.WhenAll(cluster.Agents.Select(static server => server.KillAsync()));
        foreach (ClusterAgent server in cluster.Agents) await server.StartAsync();
        await cluster.AgreeOnLeaderAsync(3);
        await cluster.PutAsync(cluster.Agents[1], "after", "2");
        await cluster.UntilAppliedAsync("before", "1");
        await cluster.UntilAppliedAsync("after", "2");
    });

    [Fact]
    public Task Sole_survivor_recovers_with_a_peers_file() => RunAsync(async (cluster, leader) =>
    {
        await cluster.PutAsync(leader, "before", "1");
        await cluster.UntilAppliedAsync("before", "1");
        ClusterAgent survivor = cluster.FindFollower(leader);
        string id = (await survivor.GetRaftServersAsync())[survivor.Name].GetProperty("ID").GetString()!;
        foreach (ClusterAgent server in cluster.Agents) await server.KillAsync();
        string peersFile = Path.Combine(survivor.DataDirectory, "raft", "peers.json");
        await File.WriteAllTextAsync(peersFile, $$"""[{"id":"{{id}}","address":"{{survivor.Address}}:8300","non_voter":false}]""");
        await survivor.StartAsync();
        await cluster.AgreeOnLeaderAsync(1);
        Assert.False(File.Exists(peersFile));
        await cluster.PutAsync(survivor, "after", "2");
        await cluster.UntilAppliedAsync("before", "1");
    });

    [Fact]
    public Task Server_without_its_data_is_sent_a_snapshot() => RunAsync(
        async (cluster, leader) =>
        {
            ClusterAgent wiped = cluster.FindFollower(leader);
            await wiped.KillAsync();
            for (int n = 0; n < 300; n++) await cluster.PutAsync(leader, $"many/{n}", new string('x', 100));
            await cluster.UntilAsync(async () => await leader.GetRaftStatAsync("last_snapshot_index") != "0", "a snapshot of the leader");
            Directory.Delete(Path.Combine(wiped.DataDirectory, "raft"), recursive: true);
            await wiped.StartAsync();
            await cluster.AgreeOnLeaderAsync(3);
            await cluster.PutAsync(leader, "after", "1");
            await cluster.UntilAppliedAsync("after", "1");
            AgentResponse keys = (await wiped.Api.Get("/v1/kv/many?recurse&stale")).Expect(200);
            Assert.Equal((await leader.Api.Get("/v1/kv/many?recurse&stale")).Text, keys.Text);
            Assert.Equal(300, keys.Json.GetArrayLength());
            Assert.NotEqual("0", await wiped.GetRaftStatAsync("last_snapshot_index"));
        },
        """-hcl=raft_snapshot_threshold = 50 raft_snapshot_interval = "200ms" raft_trailing_logs = 10""");

    [Fact]
    public Task Dead_server_is_removed_once_min_quorum_allows_it() => RunAsync(async (cluster, leader) =>
    {
        const string Health = "/v1/operator/autopilot/health";
        Assert.Equal(1, (await leader.Api.Get(Health)).Expect(200).Json.GetProperty("FailureTolerance").GetInt32());
        ClusterAgent dead = cluster.FindFollower(leader);
        await dead.KillAsync();
        await cluster.UntilAsync(async () => (await leader.Api.Get(Health)).Status == 429, "an unhealthy server");
        JsonElement state = (await cluster.FindFollower(leader).Api.Get("/v1/operator/autopilot/state")).Expect(200).Json;
        Assert.Equal((false, 0), (state.GetProperty("Healthy").GetBoolean(), state.GetProperty("FailureTolerance").GetInt32()));
        Assert.Equal(3, state.GetProperty("Voters").GetArrayLength());
        // Autopilot checks for dead servers every ten seconds, once gossip has detected the failure.
        await cluster.UntilMemberAsync(leader, dead, GossipStatus.Failed);
        await cluster.Delay(TimeSpan.FromSeconds(25));
        Assert.Contains(dead.Name, await leader.GetRaftServersAsync());

        await cluster.Add("s4", [.. leader.Flags]).StartAsync();
        await cluster.UntilAsync(async () => (await leader.GetRaftServersAsync()).ContainsKey("s4"), "the new server");
        await cluster.UntilAsync(async () => (await leader.GetRaftServersAsync()).Count == 3, "the removal", TimeSpan.FromSeconds(40));
        Dictionary<string, JsonElement> servers = await leader.GetRaftServersAsync();
        Assert.DoesNotContain(dead.Name, servers);
        Assert.All(servers.Values, static server => Assert.True(server.GetProperty("Voter").GetBoolean()));
        await cluster.UntilAsync(async () => (await leader.Api.Get(Health)).Status == 200, "all servers to be healthy again");
        await cluster.UntilMemberAsync(leader, dead, GossipStatus.Left);
        await cluster.UntilHealthAsync(leader, dead, null);
    });

    [Fact]
    public Task Key_survives_while_its_renewal_waits_for_a_leader_that_hangs() => RunAsync(async (cluster, leader) =>
    {
        ClusterAgent follower = cluster.FindFollower(leader);
        (await follower.Api.Put("/v1/kv/alive?ttl=3s", "up")).Expect(200);
        ulong created = await ReadCreateIndexAsync();
        leader.Pause();
        (await follower.Api.Put("/v1/kv/alive?ttl=1h", "up")).Expect(200);
        Assert.Equal(created, await ReadCreateIndexAsync());

        async Task<ulong> ReadCreateIndexAsync() =>
            (await follower.Api.Get("/v1/kv/alive")).Expect(200).Json[0].GetProperty("CreateIndex").GetUInt64();
    });

    /// <summary>Runs a test on three servers, and passes it their leader.</summary>
    private static Task RunAsync(Func<VirtualCluster, ClusterAgent, Task> test, params string[] flags) =>
        VirtualCluster.RunAsync(seed: 0, async cluster =>
        {
            await cluster.StartServersAsync(3, [FastElections, MinQuorum, .. flags]);
            await test(cluster, await cluster.AgreeOnLeaderAsync(3));
        });
}
