namespace Consul.Fast.Cluster.Tests;

/// <summary>Agents keep looking for their cluster, and an emptied server finds it before it bootstraps another.</summary>
public sealed class RejoinTests
{
    [Fact]
    public Task Client_and_remote_server_rejoin_a_server_that_left() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        ClusterAgent server = await StartAsync(cluster, "s1", "-server", "-bootstrap");
        await cluster.PutAsync(server, "key", "value");
        ClusterAgent[] others =
        [
            await StartAsync(cluster, "c1", $"-retry-join={server.Address}", "-retry-max=1"),
            await StartAsync(cluster, "s2", "-server", "-bootstrap", "-datacenter=dc2", $"-retry-join-wan={server.Address}", "-retry-max-wan=1"),
        ];
        foreach (ClusterAgent agent in others) await UntilReadAsync(cluster, agent, "value");
        await server.LeaveAsync();
        // More failures than retry_max allows at startup.
        foreach (ClusterAgent agent in others) await cluster.UntilLoggedAsync(agent, "will retry", times: 2);
        await server.StartAsync();
        foreach (ClusterAgent agent in others) await UntilReadAsync(cluster, agent, "value");
        Assert.All(others, static agent => Assert.DoesNotContain("retry exhausted", agent.Log, StringComparison.Ordinal));
    });

    [Fact]
    public Task Client_that_lost_its_servers_stays_out_of_another_cluster_at_its_join_address() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        ClusterAgent server = await StartAsync(cluster, "s1", "-server", "-bootstrap");
        await cluster.PutAsync(server, "key", "value");
        ClusterAgent client = await StartAsync(cluster, "c1", $"-retry-join={server.Address}");
        await UntilReadAsync(cluster, client, "value");
        await server.LeaveAsync();
        Directory.Delete(server.DataDirectory, recursive: true);
        await server.StartAsync();
        await cluster.UntilLoggedAsync(client, "Failed push/pull merge", times: 2);
        Assert.Equal(1, (await server.Api.Get("/v1/agent/members")).Expect(200).Json.GetArrayLength());
        Assert.Equal("No known Consul servers", (await client.Api.Get("/v1/kv/key")).Expect(500).Text);
    });

    [Fact]
    public Task Client_that_outlives_its_join_address_returns_only_to_its_own_cluster() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        ClusterAgent first = await StartAsync(cluster, "s1", "-server", "-bootstrap");
        await cluster.PutAsync(first, "key", "value");
        ClusterAgent client = await StartAsync(cluster, "c1", $"-retry-join={first.Address}");
        ClusterAgent second = await StartAsync(cluster, "s2", "-server", $"-retry-join={first.Address}");
        await cluster.UntilVotersAsync(first, 2);
        await first.LeaveAsync();
        await cluster.AgreeOnLeaderAsync(1);

        await client.LeaveAsync();
        await client.StartAsync();
        await UntilReadAsync(cluster, client, "value");

        // A changed retry_join may be meant to move the agent to another cluster.
        await client.LeaveAsync();
        client.Flags.Add($"-retry-join={cluster.Add("down").Address}");
        await client.StartAsync();
        await AssertStaysAloneAsync();

        client.Flags.RemoveAt(client.Flags.Count - 1);
        await client.StopAsync();
        await second.StopAsync();
        Directory.Delete(second.DataDirectory, recursive: true);
        second.Flags.Add("-bootstrap");
        await second.StartAsync();
        await cluster.PutAsync(second, "key", "other");
        await client.StartAsync();
        await AssertStaysAloneAsync();
        Assert.Contains("no member is a live server of this agent's cluster", client.Log, StringComparison.Ordinal);
        Assert.Equal(1, (await second.Api.Get("/v1/agent/members")).Json.GetArrayLength());

        async Task AssertStaysAloneAsync()
        {
            await cluster.Delay(TimeSpan.FromMinutes(1));
            Assert.Equal(1, (await client.Api.Get("/v1/agent/members")).Json.GetArrayLength());
        }
    });

    [Fact]
    public Task Leader_keeps_the_nodes_that_started_before_their_network() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        ClusterAgent[] servers = await cluster.StartServersAsync(3, "-hcl=performance { raft_multiplier = 1 }");
        ClusterAgent client = await cluster.StartClientAsync(servers);
        await cluster.UntilHealthAsync(client, client, "passing");
        string session = $"{(await client.Api.Put("/v1/session/create", "{}")).Expect(200).Json.GetProperty("ID")}";
        await RestartWithoutNetworkAsync(cluster, [.. servers, client], "-retry-interval=50s");
        // Raft elects a leader before the agents retry.
        await cluster.Delay(TimeSpan.FromSeconds(35));
        cluster.Network.Heal();
        foreach (ClusterAgent agent in servers.Append(client)) await cluster.PutAsync(agent, "key", "value");
        await cluster.Delay(TimeSpan.FromMinutes(2));
        Assert.Equal(1, (await client.Api.Get($"/v1/session/info/{session}")).Json.GetArrayLength());
        Assert.All(servers, static server => Assert.DoesNotContain("deregistering member", server.Log, StringComparison.Ordinal));
        Assert.All(servers, static server => Assert.DoesNotContain("removing server", server.Log, StringComparison.OrdinalIgnoreCase));
    });

    [Fact]
    public Task Client_without_a_join_list_stays_out_of_another_cluster_at_a_former_address() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        ClusterAgent server = await StartAsync(cluster, "s1", "-server", "-bootstrap");
        await cluster.PutAsync(server, "key", "value");
        ClusterAgent client = await StartAsync(cluster, "c1", $"-retry-join={server.Address}");
        await UntilReadAsync(cluster, client, "value");
        await server.KillAsync();
        await RestartWithoutNetworkAsync(cluster, [client], "-retry-interval=1s");
        Directory.Delete(server.DataDirectory, recursive: true);
        await server.StartAsync();
        await cluster.Delay(TimeSpan.FromSeconds(15));
        cluster.Network.Heal();
        await cluster.UntilLoggedAsync(client, "belongs to another cluster", times: 2);
        Assert.Equal(1, (await server.Api.Get("/v1/agent/members")).Json.GetArrayLength());
    });

    [Fact]
    public Task Emptied_server_in_bootstrap_mode_joins_the_running_cluster() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        string backup = Path.Combine(cluster.Directory, "state.snap");
        ClusterAgent leader = (await cluster.StartServersAsync(1))[0];
        await cluster.PutAsync(leader, "key", "old");
        await File.WriteAllBytesAsync(backup, (await leader.Api.Get("/v1/snapshot")).Expect(200).Body);
        await cluster.PutAsync(leader, "key", "new");

        string join = $"-retry-join={leader.Address}";
        ClusterAgent[] emptied =
        [
            await StartAsync(cluster, "e1", "-server", "-bootstrap-expect=1", join, $"-restore={backup}"),
            await StartAsync(cluster, "e2", "-server", "-bootstrap", join),
        ];
        foreach (ClusterAgent server in emptied)
        {
            await cluster.UntilLoggedAsync(server, "existing cluster found, joining it");
            Assert.DoesNotContain("cluster leadership acquired", server.Log, StringComparison.Ordinal);
        }

        // The same settings start a cluster while no peer is up.
        string joinNobody = $"-retry-join={cluster.Add("down").Address}";
        await UntilReadAsync(cluster, await StartAsync(cluster, "f1", "-server", "-bootstrap-expect=1", joinNobody, $"-restore={backup}"), "old");
    });

    [Fact]
    public Task Server_in_bootstrap_mode_that_lost_its_log_rejoins_through_its_serf_snapshot() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        ClusterAgent first = await StartAsync(cluster, "s1", "-server", "-bootstrap");
        for (int n = 2; n <= 3; n++) await StartAsync(cluster, $"s{n}", "-server", $"-retry-join={first.Address}");
        await cluster.AgreeOnLeaderAsync(3);
        await cluster.UntilVotersAsync(first, 3);
        await cluster.PutAsync(first, "key", "value");
        string members = Path.Combine(first.DataDirectory, "serf", "local.snapshot");
        await cluster.UntilAsync(
            async () => (await File.ReadAllTextAsync(members)).Contains("alive: s2", StringComparison.Ordinal), "a peer in the Serf snapshot");
        await first.KillAsync();
        await cluster.AgreeOnLeaderAsync(2);
        Directory.Delete(Path.Combine(first.DataDirectory, "raft"), recursive: true);
        await first.StartAsync();
        await cluster.AgreeOnLeaderAsync(3);
        await UntilReadAsync(cluster, first, "value");
    });

    /// <summary>Kills agents, and starts them without <c>retry_join</c>, each cut off from all others.</summary>
    private static async Task RestartWithoutNetworkAsync(VirtualCluster cluster, ClusterAgent[] agents, string interval)
    {
        await cluster.Delay(TimeSpan.FromSeconds(3));
        await Task.WhenAll(agents.Select(static agent => agent.KillAsync()));
        foreach (ClusterAgent agent in agents)
        {
            cluster.Network.Partition(agent);
            agent.Flags.RemoveAll(static flag => flag.StartsWith("-retry-", StringComparison.Ordinal));
            agent.Flags.Add(interval);
            await agent.StartAsync();
        }
    }

    private static Task UntilReadAsync(VirtualCluster cluster, ClusterAgent agent, string value) =>
        cluster.UntilAsync(async () => (await agent.Api.Get("/v1/kv/key?raw&dc=dc1")).Text == value, $"{agent} to read {value}");

    private static async Task<ClusterAgent> StartAsync(VirtualCluster cluster, string name, params string[] flags)
    {
        ClusterAgent agent = cluster.Add(name, ["-retry-interval=1s", "-retry-interval-wan=1s", "-hcl=performance { raft_multiplier = 1 }", .. flags]);
        await agent.StartAsync();
        return agent;
    }
}
