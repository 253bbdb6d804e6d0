using System.Globalization;

namespace Consul.Fast.Cluster.Tests.Pools;

/// <summary>The series that dashboards and alerts for Consul read.</summary>
public sealed class GossipMetricsTests
{
    private const string Telemetry = """-hcl=telemetry { prometheus_retention_time = "1h" }""";

    [Theory]
    [InlineData(5, 1)]
    [InlineData(65, 0)]
    public Task Member_that_returns_within_a_minute_is_flapping(int seconds, int flaps) => VirtualCluster.RunAsync(1, async cluster =>
    {
        ClusterAgent[] servers = await cluster.StartServersAsync(1, Telemetry);
        ClusterAgent server = servers[0], client = await cluster.StartClientAsync(servers);
        await cluster.Delay(TimeSpan.FromSeconds(3));
        Assert.Equal((0, 0), (await ReadAsync(server, "memberlist_msg_suspect"), await ReadAsync(server, "memberlist_msg_dead")));

        await client.KillAsync();
        await cluster.UntilAsync(async () => await ReadAsync(server, "serf_member_failed") == 1, "the failure");
        double joins = await ReadAsync(server, "serf_member_join");
        await cluster.Delay(TimeSpan.FromSeconds(seconds));
        await client.StartAsync();
        await cluster.UntilAsync(async () => await ReadAsync(server, "serf_member_join") > joins, "the return");

        Assert.Equal(flaps, await ReadAsync(server, "serf_member_flap"));
        Assert.Equal((1, 1), (await ReadAsync(server, "memberlist_msg_suspect"), await ReadAsync(server, "memberlist_msg_dead")));
        string[] others =
        [
            "memberlist_msg_alive", "memberlist_probeNode_sum", "memberlist_degraded_probe", "memberlist_gossip_count",
            "memberlist_pushPullNode_count", "memberlist_tcp_accept", "memberlist_tcp_sent", "serf_msgs_sent_sum", "serf_msgs_received_sum",
            "serf_coordinate_adjustment_ms_count", "serf_snapshot_appendLine_count",
        ];
        foreach (string name in others) Assert.True(await ReadAsync(server, name) > 0, name);
    });

    /// <summary>Returns 0 for a series that has no value yet.</summary>
    private static async Task<double> ReadAsync(ClusterAgent agent, string name)
    {
        string[] lines = (await agent.Api.Get("/v1/agent/metrics?format=prometheus")).Expect(200).Text.Split('\n');
        return lines.Where(line => line.StartsWith($"consul_{name} ", StringComparison.Ordinal))
            .Sum(static line => double.Parse(line.Split(' ')[1], CultureInfo.InvariantCulture));
    }
}
