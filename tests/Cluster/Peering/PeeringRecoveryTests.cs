namespace Consul.Fast.Cluster.Tests.Peering;

/// <summary>Tests a peering after a restore, into its own cluster or another one, and after a lost connection.</summary>
public sealed class PeeringRecoveryTests
{
    private const string HealthPath = "/v1/operator/peering-health";

    [Fact]
    public Task Copy_of_a_dialer_connects_only_after_it_is_resumed() => RunAsync(async (cluster, west, backup) =>
    {
        PeeredServer copy = (await PeeredServer.StartAsync(cluster, "west", [cluster.Add("copy")]))[0];
        await west.Agent.KillAsync();
        for (int restores = 0; restores < 2; restores++)
        {
            (await copy.Api.Put("/v1/snapshot", backup)).Expect(200);
            await AssertStateAsync(cluster, copy, isPaused: true);
        }

        Assert.Contains("its peerings are paused: east", copy.Agent.Log, StringComparison.Ordinal);
        await copy.RestartAsync();
        await AssertStateAsync(cluster, copy, isPaused: true);

        (await copy.SendAsync("PUT", "/v1/operator/peering-resume/north")).Expect(404);
        await copy.WriteAsync("PUT", "/v1/operator/peering-resume/east");
        await AssertStateAsync(cluster, copy, isPaused: false);

        // The copy has replaced the original, so the original's backups are now its own.
        (await copy.Api.Put("/v1/snapshot", backup)).Expect(200);
        await AssertStateAsync(cluster, copy, isPaused: false);
    });

    [Fact]
    public Task Own_backup_keeps_the_peering() => RunAsync(async (cluster, west, backup) =>
    {
        (await west.Api.Put("/v1/snapshot", backup)).Expect(200);
        await AssertStateAsync(cluster, west, isPaused: false);
    });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public Task New_cluster_keeps_the_peering_only_as_a_replacement(bool isReplacement) => RunAsync(async (cluster, west, backup) =>
    {
        string path = Path.Combine(cluster.Directory, "backup.snap");
        await File.WriteAllBytesAsync(path, backup);
        await west.Agent.KillAsync();
        ClusterAgent host = cluster.Add("new", $"-restore={path}", $"-hcl=restore_resumes_peerings = {(isReplacement ? "true" : "false")}");
        host.Flags.AddRange([.. PeeredServer.CreateFlags("west"), "-server", "-bootstrap-expect=1"]);
        await host.StartAsync();
        await AssertStateAsync(cluster, new PeeredServer(cluster, host, "west"), isPaused: !isReplacement);
    });

    [Fact]
    public Task Migration_from_Consul_keeps_the_peering() => VirtualCluster.RunAsync(1, async cluster =>
    {
        ClusterAgent host = cluster.Add(
            "new", $"-restore={RecordedClusters.GetPath("snapshot-west.snap")}", "-datacenter=dc-west", "-api-version=1.21", "-server", "-bootstrap-expect=1");
        await host.StartAsync();
        await cluster.UntilAsync(() => Task.FromResult(host.Log.Contains("peering stream failed", StringComparison.Ordinal)), "a dial attempt");
    });

    [Fact]
    public Task Silently_dropped_connection_is_noticed_on_both_sides_within_50_seconds() => VirtualCluster.RunAsync(1, async cluster =>
    {
        (PeeredServer east, PeeredServer west) = await ConnectAsync(cluster);
        await cluster.Delay(TimeSpan.FromMinutes(2));
        cluster.Network.Partition(west.Agent);
        await cluster.Delay(TimeSpan.FromSeconds(50));
        foreach (PeeredServer server in (PeeredServer[])[east, west])
        {
            Assert.Equal("FAILING", await server.ReadStateAsync());
            Assert.Contains("no reply to a keepalive ping", server.Agent.Log, StringComparison.Ordinal);
        }
    });

    private static async Task AssertStateAsync(VirtualCluster cluster, PeeredServer server, bool isPaused)
    {
        await cluster.Delay(TimeSpan.FromSeconds(70));
        JsonAssert.Includes(new[] { new { Paused = isPaused, Healthy = !isPaused } }, await server.ReadAsync(HealthPath));
        Assert.Equal(isPaused ? "ESTABLISHING" : "ACTIVE", await server.ReadStateAsync());
    }

    private static async Task<(PeeredServer East, PeeredServer West)> ConnectAsync(VirtualCluster cluster)
    {
        PeeredServer east = await PeeredServer.StartAsync(cluster, "east"), west = await PeeredServer.StartAsync(cluster, "west");
        (await west.EstablishAsync(await east.GenerateTokenAsync())).Expect(200);
        await cluster.SettleAsync();
        return (east, west);
    }

    private static Task RunAsync(Func<VirtualCluster, PeeredServer, byte[], Task> test) => VirtualCluster.RunAsync(1, async cluster =>
    {
        (_, PeeredServer west) = await ConnectAsync(cluster);
        await test(cluster, west, (await west.Api.Get("/v1/snapshot")).Expect(200).Body);
    });
}
