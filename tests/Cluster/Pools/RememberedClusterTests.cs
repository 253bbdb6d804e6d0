namespace Consul.Fast.Cluster.Tests;

/// <summary>A restarted agent stays out of other clusters, but finds its own after its servers were moved, replaced or rebuilt.</summary>
public sealed class RememberedClusterTests
{
    /// <summary>Longer than the interval of the state exchange, by which two pools with a common member merge.</summary>
    private static readonly TimeSpan s_mergeTime = TimeSpan.FromSeconds(65);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task Crashed_client_skips_another_cluster_at_its_servers_address(bool hasList) => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        ClusterAgent blue = await cluster.StartClusterAsync("blue"), client = await cluster.StartMemberAsync("client", blue);
        ClusterAgent moved = cluster.Add("blue", [.. blue.Flags]);
        await RestartAsync(cluster, client, hasList ? [blue, moved] : []);
        await client.KillAsync();
        await blue.KillAsync();
        ClusterAgent green = await cluster.StartClusterAsync("green", blue.Address);
        await moved.StartAsync();
        await cluster.PutAsync(moved, "key", "value");
        await client.StartAsync();

        await cluster.Delay(s_mergeTime);
        Assert.Equal(["green"], await green.ListLiveMembersAsync());
        Assert.Contains("belongs to another cluster", client.Log, StringComparison.Ordinal);
        if (hasList) Assert.Equal(["blue", "client"], await client.ListLiveMembersAsync());
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task Unchanged_list_is_not_followed_while_an_own_server_responds(bool isLate) => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        ClusterAgent blue = await cluster.StartClusterAsync("blue"), peer = await cluster.StartMemberAsync("peer", blue);
        ClusterAgent client = await cluster.StartMemberAsync("client", peer);
        await client.KillAsync();
        await peer.LeaveAsync();
        if (isLate) await client.StartAsync();
        // Until it has a cluster ID, the other server looks like a new server of the client's cluster.
        cluster.Network.Partition(peer);
        ClusterAgent green = await cluster.StartClusterAsync("green", peer.Address);
        cluster.Network.Heal();
        if (!isLate) await client.StartAsync();
        await cluster.UntilMemberAsync(client, blue, GossipStatus.Alive);

