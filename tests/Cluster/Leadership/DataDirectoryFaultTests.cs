namespace Consul.Fast.Cluster.Tests;

/// <summary>Tests servers that cannot write their format version, or that were killed while they wrote a snapshot.</summary>
public sealed class DataDirectoryFaultTests
{
    private const string Raise = "/v1/operator/raft/state-level?level=5";
    private const string Stalled = "failed to record state level 5";

    [Fact]
    public Task Leader_whose_directory_cannot_be_written_rejects_a_raise() => VirtualCluster.RunAsync(seed: 1, async cluster =>
    {
        ClusterAgent server = (await cluster.StartServersAsync(1, ClusterSetup.LevelZero))[0];
        DirectoryInfo obstacle = Directory.CreateDirectory(Path.Combine(server.DataDirectory, "raft", "write-probe.tmp"));

        Assert.Contains("the leader's data directory cannot be written", (await server.Api.Put(Raise)).Expect(500).Text);
        (await server.Api.Put("/v1/kv/key", "value")).Expect(200);

        obstacle.Delete();
        await cluster.UntilAsync(async () => (await server.Api.Put(Raise)).Status == 200, "the raise", TimeSpan.FromSeconds(2));
    });

    [Fact]
    public Task Leader_that_cannot_record_a_level_is_replaced_and_catches_up() => VirtualCluster.RunAsync(seed: 1, async cluster =>
    {
        await cluster.StartServersAsync(3, ClusterSetup.LevelZero);
        ClusterAgent leader = await cluster.AgreeOnLeaderAsync(3), other = cluster.FindFollower(leader);
        DirectoryInfo obstacle = BlockVersionFile(leader);

        Task raise = leader.Api.Put(Raise);
        await cluster.UntilLoggedAsync(leader, Stalled);
        TimeSpan start = cluster.Elapsed;
        await cluster.PutAsync(other, "key", "value");
        Assert.InRange(cluster.Elapsed - start, TimeSpan.Zero, TimeSpan.FromSeconds(2));
        Assert.True(leader.Server.Store.Current.Level < 5);
        await cluster.UntilAsync(() => Task.FromResult(raise.IsCompleted), "the response", TimeSpan.FromSeconds(10));

        obstacle.Delete();
        await cluster.UntilAppliedAsync("key", "value");
        Assert.Equal(5, leader.Server.Store.Current.Level);
    });

    [Fact]
    public Task Stalled_follower_can_restart() => VirtualCluster.RunAsync(seed: 1, async cluster =>
    {
        await cluster.StartServersAsync(3, ClusterSetup.LevelZero);
        ClusterAgent leader = await cluster.AgreeOnLeaderAsync(3), follower = cluster.FindFollower(leader);
        DirectoryInfo obstacle = BlockVersionFile(follower);
        (await leader.Api.Put(Raise)).Expect(200);
        await cluster.UntilLoggedAsync(follower, Stalled);

        Task stopped = follower.StopAsync();
        await cluster.UntilAsync(() => Task.FromResult(stopped.IsCompleted), "the shutdown", TimeSpan.FromSeconds(15));
        await stopped;
        await follower.StartAsync();
        await cluster.UntilLoggedAsync(follower, "retrying every second", times: 2);

        obstacle.Delete();
        await cluster.UntilAsync(() => Task.FromResult(follower.Server.Store.Current.Level == 5), "the level");
    });

    [Fact]
    public Task Stalled_servers_hold_few_elections_and_resume() => VirtualCluster.RunAsync(seed: 1, async cluster =>
    {
        ClusterAgent[] servers = await cluster.StartServersAsync(3, ClusterSetup.LevelZero);
        ClusterAgent leader = await cluster.AgreeOnLeaderAsync(3), follower = cluster.FindFollower(leader);
        DirectoryInfo[] obstacles = [.. servers.Select(BlockVersionFile)];
        ulong term = leader.Server.Consensus.Status.Term;

        Task raise = leader.Api.Put(Raise);
        await cluster.Delay(TimeSpan.FromSeconds(19));
        // Each server transfers leadership at most once in five seconds.
        Assert.InRange(leader.Server.Consensus.Status.Term - term, 1ul, 12ul);

        foreach (DirectoryInfo obstacle in obstacles) obstacle.Delete();
        await raise;
        await cluster.PutAsync(follower, "key", "value");
        await cluster.UntilAppliedAsync("key", "value");
        Assert.All(servers, static server => Assert.Equal(5, server.Server.Store.Current.Level));
    });

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public Task Leadership_reaches_the_only_server_that_is_not_stalled(int healthy) => VirtualCluster.RunAsync(seed: 1, async cluster =>
    {
        ClusterAgent[] servers = await cluster.StartServersAsync(3, ClusterSetup.LevelZero);
        ClusterAgent leader = await cluster.AgreeOnLeaderAsync(3), working = servers.Except([leader]).ElementAt(healthy);
        foreach (ClusterAgent server in servers.Except([working])) BlockVersionFile(server);

        Task raise = leader.Api.Put(Raise);
        await cluster.UntilLoggedAsync(leader, Stalled);
        await cluster.UntilAsync(async () => (await working.Api.Put("/v1/kv/key", "value")).Status == 200, "a write", TimeSpan.FromSeconds(15));
        await raise;
    });

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public Task Server_stops_while_all_are_stalled(int seed) => VirtualCluster.RunAsync(seed, async cluster =>
    {
        ClusterAgent[] servers = await cluster.StartServersAsync(3, ClusterSetup.LevelZero);
        ClusterAgent leader = await cluster.AgreeOnLeaderAsync(3), follower = cluster.FindFollower(leader);
        DirectoryInfo[] obstacles = [.. servers.Select(BlockVersionFile)];
        Task raise = leader.Api.Put(Raise);
        await cluster.Delay(TimeSpan.FromSeconds(19));

        await follower.StopAsync();

        foreach (DirectoryInfo obstacle in obstacles) obstacle.Delete();
        await follower.StartAsync();
        await raise;
        await cluster.PutAsync(follower, "key", "value");
        await cluster.UntilAppliedAsync("key", "value");
    });

    [Fact]
    public Task Start_deletes_unfinished_copies_of_the_state() => VirtualCluster.RunAsync(seed: 1, async cluster =>
    {
        string backups = Path.Combine(cluster.Directory, "backups");
        ClusterAgent server = (await cluster.StartServersAsync(1, $$"""-hcl=snapshot_schedule { path = "{{backups}}" }"""))[0];
        await cluster.UntilLoggedAsync(server, "scheduled snapshot saved");
        await server.StopAsync();
        string[] leftovers =
        [
            Path.Combine(server.DataDirectory, "raft", $"snapshot-{Guid.NewGuid():N}.tmp"),
            Path.Combine(server.DataDirectory, "raft", "snapshots", "1-2-3.tmp", "state.lz4"),
            Path.Combine(server.DataDirectory, "before-federation", ".dc1-next.snap.part"),
            Path.Combine(backups, $".{server.Name}-next.snap.part"),
        ];
        foreach (string path in leftovers)
        {
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            File.WriteAllText(path, "state");
        }

        await server.StartAsync();

        await cluster.UntilAsync(() => Task.FromResult(!leftovers.Any(File.Exists)), "the files to be deleted", TimeSpan.FromSeconds(1));
    });

    /// <summary>Makes the version file unwritable until the result is deleted, like a disk that fills up during a raise.</summary>
    private static DirectoryInfo BlockVersionFile(ClusterAgent server) =>
        Directory.CreateDirectory(Path.Combine(server.DataDirectory, "raft", "version.tmp"));
}
