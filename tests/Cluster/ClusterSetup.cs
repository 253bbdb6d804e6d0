namespace Consul.Fast.Cluster.Tests;

/// <summary>Starts common topologies.</summary>
internal static class ClusterSetup
{
    /// <summary>Starts a cluster at the state level of one that came from Consul, at which agents retry no interrupted write.</summary>
    public const string LevelZero = "-hcl=initial_state_level = 0";

    /// <summary>Starts servers, and waits until all of them are healthy voters.</summary>
    /// <param name="flags">Flags for each server. With ACLs, they must set a default token that may read the autopilot state.</param>
    public static async Task<ClusterAgent[]> StartServersAsync(this VirtualCluster cluster, int count, params string[] flags)
    {
        var servers = new ClusterAgent[count];
        for (int i = 0; i < count; i++)
            servers[i] = cluster.Add($"s{cluster.Agents.Count + 1}", ["-server", $"-bootstrap-expect={count}", .. flags]);
        foreach (ClusterAgent server in servers) await server.JoinAndStartAsync(servers);
        foreach (ClusterAgent server in servers)
        {
            await cluster.UntilAsync(
                async () => await server.Api.Get("/v1/operator/autopilot/health") is { Status: 200 } health
                    && health.Json.GetProperty("Servers").EnumerateArray().Count(static s => s.GetProperty("Voter").GetBoolean()) == count,
                $"{count} healthy voters");
        }

        return servers;
    }

    /// <summary>Starts a client agent, and waits until it reaches a leader.</summary>
    public static async Task<ClusterAgent> StartClientAsync(this VirtualCluster cluster, ClusterAgent[] servers, params string[] flags)
    {
        ClusterAgent client = cluster.Add($"c{cluster.Agents.Count + 1}", flags);
        await client.JoinAndStartAsync(servers);
        await cluster.UntilAsync(client.Api.HasLeader, $"{client} to reach a leader");
        return client;
    }

    /// <summary>Waits until a running server reports a running leader, and returns that leader.</summary>
    public static async Task<ClusterAgent> FindLeaderAsync(this VirtualCluster cluster, ClusterAgent server)
    {
        ClusterAgent? leader = null;
        await cluster.UntilAsync(
            async () =>
            {
                string address = (await server.Api.Get("/v1/status/leader")).Text.Trim();
                leader = cluster.Agents.FirstOrDefault(agent => agent.IsRunning && address == $"\"{agent.Address}:8300\"");
                return leader is not null;
            },
            $"{server} to report a leader");
        return leader!;
    }

    private static Task JoinAndStartAsync(this ClusterAgent agent, ClusterAgent[] servers)
    {
        agent.Flags.AddRange(["-retry-interval=1s", .. servers.Select(static server => $"-retry-join={server.Address}")]);
        return agent.StartAsync();
    }
}
