namespace Consul.Fast.Cluster.Tests;

/// <summary>A <c>-restore</c> that is added after the cluster's first start has no effect, which the servers report.</summary>
public sealed class ForgottenRestoreTests
{
    private const string Warning = "the snapshot was never restored";

    [Fact]
    public Task Every_server_warns_until_the_cluster_has_restored_a_snapshot() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        ClusterAgent[] servers = await cluster.StartServersAsync(3);
        byte[] snapshot = (await servers[0].Api.Get("/v1/snapshot")).Expect(200).Body;
        foreach (ClusterAgent server in servers) server.Flags.Add($"-restore={Path.Combine(cluster.Directory, "unread.snap")}");
        await RestartAsync(cluster, servers);
        foreach (ClusterAgent server in servers) await cluster.UntilLoggedAsync(server, Warning);
        Assert.Equal(3, await CountReportsAsync(servers[0]));

        using var content = new ByteArrayContent(snapshot);
        using HttpResponseMessage restored = await servers[0].Http.PutAsync("/v1/snapshot", content);
        restored.EnsureSuccessStatusCode();
        await cluster.UntilAsync(async () => await CountReportsAsync(servers[0]) == 0, "the reports to end");
        await RestartAsync(cluster, servers);
        await cluster.Delay(TimeSpan.FromSeconds(10));
        Assert.All(servers, static server => Assert.Equal(2, server.Log.Split(Warning).Length));
    });

    [Fact]
    public Task Cluster_that_began_with_the_snapshot_stays_quiet() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        string file = Path.Combine(cluster.Directory, "state.snap");
        ClusterAgent old = (await cluster.StartServersAsync(1))[0];
        File.WriteAllBytes(file, (await old.Api.Get("/v1/snapshot")).Expect(200).Body);
        await old.StopAsync();
        ClusterAgent[] servers = await cluster.StartServersAsync(1, $"-restore={file}");
        await RestartAsync(cluster, servers);
        await cluster.Delay(TimeSpan.FromSeconds(10));
        Assert.DoesNotContain(Warning, servers[0].Log, StringComparison.Ordinal);
        Assert.Equal(0, await CountReportsAsync(servers[0]));
    });

    private static async Task RestartAsync(VirtualCluster cluster, ClusterAgent[] servers)
    {
        foreach (ClusterAgent server in servers) await server.StopAsync();
        foreach (ClusterAgent server in servers) await server.StartAsync();
        await cluster.AgreeOnLeaderAsync(servers.Length);
    }

    private static async Task<int> CountReportsAsync(ClusterAgent server) =>
        (await server.Api.Get("/v1/operator/servers")).Expect(200).Text.Split("RestoreIgnored").Length - 1;
}
