using System.Text.Json;

namespace Consul.Fast.Cluster.Tests;

/// <summary>What callers see while servers with default timeouts are stopped in an orderly way.</summary>
public sealed class PlannedStopTests
{
    private static readonly TimeSpan s_second = TimeSpan.FromSeconds(1);

    /// <summary>Writes have IDs from state level 2. A client that sends every 5 ms is busy, and sends straight to the leader.</summary>
    [Theory]
    [InlineData(3, 0, 5)]
    [InlineData(3, 2, 5)]
    [InlineData(5, 0, 45)]
    public Task Restarts_fail_and_stall_no_request(int count, int level, int intervalMs) => VirtualCluster.RunAsync(1, async cluster =>
    {
        ClusterAgent[] servers = await cluster.StartServersAsync(count, $"-hcl=initial_state_level = {level}");
        ClusterAgent client = await cluster.StartClientAsync(servers);
        await cluster.PutAsync(client, "watched", "old");
        ulong index = (await client.Api.Get("/v1/kv/watched")).Index;
        var watch = client.Api.Get($"/v1/kv/watched?raw&wait=10m&index={index}");
        var lockMonitor = client.Api.Get($"/v1/kv/watched?raw&consistent&wait=10m&index={index}");
        cluster.Network.MaxDelay = TimeSpan.FromMilliseconds(2);

        // Stopping every server includes the leader and the client's own server.
        foreach (ClusterAgent server in servers)
        {
            await cluster.Delay(12 * s_second);
            foreach (ClusterAgent each in servers) each.DiskDelay = TimeSpan.FromMilliseconds(5);
            Task<TimeSpan[]> waits = SendAsync(cluster, client, TimeSpan.FromMilliseconds(intervalMs));
            await cluster.Delay(0.2 * s_second);
            Assert.InRange((await TimeAsync(cluster, server.TerminateAsync)).TotalSeconds, 0, 1);
            Assert.InRange((await waits).Max().TotalSeconds, 0, 0.3);
            Assert.Equal(count, await CountVotersAsync(client));
            await server.StartAsync();
            await cluster.AgreeOnLeaderAsync(count);
        }

        (await client.Api.Put("/v1/kv/watched", "new")).Expect(200);
        Assert.Equal("new", (await watch).Expect(200).Text);
        Assert.Equal("new", (await lockMonitor).Expect(200).Text);
    });

    [Theory]
    [InlineData(false, 0.3)]
    [InlineData(true, 0.8)]
    public Task Leader_without_a_successor_drains_quickly(bool isCutOff, double seconds) => VirtualCluster.RunAsync(1, async cluster =>
    {
        await cluster.StartServersAsync(3, "-hcl=disable_coordinates = true");
        ClusterAgent leader = await cluster.AgreeOnLeaderAsync(3);
        // The servers finish registering themselves, because a write in flight would prolong the drain.
        await cluster.Delay(12 * s_second);
        if (isCutOff) cluster.Network.Partition(leader);
        else await cluster.FindFollower(leader).TerminateAsync();
        Assert.InRange((await TimeAsync(cluster, leader.DrainAsync)).TotalSeconds, 0, seconds);
        await cluster.UntilLoggedAsync(leader, "stopping without a leadership transfer");
    });

    [Fact]
    public Task Servers_that_stop_together_drain_quickly_and_remain_voters() => VirtualCluster.RunAsync(1, async cluster =>
    {
        ClusterAgent[] servers = await cluster.StartServersAsync(3);
        ClusterAgent leader = await cluster.AgreeOnLeaderAsync(3);
        await cluster.Delay(12 * s_second);
        Task followers = Task.WhenAll(servers.Where(server => server != leader).Select(static server => server.TerminateAsync()));
        // The followers still serve Raft, but must not receive the leadership.
        await cluster.Delay(0.01 * s_second);
        Assert.InRange((await TimeAsync(cluster, () => Task.WhenAll(followers, leader.DrainAsync()))).TotalSeconds, 0, 0.5);
        await cluster.UntilLoggedAsync(leader, "stopping without a leadership transfer");
        await leader.StopAsync();
        foreach (ClusterAgent server in servers) await server.StartAsync();
        Assert.Equal(3, await CountVotersAsync(await cluster.AgreeOnLeaderAsync(3)));
    });

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public Task Leader_hands_over_to_a_server_that_stays(int stopping) => VirtualCluster.RunAsync(1, async cluster =>
    {
        ClusterAgent[] servers = await cluster.StartServersAsync(5);
        ClusterAgent leader = await cluster.AgreeOnLeaderAsync(5), client = await cluster.StartClientAsync(servers);
        await cluster.PutAsync(client, "watched", "old");
        await cluster.Delay(12 * s_second);
        Task<TimeSpan[]> waits = SendAsync(cluster, client, TimeSpan.FromMilliseconds(45));
        await cluster.Delay(0.2 * s_second);
        await Task.WhenAll(servers.Where(server => server != leader).ElementAt(stopping).TerminateAsync(), leader.TerminateAsync());
        Assert.InRange((await waits).Max().TotalSeconds, 0, 1);
    });

