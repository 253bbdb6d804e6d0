using System.Net;

namespace Consul.Fast.Cluster.Tests;

/// <summary>Steps that the tests of joining share.</summary>
internal static class JoinSteps
{
    private static readonly string[] s_fast = ["-retry-interval=1s", "-hcl=performance { raft_multiplier = 1 }"];

    /// <summary>Starts the only server of a new cluster, and waits until it announces its cluster ID.</summary>
    /// <param name="address">Null for the next free address.</param>
    public static async Task<ClusterAgent> StartClusterAsync(this VirtualCluster cluster, string name, IPAddress? address = null)
    {
        ClusterAgent server = await cluster.StartAgentAsync(name, address, "-server", "-bootstrap");
        await cluster.UntilAsync(
            async () => (await server.Api.Get("/v1/agent/self")).Json.GetProperty("Member").GetProperty("Tags").TryGetProperty("cluster", out _),
            $"the cluster ID of {server}");
        return server;
    }

    /// <summary>Starts a client, and waits until it has persisted its cluster.</summary>
    public static async Task<ClusterAgent> StartMemberAsync(
        this VirtualCluster cluster, string name, ClusterAgent server, IPAddress? address = null)
    {
        ClusterAgent client = await cluster.StartAgentAsync(name, address, $"-retry-join={server.Address}");
        await cluster.UntilHealthAsync(client, client, "passing");
        await cluster.Delay(TimeSpan.FromSeconds(1));
        return client;
    }

    /// <summary>An agent with the name of an earlier agent gets its data directory.</summary>
    public static async Task<ClusterAgent> StartAgentAsync(this VirtualCluster cluster, string name, IPAddress? address, params string[] flags)
    {
        ClusterAgent agent = address is null ? cluster.Add(name, [.. s_fast, .. flags]) : cluster.Add(name, address, [.. s_fast, .. flags]);
        await agent.StartAsync();
        return agent;
    }

    public static Task StopAsync(this ClusterAgent agent, bool crashes) => crashes ? agent.KillAsync() : agent.StopForRestartAsync();

    /// <summary>Starts a stopped agent with these hosts in <c>retry_join</c>.</summary>
    public static Task StartWithListAsync(this ClusterAgent agent, params ClusterAgent[] list)
    {
        agent.Flags.RemoveAll(static flag => flag.StartsWith("-retry-join=", StringComparison.Ordinal));
        agent.Flags.AddRange(list.Select(static host => $"-retry-join={host.Address}"));
        return agent.StartAsync();
    }

    /// <summary>Returns the sorted names of the members that an agent considers alive.</summary>
    public static async Task<string[]> ListLiveMembersAsync(this ClusterAgent agent) =>
    [
        .. (await agent.Api.Get("/v1/agent/members")).Expect(200).Json.EnumerateArray()
            .Where(static member => member.GetProperty("Status").GetInt32() == (int)GossipStatus.Alive)
            .Select(static member => member.GetProperty("Name").GetString()!).Order(StringComparer.Ordinal),
    ];

    /// <summary>Acquires a new key through a client, and returns the key.</summary>
    public static async Task<string> LockAsync(this VirtualCluster cluster, ClusterAgent client)
    {
        await cluster.UntilHealthAsync(client, client, "passing");
        string session = $"{(await client.Api.Put("/v1/session/create")).Expect(200).Json.GetProperty("ID")}";
        Assert.Equal("true", (await client.Api.Put($"/v1/kv/{session}?acquire={session}")).Text.Trim());
        return session;
    }

    public static async Task<bool> IsLockedAsync(this ClusterAgent server, string key) =>
        (await server.Api.Get($"/v1/kv/{key}")).Expect(200).Json[0].TryGetProperty("Session", out _);
}
