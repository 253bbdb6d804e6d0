using System.Text.Json;
using System.Text.RegularExpressions;

namespace Consul.Fast.Cluster.Tests;

/// <summary>The findings of <c>doctor</c> and the log name what slows a cluster down.</summary>
public sealed class BottleneckTests
{
    private const string LogLine = "performance is limited", SyncLine = "slow disk sync of the Raft log";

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
    public Task Each_stall_is_logged_and_recurring_stalls_are_named() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        ClusterAgent server = (await cluster.StartServersAsync(1))[0];
        await StallAsync(TimeSpan.FromMilliseconds(900));
        Assert.DoesNotContain(SyncLine, server.Log, StringComparison.Ordinal);

        await StallAsync(TimeSpan.FromSeconds(2));
        Assert.Single(Regex.Matches(server.Log, $"{SyncLine}: duration=20..ms"));
        Assert.Empty(await FindAsync(server));

        for (int i = 0; i < 5; i++) await StallAsync(TimeSpan.FromSeconds(2));
        Assert.StartsWith("some syncs stall for 2.0 s on s1. ", Assert.Single(await FindAsync(server)), StringComparison.Ordinal);

        async Task StallAsync(TimeSpan stall)
        {
            server.DiskDelay = stall;
            (await server.Api.Put("/v1/kv/stalled", $"{cluster.Elapsed}")).Expect(200);
            server.DiskDelay = TimeSpan.Zero;
            // Enough fast syncs that the mean stays low.
            for (int i = 0; i < 32; i++)
            {
                (await server.Api.Put("/v1/kv/key", $"{cluster.Elapsed}")).Expect(200);
                await cluster.Delay(TimeSpan.FromMilliseconds(200));
            }
        }
    });

    [Fact]
    public Task Limit_of_a_client_agent_is_named_for_a_minute() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        ClusterAgent[] servers = await cluster.StartServersAsync(1);
        ClusterAgent client = await cluster.StartClientAsync(servers, "-hcl=limits { rpc_rate = 2 rpc_max_burst = 20 }");
        Assert.Empty(await FindAsync(client));
        await Task.WhenAll(Enumerable.Range(0, 50).Select(_ => client.Api.Put("/v1/kv/key")));
        await cluster.Delay(TimeSpan.FromSeconds(30));
        Assert.Matches(
            $@"^client agent {client.Name} has recently rejected \d+ requests because of limits\.rpc_rate\. ",
            Assert.Single(await FindAsync(client)));
        await cluster.Delay(TimeSpan.FromSeconds(45));
        Assert.Empty(await FindAsync(client));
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
    [InlineData("""request_limits { mode = "enforcing" write_rate = 1 }""", "retries, because of limits.request_limits.write_rate")]
    [InlineData("rpc_rate = 2 rpc_max_burst = 20", "requests because of limits.rpc_rate")]
    public Task Rate_limit_is_named(string limits, string reason) => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        ClusterAgent server = (await cluster.StartServersAsync(1, $"-hcl=limits {{ {limits} }}"))[0];
        await Task.WhenAll(Enumerable.Range(0, 50).Select(_ => server.Api.Put("/v1/kv/key")));
        await cluster.Delay(TimeSpan.FromSeconds(15));
        Assert.Contains($"{reason}. Raise", Assert.Single(await FindAsync(server)), StringComparison.Ordinal);
        Assert.Contains(reason, server.Log, StringComparison.Ordinal);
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
