using System.Globalization;

namespace Consul.Fast.Cluster.Tests;

/// <summary>Followers serve blocking queries in the default mode from their own state, with the guarantees of the leader.</summary>
public sealed class FollowerQueryTests
{
    private const string Management = "11111111-1111-1111-1111-111111111111";
    private const string Accessor = "22222222-2222-2222-2222-222222222222", Secret = "33333333-3333-3333-3333-333333333333";
    private const string Parked = "rpc_queries_blocking", Rpcs = "rpc_request";

    private static readonly TimeSpan s_hold = TimeSpan.FromSeconds(4);

    private static readonly string[] s_flags =
    [
        """-hcl=performance { raft_multiplier = 1 rpc_hold_timeout = "4s" }""",
        """-hcl=telemetry { prometheus_retention_time = "1h" disable_hostname = true }""",
        $$"""-hcl=acl { enabled = true default_policy = "deny" tokens { initial_management = "{{Management}}" default = "{{Management}}" } }""",
    ];

    [Fact]
    public Task Queries_park_on_the_follower_and_wake_promptly() => RunAsync(async (cluster, leader, follower) =>
    {
        Task<AgentResponse>[] queries = await ParkAsync(cluster, leader, follower, count: 5);
        Task<AgentResponse> consistent = follower.Api.Get($"{await FormatQueryAsync(leader)}&consistent");
        await cluster.Delay(TimeSpan.FromMilliseconds(10));
        Assert.False(consistent.IsCompleted);

        TimeSpan start = cluster.Elapsed;
        await cluster.PutAsync(leader, "key", "new");
        foreach (AgentResponse woken in await Task.WhenAll([.. queries, consistent]))
            Assert.Equal(("new", "0", "true"), (woken.Text, woken.Headers["X-Consul-LastContact"], woken.Headers["X-Consul-KnownLeader"]));
        Assert.InRange(cluster.Elapsed - start, TimeSpan.Zero, TimeSpan.FromMilliseconds(5));

        // With a delay, all these queries arrive during the first round, and share the second.
        cluster.Network.MaxDelay = TimeSpan.FromMilliseconds(10);
        double rpcs = await GetMetricAsync(leader, Rpcs);
        foreach (AgentResponse read in await Task.WhenAll(Enumerable.Range(0, 30).Select(_ => follower.Api.Get("/v1/kv/key?raw&index=1"))))
            Assert.Equal("new", read.Text);
        Assert.InRange(await GetMetricAsync(leader, Rpcs) - rpcs, 1, 10);
    });

    [Fact]
    public Task Follower_that_lags_returns_no_outdated_result() => RunAsync(async (cluster, leader, follower) =>
    {
        await CreateTokenAsync(leader);
        Task<AgentResponse> revoked = (await ParkAsync(cluster, leader, follower, options: $"&token={Secret}"))[0];
        follower.DiskDelay = TimeSpan.FromMilliseconds(300);

        // The first write wakes the query, while the deletion still waits for the follower's disk.
        await cluster.PutAsync(leader, "key", "before the deletion");
        await cluster.Delay(TimeSpan.FromMilliseconds(100));
        (await leader.Api.Delete($"/v1/acl/token/{Accessor}")).Expect(200);
        (await revoked).Expect(403);

        await cluster.PutAsync(leader, "key", "first evaluation");
        Assert.Equal("first evaluation", (await follower.Api.Get("/v1/kv/key?raw&index=1")).Text);

        await cluster.Delay(TimeSpan.FromSeconds(1));
        Task<AgentResponse> timingOut = follower.Api.Get($"{await FormatQueryAsync(leader)}&wait=200ms");
        await cluster.Delay(TimeSpan.FromMilliseconds(100));
        await cluster.PutAsync(leader, "key", "timeout");
        Assert.Equal("timeout", (await timingOut).Text);
    });

    [Fact]
    public Task Follower_whose_disk_hangs_forwards_its_queries_until_it_has_caught_up() => RunAsync(async (cluster, leader, follower) =>
    {
        Task<AgentResponse> query = (await ParkAsync(cluster, leader, follower))[0];
        follower.DiskDelay = TimeSpan.FromSeconds(4);
        TimeSpan start = cluster.Elapsed;
        await cluster.PutAsync(leader, "key", "new");
        Assert.Equal("new", (await query).Text);
        Assert.InRange(cluster.Elapsed - start, TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(2.1));
        start = cluster.Elapsed;
        Assert.Equal("new", (await follower.Api.Get("/v1/kv/key?raw&index=1")).Text);
        Assert.Equal(start, cluster.Elapsed);

        follower.DiskDelay = TimeSpan.Zero;
        await cluster.UntilAppliedAsync("key", "new");
        query = (await ParkAsync(cluster, leader, follower))[0];
        await cluster.PutAsync(leader, "key", "newer");
        Assert.Equal("newer", (await query).Text);
    });