    [Fact]
    public Task Consistent_query_on_the_leader_follows_a_transfer() => VirtualCluster.RunAsync(1, async cluster =>
    {
        await cluster.StartServersAsync(3);
        ClusterAgent leader = await cluster.AgreeOnLeaderAsync(3);
        await cluster.PutAsync(leader, "watched", "old");
        string path = $"/v1/kv/watched?raw&consistent&index={(await leader.Api.Get("/v1/kv/watched")).Index}";
        Task<AgentResponse[]> queries = Task.WhenAll(cluster.RunningServers().Select(server => server.Api.Get(path)));
        await cluster.Delay(20 * s_second);
        Assert.Null(await leader.Server.Consensus.TransferLeadershipAsync());
        await cluster.PutAsync(leader, "watched", "new");
        Assert.All(await queries, static query => Assert.Equal("new", query.Text));
    });

    [Theory]
    [InlineData(1, false)]
    [InlineData(3, true)]
    public Task Leave_first_releases_dataplanes_if_they_can_move(int count, bool isReleased) => VirtualCluster.RunAsync(1, async cluster =>
    {
        ClusterAgent server = (await cluster.StartServersAsync(count, "-hcl=ports { grpc = 8502 }", "-client=0.0.0.0"))[0];
        await using Stream dataplane = await server.ConnectAsync(8502, CancellationToken.None);
        await dataplane.WriteAsync("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8.ToArray());
        Task closed = dataplane.CopyToAsync(Stream.Null);
        await cluster.Delay(s_second);
        Assert.False(closed.IsCompleted);

        Task leave = server.LeaveAsync();
        await cluster.Delay(0.1 * s_second);
        Assert.Equal(isReleased, closed.IsCompleted);
        await cluster.Delay(3 * s_second);
        // The port is still open.
        await (await server.ConnectAsync(8502, CancellationToken.None)).DisposeAsync();
        await leave;
    });

    /// <summary>The chart's servers leave when they stop, and pass their readiness probe after 5 s.</summary>
    [Fact]
    public Task Rolling_restart_with_the_Helm_values_retains_two_voters() => VirtualCluster.RunAsync(1, async cluster =>
    {
        const string Autopilot = """-hcl=autopilot { min_quorum = 2 server_stabilization_time = "1s" }""";
        ClusterAgent[] servers = await cluster.StartServersAsync(3, Autopilot);
        ClusterAgent leader = await cluster.AgreeOnLeaderAsync(3);
        foreach (ClusterAgent server in servers.Where(server => server != leader))
        {
            Task leave = server.LeaveAsync();
            while (!leave.IsCompleted)
            {
                Assert.InRange(await CountVotersAsync(leader), 2, 3);
                await cluster.Delay(0.2 * s_second);
            }

            await leave;
            await server.StartAsync();
            await cluster.Delay(5 * s_second);
            await cluster.UntilAsync(server.Api.HasLeader, "the readiness probe");
        }
    });

    private static async Task<int> CountVotersAsync(ClusterAgent agent)
    {
        JsonElement servers = (await agent.Api.Get("/v1/operator/raft/configuration")).Expect(200).Json.GetProperty("Servers");
        return servers.EnumerateArray().Count(static server => server.GetProperty("Voter").GetBoolean());
    }

    /// <summary>Starts writes and consistent reads at a fixed rate, whether or not earlier ones have ended.</summary>
    private static async Task<TimeSpan[]> SendAsync(VirtualCluster cluster, ClusterAgent client, TimeSpan interval)
    {
        List<Task<TimeSpan>> requests = [];
        for (TimeSpan end = cluster.Elapsed + (0.8 * s_second); cluster.Elapsed < end; await cluster.Delay(interval))
        {
            requests.Add(TimeAsync(cluster, async () => (await client.Api.Put("/v1/kv/written", $"{cluster.Elapsed}")).Expect(200)));
            requests.Add(TimeAsync(cluster, async () => (await client.Api.Get("/v1/kv/watched?consistent")).Expect(200)));
        }

        return await Task.WhenAll(requests);
    }

    private static async Task<TimeSpan> TimeAsync(VirtualCluster cluster, Func<Task> action)
    {
        TimeSpan start = cluster.Elapsed;
        await action();
        return cluster.Elapsed - start;
    }
}
