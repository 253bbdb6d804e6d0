namespace Consul.Fast.Cluster.Tests;

/// <summary>After a planned restart with a changed join list, a client leaves only if the list leads to another cluster.</summary>
public sealed class ChangedJoinListTests
{
    private static readonly TimeSpan s_probeTimeout = TimeSpan.FromSeconds(2);

    [Theory]
    [InlineData("-retry-join", "blue silent", false)]
    [InlineData("-retry-join", "green blue", false)]
    [InlineData("-retry-join", "peer", false)]
    [InlineData("-retry-join", "silent", true)]
    [InlineData("-retry-join", "", false)]
    [InlineData("-join", "blue down", false)]
    public Task Client_stays_and_keeps_its_session(string flag, string hosts, bool waits) => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        (ClusterAgent blue, ClusterAgent green, ClusterAgent client) = await StartAsync(cluster);
        cluster.Add("down");
        cluster.Network.Partition(cluster.Add("silent"));
        await green.StartAsync();

        TimeSpan start = cluster.Elapsed;
        await RestartAsync(client, [.. hosts.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(name => $"{flag}={Find(name)}")]);
        TimeSpan expected = waits ? s_probeTimeout : TimeSpan.Zero;
        Assert.InRange(cluster.Elapsed - start, expected, expected + TimeSpan.FromSeconds(1));
        await cluster.Delay(TimeSpan.FromSeconds(20));

        await AssertStayedAsync(blue, green);
        Assert.True(await client.Api.HasLeader());

