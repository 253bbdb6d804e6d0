namespace Consul.Fast.Cluster.Tests;

/// <summary>A cluster that has lost quorum continues with its remaining servers.</summary>
public sealed class RecoveryTests
{
    private const string FastElections = "-hcl=performance { raft_multiplier = 1 }";

    [Fact]
    public Task Two_of_five_servers_recover_together() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        ClusterAgent[] servers = await cluster.StartServersAsync(5, FastElections);
        await cluster.PutAsync(servers[0], "before", "1");
        // The three lost servers are a quorum, and might otherwise be the only ones with the write.
        await cluster.UntilAppliedAsync("before", "1");
        await KillAndRecoverAsync(cluster, servers[1], servers[2..]);
        await cluster.PutAsync(servers[1], "after", "2");
        await cluster.UntilVotersAsync(servers[1], 2);
        await cluster.UntilAppliedAsync("before", "1");
        await cluster.UntilAppliedAsync("after", "2");
    });

    [Fact]
    public Task Clients_and_other_datacenters_never_return_to_abandoned_servers() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        ClusterAgent[] servers = await cluster.StartServersAsync(3, FastElections);
        (ClusterAgent survivor, ClusterAgent[] lost) = (servers[2], servers[..2]);
        await cluster.PutAsync(survivor, "k", "before");
        await cluster.UntilAppliedAsync("k", "before");
        ClusterAgent far = cluster.Add(
            "far",
            ["-server", "-bootstrap", "-datacenter=dc2", "-retry-interval-wan=1s", .. servers.Select(static s => $"-retry-join-wan={s.Address}")]);
        await far.StartAsync();
        ClusterAgent[] callers = [await cluster.StartClientAsync(servers), far];
        foreach (ClusterAgent caller in callers) await cluster.PutAsync(caller, "k?dc=dc1", "before");
        await KillAndRecoverAsync(cluster, survivor, lost);
        foreach (ClusterAgent caller in callers) await cluster.PutAsync(caller, "k?dc=dc1", "after");
        string id = await File.ReadAllTextAsync(Path.Combine(survivor.DataDirectory, "raft", "cluster-id"));
        foreach (ClusterAgent caller in callers)
        {
            string known = Path.Combine(caller.DataDirectory, "serf", "known-clusters");
            await cluster.UntilAsync(async () => (await File.ReadAllTextAsync(known)).Contains(id), $"{caller} to persist the new cluster ID");
        }

        // With these agents down, the abandoned servers cannot learn of the recovery, so they elect a leader.
        foreach (ClusterAgent agent in callers.Append(survivor)) await agent.KillAsync();
        foreach (ClusterAgent server in lost) await server.StartAsync();
        await cluster.AgreeOnLeaderAsync(3);
        await cluster.UntilAppliedAsync("k", "before");
        foreach (ClusterAgent caller in callers)
        {
            await caller.StartAsync();
            await cluster.UntilLoggedAsync(caller, "ignoring a server that has the cluster ID from before");
            (await caller.Api.Get("/v1/kv/k?dc=dc1&stale")).Expect(500);
            (await caller.Api.Put("/v1/kv/k?dc=dc1", "lost")).Expect(500);
        }

        await survivor.StartAsync();
        foreach (ClusterAgent caller in callers)
        {
            AgentResponse read = null!;
            await cluster.UntilAsync(async () => (read = await caller.Api.Get("/v1/kv/k?dc=dc1&raw&consistent")).Status == 200, "a read");
            Assert.Equal("after", read.Text);
        }
    });

    internal static async Task KillAndRecoverAsync(VirtualCluster cluster, ClusterAgent survivor, ClusterAgent[] lost)
    {
        foreach (ClusterAgent server in lost) await server.KillAsync();
        foreach (ClusterAgent server in lost) await cluster.UntilMemberAsync(survivor, server, GossipStatus.Failed);
        string ids = string.Join('&', lost.Select(static server => $"give-up={File.ReadAllText(Path.Combine(server.DataDirectory, "node-id"))}"));
        await cluster.UntilAsync(async () => (await survivor.Api.Put($"/v1/operator/raft/recover?{ids}")).Status == 200, "the recovery");
    }
}