    [Fact]
    public Task Follower_that_is_cut_off_fails_its_queries() => RunAsync(async (cluster, leader, follower) =>
    {
        Task<AgentResponse> parked = (await ParkAsync(cluster, leader, follower))[0];
        Task<AgentResponse> timingOut = follower.Api.Get($"{await FormatQueryAsync(leader)}&wait=200ms");
        await cluster.Delay(TimeSpan.FromMilliseconds(100));
        cluster.Network.Partition(follower);
        TimeSpan start = cluster.Elapsed;
        foreach (AgentResponse failed in await Task.WhenAll(parked, timingOut, follower.Api.Get("/v1/kv/key?index=1")))
            Assert.Equal((500, "No cluster leader"), (failed.Status, failed.Text));
        Assert.InRange(cluster.Elapsed - start, s_hold, s_hold + TimeSpan.FromSeconds(3));

        Task<AgentResponse> held = follower.Api.Get("/v1/kv/key?raw&index=1");
        await cluster.PutAsync(leader, "key", "new");
        cluster.Network.Heal();
        Assert.Equal("new", (await held).Text);
    });

    [Fact]
    public Task Queries_stay_parked_through_a_failover_and_return_after_a_restore() => RunAsync(async (cluster, leader, _) =>
    {
        ClusterAgent[] followers = [.. cluster.RunningServers().Where(server => server != leader)];
        byte[] snapshot = (await leader.Api.Get("/v1/snapshot")).Expect(200).Body;
        List<Task<AgentResponse>> queries = [];
        foreach (ClusterAgent follower in followers) queries.AddRange(await ParkAsync(cluster, leader, follower));
        await leader.KillAsync();
        leader = await cluster.AgreeOnLeaderAsync(3);
        await cluster.Delay(s_hold);
        Assert.DoesNotContain(queries, static query => query.IsCompleted);
        await cluster.PutAsync(leader, "key", "new");
        foreach (AgentResponse woken in await Task.WhenAll(queries)) Assert.Equal("new", woken.Text);

        Task<AgentResponse> restored = (await ParkAsync(cluster, leader, cluster.FindFollower(leader)))[0];
        TimeSpan start = cluster.Elapsed;
        (await leader.Api.Put("/v1/snapshot", snapshot)).Expect(200);
        Assert.Equal("old", (await restored).Text);
        Assert.InRange(cluster.Elapsed - start, TimeSpan.Zero, TimeSpan.FromSeconds(2));
    }, "-hcl=autopilot { cleanup_dead_servers = false }");

    /// <summary>Runs a test on three servers that have a key, and passes it the leader and a follower.</summary>
    private static Task RunAsync(Func<VirtualCluster, ClusterAgent, ClusterAgent, Task> test, params string[] flags) =>
        VirtualCluster.RunAsync(seed: 0, async cluster =>
        {
            await cluster.StartServersAsync(3, [.. s_flags, .. flags]);
            ClusterAgent leader = await cluster.AgreeOnLeaderAsync(3);
            await cluster.PutAsync(leader, "key", "old");
            await cluster.UntilAppliedAsync("key", "old");
            await test(cluster, leader, cluster.FindFollower(leader));
        });

    private static async Task<string> FormatQueryAsync(ClusterAgent leader) =>
        $"/v1/kv/key?raw&index={(await leader.Api.Get("/v1/kv/key")).Expect(200).Index}";

    /// <summary>Starts queries for the key's next change, and waits until the follower's own state store has parked them.</summary>
    private static async Task<Task<AgentResponse>[]> ParkAsync(
        VirtualCluster cluster, ClusterAgent leader, ClusterAgent follower, int count = 1, string options = "")
    {
        string path = await FormatQueryAsync(leader) + options;
        // The gauge is updated every second.
        await cluster.Delay(TimeSpan.FromSeconds(1));
        double expected = await GetMetricAsync(follower, Parked) + count;
        Task<AgentResponse>[] queries = [.. Enumerable.Range(0, count).Select(_ => follower.Api.Get(path))];
        await cluster.Delay(TimeSpan.FromSeconds(1.1));
        Assert.Equal(expected, await GetMetricAsync(follower, Parked));
        return queries;
    }

    private static async Task<double> GetMetricAsync(ClusterAgent server, string name)
    {
        string text = (await server.Api.Get("/v1/agent/metrics?format=prometheus")).Expect(200).Text;
        string line = text.Split('\n').Single(line => line.StartsWith($"consul_{name} ", StringComparison.Ordinal));
        return double.Parse(line.Split(' ')[1], CultureInfo.InvariantCulture);
    }

    private static async Task CreateTokenAsync(ClusterAgent leader) => (await leader.Api.Put(
        "/v1/acl/token", $$"""{"AccessorID":"{{Accessor}}","SecretID":"{{Secret}}","Policies":[{"Name":"global-management"}]}""")).Expect(200);
}