        string Find(string name) => cluster.Agents.Single(agent => agent.Name == name).Address.ToString();
    });

    [Fact]
    public Task Client_moves_without_waiting_for_an_unresponsive_address_beyond_the_timeout() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        (ClusterAgent blue, ClusterAgent green, ClusterAgent client) = await StartAsync(cluster);
        ClusterAgent silent = cluster.Add("silent");
        cluster.Network.Partition(silent);
        await green.StartAsync();
        await RestartAsync(client, $"-retry-join={silent.Address}", $"-retry-join={green.Address}");
        await AssertMovedAsync(cluster, blue, green, client);
    });

    [Fact]
    public Task Cluster_that_appears_later_is_joined_only_after_another_restart() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        (ClusterAgent blue, ClusterAgent green, ClusterAgent client) = await StartAsync(cluster);
        string join = $"-retry-join={green.Address}";
        await RestartAsync(client, join);
        // The list stays unconfirmed across a planned restart and a crash.
        await RestartAsync(client, join);
        await cluster.UntilAsync(async () => (await File.ReadAllTextAsync(GetRecord(client))).Contains("unconfirmed", StringComparison.Ordinal), "the record");
        await client.KillAsync();
        await client.StartAsync();
        await green.StartAsync();
        await cluster.UntilLoggedAsync(client, "belongs to another cluster", times: 2);
        await AssertStayedAsync(blue, green);

        // The agent moves even if the list is too slow for the probe at its start.
        cluster.Network.Partition(green);
        await RestartAsync(client, join);
        cluster.Network.Heal();
        await AssertMovedAsync(cluster, blue, green, client);
    });

    [Fact]
    public Task List_is_checked_again_after_a_join_of_the_last_known_servers() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        (ClusterAgent blue, ClusterAgent green, ClusterAgent client) = await StartAsync(cluster);
        string join = $"-retry-join={green.Address}";
        await RestartAsync(client, join);
        await cluster.UntilMemberAsync(client, blue, GossipStatus.Alive);

        // The first attempt fails before the client has rejoined the members in its Serf snapshot.
        cluster.Network.LimitUplink(client, bytesPerSecond: 5000);
        await RestartAsync(client, join);
        await cluster.Delay(TimeSpan.FromSeconds(5));
        await green.StartAsync();
        await cluster.UntilLoggedAsync(client, "belongs to another cluster");
        await AssertStayedAsync(blue, green);
    });

    [Fact]
    public Task List_that_leads_to_the_same_cluster_later_is_confirmed() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        (ClusterAgent blue, _, ClusterAgent client) = await StartAsync(cluster);
        ClusterAgent replacement = cluster.Add("replacement", "-server", $"-retry-join={blue.Address}");
        await RestartAsync(client, $"-retry-join={replacement.Address}");
        await replacement.StartAsync();
        await cluster.UntilAsync(async () => await File.ReadAllTextAsync(GetRecord(client)) == "none\n", "the confirmation");
        Assert.Single((await blue.Api.Get("/v1/session/list")).Expect(200).Json.EnumerateArray());
    });

    [Fact]
    public Task Client_whose_cluster_is_unreachable_joins_the_new_list_when_it_responds() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        (ClusterAgent blue, ClusterAgent green, ClusterAgent client) = await StartAsync(cluster);
        foreach (ClusterAgent agent in cluster.Agents.Where(agent => agent != client)) await agent.StopAsync();
        await RestartAsync(client, $"-retry-join={green.Address}");
        await green.StartAsync();
        await cluster.UntilMemberAsync(green, client, GossipStatus.Alive);
        await cluster.UntilMemberAsync(green, blue, GossipStatus.Absent);
    });

    private static string GetRecord(ClusterAgent client) => Path.Combine(client.DataDirectory, "serf", "deferred-leave");

    /// <summary>Green is not started. It never bootstraps, so like a Consul server it has no cluster ID that would prevent a merge.</summary>
    private static async Task<(ClusterAgent Blue, ClusterAgent Green, ClusterAgent Client)> StartAsync(VirtualCluster cluster)
    {
        ClusterAgent blue = cluster.Add("blue", "-server", "-bootstrap", "-hcl=performance { raft_multiplier = 1 }");
        ClusterAgent peer = cluster.Add("peer", $"-retry-join={blue.Address}");
        ClusterAgent client = cluster.Add("client", "-retry-interval=1s", $"-retry-join={blue.Address}");
        foreach (ClusterAgent agent in cluster.Agents) await agent.StartAsync();
        await cluster.UntilMemberAsync(client, peer, GossipStatus.Alive);
        await cluster.UntilAsync(async () => (await client.Api.Put("/v1/session/create")).Status == 200, "a session");
        return (blue, cluster.Add("green", "-server", "-bootstrap-expect=3"), client);
    }

    private static async Task RestartAsync(ClusterAgent client, params string[] joinFlags)
    {
        await client.StopForRestartAsync();
        client.Flags.RemoveAll(static flag => flag.Contains("-join=", StringComparison.Ordinal));
        client.Flags.AddRange(joinFlags);
        await client.StartAsync();
    }

    private static async Task AssertStayedAsync(ClusterAgent blue, ClusterAgent green)
    {
        Assert.Single((await blue.Api.Get("/v1/session/list")).Expect(200).Json.EnumerateArray());
        Assert.Equal("blue client peer", await ListMembersAsync(blue));
        Assert.Equal("green", await ListMembersAsync(green));
    }

    private static async Task AssertMovedAsync(VirtualCluster cluster, ClusterAgent blue, ClusterAgent green, ClusterAgent client)
    {
        await cluster.UntilMemberAsync(blue, client, GossipStatus.Left);
        await cluster.UntilMemberAsync(green, client, GossipStatus.Alive);
        await cluster.Delay(TimeSpan.FromSeconds(40));
        Assert.Equal("blue client peer", await ListMembersAsync(blue));
        Assert.Equal("client green", await ListMembersAsync(green));
    }

    private static async Task<string> ListMembersAsync(ClusterAgent agent) => string.Join(
        ' ',
        (await agent.Api.Get("/v1/agent/members")).Expect(200).Json.EnumerateArray()
            .Select(static member => member.GetProperty("Name").GetString()).Order(StringComparer.Ordinal));
}
