using System.Text.Json;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>A catalog that fills more than half of a server's heap, at the Helm chart's limits.</summary>
[Trait("Suite", "Release")]
public sealed class LargeCatalogTests : IDisposable
{
    private const string Token = ChartCluster.Token;

    /// <summary>Each output takes 8 kB of memory, so together they take 69 of the 150 MiB.</summary>
    private const int Nodes = 450, ChecksPerNode = 20, OutputLength = 4000;

    private readonly ChartCluster _cluster = new();

    public void Dispose() => _cluster.Dispose();

    [Fact]
    public async Task Follower_releases_its_state_to_install_a_snapshot()
    {
        await _cluster.StartAsync("-hcl=raft_trailing_logs = 10");
        Agent leader = await _cluster.FindLeaderAsync(), follower = await _cluster.FindFollowerAsync();
        for (int node = 0; node < Nodes; node++) (await leader.Api.Put($"/v1/catalog/register?{Token}", CreateNode(node))).Expect(200);
        await Until.True(() => HasLastNodeAsync(follower), "the catalog");
        (await follower.Api.Get($"/v1/snapshot?stale&{Token}")).Expect(200);
        await follower.KillAsync();
        for (int i = 0; i < 100; i++) (await leader.Api.Put($"/v1/kv/counter?{Token}", $"{i}")).Expect(200);
        foreach (Agent server in _cluster.Servers.Where(server => server != follower))
            (await server.Api.Get($"/v1/snapshot?stale&{Token}")).Expect(200);

        await _cluster.CatchUpAsync(follower);

        await Until.True(() => follower.Output.Contains("the state is released to install"), () => follower.Output.Text);
        Assert.True(await HasLastNodeAsync(follower));
        await Until.True(
            () => leader.Output.Contains("memory is too small to restore a snapshot"), () => leader.Output.Text, 4 * Until.Deadline);
    }

    private static async Task<bool> HasLastNodeAsync(Agent server) =>
        (await server.Api.Get($"/v1/health/node/n{Nodes - 1}?stale&{Token}")).Expect(200).Json.GetArrayLength() == ChecksPerNode;

    private static string CreateNode(int node) => JsonSerializer.Serialize(new
    {
        Node = $"n{node}",
        Address = "10.0.0.1",
        Checks = Enumerable.Range(0, ChecksPerNode)
            .Select(check => new { CheckID = $"c{check}", Name = "http", Output = $"{node}/{check}".PadRight(OutputLength, 'x') }),
    });
}
