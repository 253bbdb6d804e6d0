using System.Text.Json;
using System.Text.RegularExpressions;

namespace Consul.Fast.Cluster.Tests;

/// <summary>The findings of <c>doctor</c> and the log name what slows a cluster down.</summary>
public sealed class BottleneckTests
{
    private const string LogLine = "performance is limited";

    [Fact]
    public Task Slow_disks_are_named_until_they_recover() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        ClusterAgent[] servers = await cluster.StartServersAsync(3);
        ClusterAgent leader = await cluster.FindLeaderAsync(servers[0]), follower = cluster.FindFollower(leader);
        cluster.Network.MaxDelay = TimeSpan.FromMilliseconds(2);
        foreach (ClusterAgent server in servers) server.DiskDelay = TimeSpan.FromMilliseconds(10);
        await WriteAsync(cluster, leader, seconds: 40);
        Assert.Empty(await FindAsync(follower));
        Assert.All(servers, static server => Assert.DoesNotContain(LogLine, server.Log, StringComparison.Ordinal));

        foreach (ClusterAgent server in servers) server.DiskDelay = TimeSpan.FromSeconds(2);
        await WriteAsync(cluster, leader, seconds: 60);
        Assert.Matches(@"^writes take [23]\.\d s, because syncs take 2\.0 s on all servers\. ", Assert.Single(await FindAsync(follower)));
        // The figure in the log may include syncs from before the fault.
        Assert.All(servers, static server => Assert.Single(Regex.Matches(server.Log, $"{LogLine}.*syncs take .* on {server.Name}")));

        foreach (ClusterAgent server in servers) server.DiskDelay = TimeSpan.Zero;
        await WriteAsync(cluster, leader, seconds: 45);
        Assert.Empty(await FindAsync(follower));
    });

    [Fact]
    public Task Lossy_link_is_named() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        ClusterAgent leader = await cluster.FindLeaderAsync((await cluster.StartServersAsync(3))[0]);
        cluster.Network.SegmentLossRate = 0.2;
        await WriteAsync(cluster, leader, seconds: 60);
        Assert.Matches($"round trips from {leader.Name} to s., s. take .* packet loss", Assert.Single(await FindAsync(leader)));
        Assert.Contains("packet loss", leader.Log, StringComparison.Ordinal);
    });

    [Theory]
    [InlineData("""request_limits { mode = "enforcing" write_rate = 1 }""", "limits.request_limits.write_rate")]
    [InlineData("rpc_rate = 2 rpc_max_burst = 20", "limits.rpc_rate")]
    public Task Rate_limit_is_named(string limits, string setting) => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        ClusterAgent server = (await cluster.StartServersAsync(1, $"-hcl=limits {{ {limits} }}"))[0];
        await Task.WhenAll(Enumerable.Range(0, 50).Select(_ => server.Api.Put("/v1/kv/key")));
        await cluster.Delay(TimeSpan.FromSeconds(15));
        Assert.Contains($"requests because of {setting}. Raise", Assert.Single(await FindAsync(server)), StringComparison.Ordinal);
        Assert.Contains($"requests because of {setting}", server.Log, StringComparison.Ordinal);
    });

    private static async Task WriteAsync(VirtualCluster cluster, ClusterAgent server, int seconds)
    {
        for (TimeSpan end = cluster.Elapsed + TimeSpan.FromSeconds(seconds); cluster.Elapsed < end;)
        {
            (await server.Api.Put("/v1/kv/key", $"{cluster.Elapsed}")).Expect(200);
            await cluster.Delay(TimeSpan.FromSeconds(1));
        }
    }

    private static async Task<string[]> FindAsync(ClusterAgent agent)
    {
        JsonElement report = (await agent.Api.Get("/v1/internal/ui/findings")).Expect(200).Json;
        Assert.Empty(report.GetProperty("Unseen").EnumerateArray());
        return
        [
            .. from finding in report.GetProperty("Findings").EnumerateArray()
               where finding.GetProperty("Area").GetString() == "performance"
               select finding.GetProperty("Message").GetString()!,
        ];
    }
}