        // A running client does not move during an outage either.
        await blue.KillAsync();
        await cluster.Delay(s_mergeTime);
        Assert.Equal(["client"], await client.ListLiveMembersAsync());
        Assert.Equal(["green"], await green.ListLiveMembersAsync());
    });

    [Theory]
    [InlineData(false, "-rejoin=false")]
    [InlineData(true, "-rejoin=false")]
    [InlineData(false, "-rejoin")]
    public Task Clients_move_before_their_new_server_starts(bool crashes, string flag) => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        ClusterAgent blue = await cluster.StartClusterAsync("blue"), remaining = await cluster.StartMemberAsync("remaining", blue);
        ClusterAgent[] clients = [await cluster.StartMemberAsync("app1", blue), await cluster.StartMemberAsync("app2", blue)];
        ClusterAgent host = cluster.Add("host");
        // The clients still list the server as alive.
        await blue.StopAsync();
        foreach (ClusterAgent client in clients)
        {
            client.Flags.Add(flag);
            await client.StopAsync(crashes);
            await client.StartWithListAsync(host);
        }

        await cluster.Delay(s_mergeTime);
        ClusterAgent green = await cluster.StartClusterAsync("green", host.Address);
        await cluster.Delay(s_mergeTime);
        Assert.Equal(["app1", "app2", "green"], await green.ListLiveMembersAsync());
        Assert.Equal(["remaining"], await remaining.ListLiveMembersAsync());
    });

    [Fact]
    public Task Retry_max_ends_only_a_client_that_has_found_no_server() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        ClusterAgent blue = await cluster.StartClusterAsync("blue"), client = await cluster.StartMemberAsync("client", blue);
        ClusterAgent down = cluster.Add("down");
        string key = await cluster.LockAsync(client);
        client.Flags.Add("-retry-max=2");
        await RestartAsync(cluster, client, down);
        await cluster.UntilLoggedAsync(client, "will retry", times: 3);
        await cluster.Delay(TimeSpan.FromSeconds(5));
        Assert.DoesNotContain("retry exhausted", client.Log, StringComparison.Ordinal);
        Assert.True(await blue.IsLockedAsync(key));

        await blue.KillAsync();
        await cluster.Delay(TimeSpan.FromSeconds(20));
        Assert.DoesNotContain("retry exhausted", client.Log, StringComparison.Ordinal);
        await RestartAsync(cluster, client, down);
        await cluster.UntilLoggedAsync(client, "retry exhausted");
    });

    [Fact]
    public Task Client_that_left_follows_its_unchanged_list() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        ClusterAgent blue = await cluster.StartClusterAsync("blue"), peer = await cluster.StartMemberAsync("peer", blue);
        ClusterAgent client = await cluster.StartMemberAsync("client", peer);
        await client.LeaveAsync();
        await peer.LeaveAsync();
        ClusterAgent green = await cluster.StartClusterAsync("green", peer.Address);
        await client.StartAsync();
        await cluster.UntilHealthAsync(green, client, "passing");
        Assert.Equal(["blue"], await blue.ListLiveMembersAsync());
    });

    [Theory]
    [InlineData("blue", false, false)]
    [InlineData("blue", true, false)]
    [InlineData("rebuilt", true, false)]
    [InlineData("rebuilt", true, true)]
    public Task Restarted_client_joins_a_rebuilt_cluster(string name, bool hasList, bool startsFirst) => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        ClusterAgent blue = await cluster.StartClusterAsync("blue"), client = await cluster.StartMemberAsync("client", blue);
        await RestartAsync(cluster, client, hasList ? [blue] : []);
        await client.StopForRestartAsync();
        await blue.KillAsync();
        Directory.Delete(blue.DataDirectory, recursive: true);
        // The client must not get in before the new server has a cluster ID.
        cluster.Network.Partition(client);
        if (startsFirst) await client.StartAsync();
        await cluster.Delay(TimeSpan.FromSeconds(30));
        ClusterAgent rebuilt = await cluster.StartClusterAsync(name, blue.Address);
        cluster.Network.Heal();
        if (!startsFirst) await client.StartAsync();
        await cluster.UntilHealthAsync(rebuilt, client, "passing");
    });

    [Fact]
    public Task Client_without_a_list_needs_a_join_after_a_rebuild_on_new_hosts() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        (ClusterAgent blue, ClusterAgent peer, ClusterAgent client) = await StartWithCrashedClientAsync(cluster);
        await blue.KillAsync();
        ClusterAgent rebuilt = await cluster.StartClusterAsync("rebuilt");
        await RestartAsync(cluster, peer, rebuilt);
        await client.StartAsync();
        await cluster.Delay(s_mergeTime);
        Assert.Equal(["client"], await client.ListLiveMembersAsync());

        (await client.Api.Put($"/v1/agent/join/{rebuilt.Address}")).Expect(200);
        await cluster.Delay(TimeSpan.FromSeconds(2));
        await RestartAsync(cluster, client);
        await cluster.UntilMemberAsync(client, rebuilt, GossipStatus.Alive);
    });

    [Fact]
    public Task Client_without_a_list_finds_servers_that_replaced_all_others() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        (ClusterAgent blue, _, ClusterAgent client) = await StartWithCrashedClientAsync(cluster);
        ClusterAgent replacement = await cluster.StartAgentAsync("replacement", null, "-server", $"-retry-join={blue.Address}");
        await cluster.UntilVotersAsync(blue, 2);
        await blue.LeaveAsync();
        cluster.Network.Partition(blue);
        await ForgetAsync(cluster, replacement, client);
        await client.StartAsync();
        await cluster.UntilHealthAsync(replacement, client, "passing");
    });

    [Fact]
    public Task Client_without_a_list_finds_its_single_server_at_a_new_address() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        (ClusterAgent blue, ClusterAgent peer, ClusterAgent client) = await StartWithCrashedClientAsync(cluster);
        await ForgetAsync(cluster, blue, client);
        await blue.KillAsync();
        ClusterAgent moved = await cluster.StartAgentAsync("blue", null, "-server", "-bootstrap");
        await cluster.PutAsync(peer, "key", "value");
        await client.StartAsync();
        await cluster.UntilHealthAsync(moved, client, "passing");
    });

    [Fact]
    public Task Clients_with_a_new_list_start_before_their_server_at_a_new_address() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        ClusterAgent blue = await cluster.StartClusterAsync("blue"), moved = cluster.Add("blue", [.. blue.Flags]);
        ClusterAgent[] clients = [await cluster.StartMemberAsync("app1", blue), await cluster.StartMemberAsync("app2", blue)];
        await blue.StopAsync();
        foreach (ClusterAgent client in clients) await RestartAsync(cluster, client, moved);
        await moved.StartAsync();
        foreach (ClusterAgent client in clients) await cluster.PutAsync(client, "key", "value");
        await cluster.Delay(s_mergeTime);
        Assert.Equal(["app1", "app2", "blue"], await moved.ListLiveMembersAsync());
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task Client_that_restarts_during_an_outage_without_a_new_list_stays(bool hasList) => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        ClusterAgent blue = await cluster.StartClusterAsync("blue");
        ClusterAgent client = await cluster.StartMemberAsync("client", blue);
        await cluster.StartMemberAsync("peer", blue);
        string key = await cluster.LockAsync(client);
        await blue.KillAsync();
        await RestartAsync(cluster, client, hasList ? [blue] : []);
        await blue.StartAsync();
        await cluster.PutAsync(client, "key", "value");
        await cluster.Delay(s_mergeTime);
        Assert.True(await blue.IsLockedAsync(key));
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task Client_stays_during_an_outage_if_its_new_list_names_an_old_server(bool isOtherUp) => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        ClusterAgent blue = await cluster.StartClusterAsync("blue"), host = cluster.Add("host");
        ClusterAgent client = await cluster.StartMemberAsync("client", blue);
        await cluster.StartMemberAsync("peer", blue);
        string key = await cluster.LockAsync(client);
        await blue.KillAsync();
        await RestartAsync(cluster, client, blue, host);
        if (isOtherUp) await cluster.StartClusterAsync("green", host.Address);
        await cluster.Delay(TimeSpan.FromSeconds(10));
        await blue.StartAsync();
        await cluster.Delay(s_mergeTime);
        Assert.DoesNotContain("leaving the cluster", client.Log, StringComparison.Ordinal);
        Assert.Equal(["blue", "client", "peer"], await blue.ListLiveMembersAsync());
        Assert.True(await blue.IsLockedAsync(key));
    });

    [Fact]
    public Task Single_server_rejoins_its_clients_before_it_deregisters_any() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        ClusterAgent blue = await cluster.StartClusterAsync("blue"), client = await cluster.StartMemberAsync("client", blue);
        string key = await cluster.LockAsync(client);
        cluster.Network.MaxDelay = TimeSpan.FromMilliseconds(50);
        await blue.KillAsync();
        await blue.StartAsync();
        await cluster.Delay(TimeSpan.FromSeconds(10));
        Assert.True(await blue.IsLockedAsync(key));
    });

    [Fact]
    public Task Client_stays_during_a_long_outage_of_servers_without_a_cluster_ID() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        ClusterAgent server = await cluster.StartAgentAsync("server", null, "-server", "-bootstrap-expect=3");
        ClusterAgent peer = await cluster.StartAgentAsync("peer", null, $"-retry-join={server.Address}");
        ClusterAgent client = await cluster.StartAgentAsync("client", null, $"-retry-join={server.Address}");
        await cluster.UntilMemberAsync(client, peer, GossipStatus.Alive);
        await server.KillAsync();
        await cluster.Delay(s_mergeTime);
        await RestartAsync(cluster, client, server, cluster.Add("host"));
        Assert.DoesNotContain("leaving the cluster", client.Log, StringComparison.Ordinal);
        Assert.Equal(["client", "peer"], await peer.ListLiveMembersAsync());
    });

    [Theory]
    [InlineData("-bootstrap", 0)]
    [InlineData("-bootstrap", 90)]
    [InlineData("-bootstrap-expect=3", 0)]
    [InlineData("-bootstrap-expect=3", 90)]
    public Task Client_with_a_longer_list_does_not_wait_for_a_silent_server(string flag, int silentSeconds) => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        ClusterAgent blue = await cluster.StartAgentAsync("blue", null, "-server", flag);
        ClusterAgent client = await cluster.StartAgentAsync("client", null, $"-retry-join={blue.Address}");
        await cluster.StartAgentAsync("peer", null, $"-retry-join={blue.Address}");
        await cluster.Delay(TimeSpan.FromSeconds(5));
        cluster.Network.Partition(blue);
        await cluster.Delay(TimeSpan.FromSeconds(silentSeconds));
        await client.StopForRestartAsync();
        TimeSpan start = cluster.Elapsed;
        await client.StartWithListAsync(blue, cluster.Add("host"));
        Assert.InRange(cluster.Elapsed - start, TimeSpan.Zero, TimeSpan.FromSeconds(3));
        Assert.DoesNotContain("leaving the cluster", client.Log, StringComparison.Ordinal);
    });

    [Fact]
    public Task Former_member_that_runs_alone_does_not_end_the_search_for_a_server() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        ClusterAgent server = await cluster.StartAgentAsync("server", null, "-server", "-bootstrap-expect=3"), down = cluster.Add("down");
        foreach (string name in (string[])["peer", "alone", "client"]) await cluster.StartAgentAsync(name, null, $"-retry-join={server.Address}");
        (ClusterAgent alone, ClusterAgent client) = (cluster.Agents[^2], cluster.Agents[^1]);
        await cluster.Delay(TimeSpan.FromSeconds(3));
        await client.StopForRestartAsync();
        await alone.LeaveAsync();
        await alone.StartWithListAsync(down);

        cluster.Network.LimitUplink(server, bytesPerSecond: 5000);
        await client.StartWithListAsync(down);
        Assert.DoesNotContain("leaving the cluster", client.Log, StringComparison.Ordinal);
    });

    [Fact]
    public Task Restarted_clients_find_each_other_while_their_server_is_silent() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        ClusterAgent blue = await cluster.StartClusterAsync("blue");
        ClusterAgent[] clients = [await cluster.StartMemberAsync("app1", blue), await cluster.StartMemberAsync("app2", blue)];
        string[] keys = [await cluster.LockAsync(clients[0]), await cluster.LockAsync(clients[1])];
        await blue.StopAsync();
        cluster.Network.Partition(blue);
        foreach (ClusterAgent client in clients) await client.StopForRestartAsync();
        foreach (ClusterAgent client in clients) await client.StartAsync();
        await cluster.Delay(TimeSpan.FromSeconds(1));
        Assert.Equal(["app1", "app2"], await clients[0].ListLiveMembersAsync());

        cluster.Network.Heal();
        await blue.StartAsync();
        await cluster.Delay(TimeSpan.FromSeconds(10));
        foreach (string key in keys) Assert.True(await blue.IsLockedAsync(key));
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task Client_prefers_its_silent_or_moved_server_to_a_members_unknown_servers(bool moves) => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        ClusterAgent blue = await cluster.StartClusterAsync("blue"), peer = await cluster.StartMemberAsync("peer", blue);
        ClusterAgent client = await cluster.StartMemberAsync("client", blue), moved = cluster.Add("blue", [.. blue.Flags]);
        await RestartAsync(cluster, client, blue, moved);
        await client.KillAsync();
        ClusterAgent green = await cluster.StartAgentAsync("green", null, "-server", "-bootstrap-expect=3");
        await peer.LeaveAsync();
        await peer.StartWithListAsync(green);
        await cluster.UntilMemberAsync(peer, green, GossipStatus.Alive);

        cluster.Network.Partition(blue);
        if (moves) await blue.KillAsync();
        await client.StartAsync();
        await cluster.Delay(TimeSpan.FromSeconds(2));
        if (moves) await moved.StartAsync();
        else cluster.Network.Heal();
        await cluster.Delay(s_mergeTime);
        Assert.Equal(["blue", "client"], await client.ListLiveMembersAsync());
        Assert.Equal(["green", "peer"], await green.ListLiveMembersAsync());
    });

    [Fact]
    public Task Server_that_was_rebuilt_alone_rejoins_its_clients() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        ClusterAgent blue = await cluster.StartClusterAsync("blue");
        ClusterAgent other = await cluster.StartAgentAsync("other", null, "-server", $"-retry-join={blue.Address}");
        await cluster.UntilVotersAsync(blue, 2);
        await cluster.Delay(TimeSpan.FromSeconds(2));
        await other.KillAsync();
        await blue.KillAsync();
        Directory.Delete(Path.Combine(blue.DataDirectory, "raft"), recursive: true);
        await blue.StartAsync();
        string key = await cluster.LockAsync(await cluster.StartMemberAsync("client", blue));

        await blue.KillAsync();
        await blue.StartAsync();
        await cluster.Delay(TimeSpan.FromSeconds(10));
        Assert.True(await blue.IsLockedAsync(key));
    });

    /// <summary>The servers never bootstrap, so like Consul's servers they have no cluster ID.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task Client_finds_replaced_servers_without_a_cluster_ID(bool hasList) => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        ClusterAgent first = await cluster.StartAgentAsync("first", null, "-server", "-bootstrap-expect=3");
        ClusterAgent client = await cluster.StartAgentAsync("client", null, $"-retry-join={first.Address}");
        await cluster.UntilMemberAsync(client, first, GossipStatus.Alive);
        await RestartAsync(cluster, client, hasList ? [first] : []);
        await client.KillAsync();
        await first.KillAsync();
        ClusterAgent second = await cluster.StartAgentAsync("second", first.Address, "-server", "-bootstrap-expect=3");
        await client.StartAsync();
        await cluster.UntilMemberAsync(second, client, GossipStatus.Alive);
    });

    [Fact]
    public Task Client_with_a_new_list_stays_if_a_server_without_a_cluster_ID_responds() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        ClusterAgent server = await cluster.StartAgentAsync("server", null, "-server", "-bootstrap-expect=3");
        // The client must find the server although most members are clients.
        for (int i = 0; i < 8; i++) await cluster.StartAgentAsync($"c{i}", null, $"-retry-join={server.Address}");
        ClusterAgent client = cluster.Agents[^1], down = cluster.Add("down");
        await cluster.Delay(TimeSpan.FromSeconds(3));
        for (int i = 0; i < 3; i++) await RestartAsync(cluster, client, down);
        Assert.DoesNotContain("leaving the cluster", client.Log, StringComparison.Ordinal);
        await cluster.UntilMemberAsync(client, server, GossipStatus.Alive);
    });

    [Fact]
    public Task Client_without_a_list_finds_its_cluster_after_a_recovery() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        (ClusterAgent blue, _, ClusterAgent client) = await StartWithCrashedClientAsync(cluster);
        ClusterAgent survivor = await cluster.StartAgentAsync("survivor", null, "-server", $"-retry-join={blue.Address}");
        await cluster.UntilVotersAsync(blue, 2);
        await ForgetAsync(cluster, blue, client);
        await RecoveryTests.KillAndRecoverAsync(cluster, survivor, [blue]);
        await cluster.PutAsync(survivor, "key", "value");
        await client.StartAsync();
        await cluster.UntilHealthAsync(survivor, client, "passing");
    });

    [Fact]
    public Task Server_skips_another_cluster_at_a_peers_address_and_rejoins_both_pools() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        ClusterAgent[] servers = await cluster.StartServersAsync(3, "-hcl=performance { raft_multiplier = 1 }");
        ClusterAgent far = await cluster.StartAgentAsync(
            "far", null, "-server", "-bootstrap", "-datacenter=dc2", $"-retry-join-wan={servers[0].Address}");
        ClusterAgent peer = await cluster.StartMemberAsync("peer", servers[0]);
        await cluster.PutAsync(servers[2], "key?dc=dc2", "value");
        await servers[2].KillAsync();
        await peer.LeaveAsync();
        ClusterAgent green = await cluster.StartClusterAsync("green", peer.Address);
        await servers[2].StartWithListAsync(peer);

        await cluster.PutAsync(servers[2], "key?dc=dc2", "value");
        await cluster.PutAsync(far, "key?dc=dc1", "value");
        await cluster.Delay(s_mergeTime);
        Assert.Equal(["s1", "s2", "s3"], await servers[2].ListLiveMembersAsync());
        Assert.Equal(["green"], await green.ListLiveMembersAsync());
    });

    private static async Task RestartAsync(VirtualCluster cluster, ClusterAgent client, params ClusterAgent[] list)
    {
        await client.StopForRestartAsync();
        await client.StartWithListAsync(list);
        await cluster.Delay(TimeSpan.FromSeconds(2));
    }

    /// <summary>The client has no join list.</summary>
    private static async Task<(ClusterAgent Blue, ClusterAgent Peer, ClusterAgent Client)> StartWithCrashedClientAsync(VirtualCluster cluster)
    {
        ClusterAgent blue = await cluster.StartClusterAsync("blue"), peer = await cluster.StartMemberAsync("peer", blue);
        ClusterAgent client = await cluster.StartMemberAsync("client", blue);
        await RestartAsync(cluster, client);
        await client.KillAsync();
        return (blue, peer, client);
    }

    /// <summary>Removes a crashed client from the pool, so that no member reconnects to it.</summary>
    private static async Task ForgetAsync(VirtualCluster cluster, ClusterAgent server, ClusterAgent client)
    {
        await cluster.UntilMemberAsync(server, client, GossipStatus.Failed);
        (await server.Api.Put($"/v1/agent/force-leave/{client}?prune")).Expect(200);
        await cluster.Delay(TimeSpan.FromSeconds(35));
    }
}
