namespace Consul.Fast.Cluster.Tests;

/// <summary>A running client tries the addresses of failed members, which may belong to another cluster by then.</summary>
public sealed class ReconnectTests
{
    /// <summary>Several intervals of the reconnects.</summary>
    private static readonly TimeSpan s_reconnectTime = TimeSpan.FromSeconds(125);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task Client_skips_another_cluster_at_its_servers_address(bool isServerThere) => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        (ClusterAgent blue, ClusterAgent client) = await StartWithFailedServerAsync(cluster, isListed: false);
        ClusterAgent green = await cluster.StartClusterAsync("green", isServerThere ? blue.Address : null);
        if (!isServerThere) await cluster.StartMemberAsync("stranger", green, blue.Address);

        await cluster.Delay(s_reconnectTime);
        Assert.Equal(["client"], await client.ListLiveMembersAsync());
        Assert.DoesNotContain("client", await green.ListLiveMembersAsync());
        Assert.Contains("belongs to another cluster", client.Log, StringComparison.Ordinal);
    });

    [Theory]
    [InlineData("blue", false)]
    [InlineData("green", true)]
    public Task Client_follows_a_recreated_server_with_its_name_or_a_listed_address(string name, bool isListed) =>
        VirtualCluster.RunAsync(seed: 0, async cluster =>
        {
            (ClusterAgent blue, ClusterAgent client) = await StartWithFailedServerAsync(cluster, isListed);
            Directory.Delete(blue.DataDirectory, recursive: true);
            ClusterAgent server = await cluster.StartClusterAsync(name, blue.Address);

            await cluster.Delay(s_reconnectTime);
            await cluster.UntilHealthAsync(server, client, "passing");
            await cluster.PutAsync(client, "key", "value");
        });

    [Fact]
    public Task Client_finds_its_cluster_through_another_node_at_its_servers_address() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        (ClusterAgent blue, ClusterAgent client) = await StartWithFailedServerAsync(cluster, isListed: false);
        // Without its Serf snapshot, the server does not look for the client.
        Directory.Delete(Path.Combine(blue.DataDirectory, "serf"), recursive: true);
        ClusterAgent moved = await cluster.StartClusterAsync("blue");
        await cluster.StartMemberAsync("peer", moved, blue.Address);

        await cluster.Delay(s_reconnectTime);
        Assert.Equal(["blue", "client", "peer"], await client.ListLiveMembersAsync());
    });

    private static async Task<(ClusterAgent Server, ClusterAgent Client)> StartWithFailedServerAsync(VirtualCluster cluster, bool isListed)
    {
        ClusterAgent server = await cluster.StartClusterAsync("blue");
        ClusterAgent client = await cluster.StartAgentAsync("client", null, isListed ? [$"-retry-join={server.Address}"] : []);
        (await server.Api.Put($"/v1/agent/join/{client.Address}")).Expect(200);
        await cluster.UntilHealthAsync(client, client, "passing");
        await cluster.Delay(TimeSpan.FromSeconds(5));
        await server.KillAsync();
        await cluster.UntilMemberAsync(client, server, GossipStatus.Failed);
        return (server, client);
    }
}
