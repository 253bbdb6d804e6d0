using Consul.Fast.Storage.Records;

namespace Consul.Fast.Cluster.Tests;

/// <summary>The first leader chooses a new cluster's state level, and no later leader changes it.</summary>
public sealed class InitialLevelTests
{
    private const int Highest = StateFeature.SupportedLevel;

    [Theory]
    [InlineData("-log-level=info", Highest)]
    [InlineData("-hcl=initial_state_level = 2", 2)]
    [InlineData("-hcl=max_state_level = 4", 4)]
    [InlineData(ClusterSetup.LevelZero, 0)]
    public Task Level_outlasts_the_setting_that_chose_it(string flag, int level) => VirtualCluster.RunAsync(seed: 1, async cluster =>
    {
        ClusterAgent[] servers = await cluster.StartServersAsync(3, flag);
        await AssertLevelAsync(cluster, level);

        foreach (ClusterAgent server in servers) await server.StopAsync();
        foreach (ClusterAgent server in servers)
        {
            server.Flags.Remove(flag);
            await server.StartAsync();
        }

        await cluster.Delay(TimeSpan.FromMinutes(1));
        await AssertLevelAsync(cluster, level);
    });

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public Task Lowest_cap_wins_whichever_server_has_it(int capped) => VirtualCluster.RunAsync(seed: 1, async cluster =>
    {
        ClusterAgent[] servers = await StartApartAsync(cluster, i => $"-hcl=max_state_level = {(i == capped ? 3 : 4)}");
        await JoinAsync(servers);
        await AssertLevelAsync(cluster, 3);
    });

    [Theory]
    [InlineData("-log-level=info", Highest)]
    [InlineData(ClusterSetup.LevelZero, 0)]
    public Task Restore_starts_like_a_new_cluster(string flag, int level) => VirtualCluster.RunAsync(seed: 1, async cluster =>
    {
        await cluster.StartServersAsync(3, await SaveSnapshotAsync(cluster), flag);
        await AssertLevelAsync(cluster, level);
        await cluster.UntilAppliedAsync("saved", "1");
    });

    [Fact]
    public Task Restore_through_the_API_leaves_the_level() => VirtualCluster.RunAsync(seed: 1, async cluster =>
    {
        ClusterAgent server = (await cluster.StartServersAsync(1, ClusterSetup.LevelZero))[0];
        byte[] archive = (await server.Api.Get("/v1/snapshot")).Expect(200).Body;
        await server.StopAsync();
        server.Flags.Remove(ClusterSetup.LevelZero);
        await server.StartAsync();
        await cluster.PutAsync(server, "key", "1");

        (await server.Api.Put("/v1/snapshot", archive)).Expect(200);

        await AssertLevelAsync(cluster, 0);
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task Next_leader_raises_the_level_if_the_first_dies_before(bool isRestored) => VirtualCluster.RunAsync(seed: 1, async cluster =>
    {
        const string Failure = "failed to raise the new cluster's state level";
        string flag = isRestored ? await SaveSnapshotAsync(cluster) : "-log-level=info";
        ClusterAgent[] servers = await StartApartAsync(cluster, _ => flag);
        // A leader does not propose the raise while its test of the data directory fails.
        DirectoryInfo[] obstacles =
            [.. servers.Select(static server => Directory.CreateDirectory(Path.Combine(server.DataDirectory, "raft", "write-probe.tmp")))];
        await JoinAsync(servers);
        ClusterAgent first = await cluster.AgreeOnLeaderAsync(3);
        await cluster.UntilLoggedAsync(first, Failure);

        await first.KillAsync();
        Assert.All(cluster.RunningServers(), static server => Assert.Equal(0, server.Server.Store.Current.Level));
        foreach (DirectoryInfo obstacle in obstacles) obstacle.Delete();

        await AssertLevelAsync(cluster, Highest);
    });

    /// <summary>Starts three servers that do not know each other yet.</summary>
    private static async Task<ClusterAgent[]> StartApartAsync(VirtualCluster cluster, Func<int, string> getFlag)
    {
        ClusterAgent[] servers = [.. Enumerable.Range(0, 3).Select(i => cluster.Add($"new-{i}", "-server", "-bootstrap-expect=3", getFlag(i)))];
        foreach (ClusterAgent server in servers) await server.StartAsync();
        return servers;
    }

    private static async Task JoinAsync(ClusterAgent[] servers)
    {
        foreach (ClusterAgent server in servers[1..]) (await server.Api.Put($"/v1/agent/join/{servers[0].Address}")).Expect(200);
    }

    /// <summary>Saves the snapshot of a cluster at level 0, and returns the flag that restores it.</summary>
    private static async Task<string> SaveSnapshotAsync(VirtualCluster cluster)
    {
        string file = Path.Combine(cluster.Directory, "state.snap");
        ClusterAgent old = (await cluster.StartServersAsync(1, ClusterSetup.LevelZero))[0];
        await cluster.PutAsync(old, "saved", "1");
        File.WriteAllBytes(file, (await old.Api.Get("/v1/snapshot")).Expect(200).Body);
        await old.StopAsync();
        return $"-restore={file}";
    }

    private static async Task AssertLevelAsync(VirtualCluster cluster, int level)
    {
        ClusterAgent[] servers = cluster.RunningServers();
        string value = $"{cluster.Elapsed}";
        // A consistent read waits until the leader has run its routines.
        await cluster.UntilAsync(async () => (await servers[0].Api.Get("/v1/kv/level?consistent")).Status != 500, "a leader");
        await cluster.PutAsync(servers[0], "level", value);
        await cluster.UntilAppliedAsync("level", value);
        Assert.All(servers, server => Assert.Equal(level, server.Server.Store.Current.Level));
    }
}
