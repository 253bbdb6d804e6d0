using System.Net;
using Consul.Fast.Consensus;

namespace Consul.Fast.Cluster.Tests;

/// <summary>Servers return with their data under new names, at each other's addresses, as after <c>docker compose down</c> and <c>up</c>.</summary>
public sealed class MovedServerTests
{
    private const string Fast = "-hcl=performance { raft_multiplier = 1 }";

    /// <param name="hosts">The last byte of each server's new address. The old ones are 1, 2 and 3.</param>
    /// <param name="seconds">In a circle, one server loses its vote for the stabilization time.</param>
    [Theory]
    [InlineData(new[] { 2, 3, 4 }, 3)]
    [InlineData(new[] { 4, 1, 2 }, 3)]
    [InlineData(new[] { 2, 3, 1 }, 25)]
    [InlineData(new[] { 2, 1, 3 }, 25)]
    public Task All_servers_soon_vote_again(int[] hosts, int seconds) => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        ClusterAgent[] servers = await cluster.StartServersAsync(3, Fast);
        await cluster.PutAsync(servers[0], "key", "value");
        await Task.WhenAll(servers.Select(static server => server.KillAsync()));
        string[] flags = ["-server", Fast, "-retry-interval=1s", .. hosts.Select(static host => $"-retry-join=10.0.0.{host}")];
        ClusterAgent[] moved = [.. hosts.Select((host, i) => cluster.Add($"new{i}", new IPAddress([10, 0, 0, (byte)host]), flags))];
        foreach ((ClusterAgent from, ClusterAgent to) in servers.Zip(moved)) Directory.Move(from.DataDirectory, to.DataDirectory);
        foreach (ClusterAgent server in moved) await server.StartAsync();
        await cluster.PutAsync(moved[0], "key", "moved");
        await cluster.UntilAsync(
            () => Task.FromResult(moved.All(server => IsVoter(moved[0], server))), "three voters", TimeSpan.FromSeconds(seconds));
    });

    private static bool IsVoter(ClusterAgent observer, ClusterAgent server) =>
        observer.Server.Consensus.Configuration.Configuration.Servers.Contains(new RaftServer(
            Suffrage.Voter, File.ReadAllText(Path.Combine(server.DataDirectory, "node-id")).Trim(), $"{server.Address}:8300"));
}
