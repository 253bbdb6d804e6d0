using System.Globalization;
using System.Text.Json;

namespace Consul.Fast.Cluster.Tests;

/// <summary>A member's status in the gossip pool, as the API numbers it.</summary>
internal enum GossipStatus
{
    Absent = 0,
    Alive = 1,
    Left = 3,
    Failed = 4,
}

/// <summary>Waits in virtual time for common states of a cluster.</summary>
internal static class ClusterWaits
{
    /// <summary>Waits until all running servers agree on a running leader and report the given number of peers.</summary>
    public static async Task<ClusterAgent> AgreeOnLeaderAsync(this VirtualCluster cluster, int peers, TimeSpan? deadline = null)
    {
        ClusterAgent? leader = null;
        await cluster.UntilAsync(
            async () =>
            {
                HashSet<string> leaders = [];
                foreach (ClusterAgent server in cluster.RunningServers())
                {
                    if (await server.Api.Get("/v1/status/peers") is not { Status: 200 } list || list.Json.GetArrayLength() != peers) return false;
                    leaders.Add((await server.Api.Get("/v1/status/leader")).Text.Trim());
                }

                leader = cluster.RunningServers().FirstOrDefault(server => leaders.SetEquals([$"\"{server.Address}:8300\""]));
                return leader is not null;
            },
            $"{peers} servers with one leader",
            deadline);
        return leader!;
    }

    public static Task UntilVotersAsync(this VirtualCluster cluster, ClusterAgent server, int count) => cluster.UntilAsync(
        async () => (await server.GetRaftServersAsync()).Values.Count(static peer => peer.GetProperty("Voter").GetBoolean()) == count,
        $"{count} voters");

    public static ClusterAgent[] RunningServers(this VirtualCluster cluster) =>
        [.. cluster.Agents.Where(static agent => agent.IsRunning && agent.Flags.Contains("-server"))];

    /// <summary>Returns a running server other than the leader.</summary>
    public static ClusterAgent FindFollower(this VirtualCluster cluster, ClusterAgent leader) =>
        cluster.RunningServers().First(server => server != leader);

    /// <summary>Writes a key through an agent, retrying while there is no leader.</summary>
    public static Task PutAsync(this VirtualCluster cluster, ClusterAgent agent, string key, string value) =>
        cluster.UntilAsync(async () => (await agent.Api.Put($"/v1/kv/{key}", value)).Status == 200, $"{agent} to write {key}");

    /// <summary>Waits until every running server has applied a key's value.</summary>
    public static async Task UntilAppliedAsync(this VirtualCluster cluster, string key, string value)
    {
        foreach (ClusterAgent server in cluster.RunningServers())
        {
            // A server that has not caught up forwards stale reads, so the response alone proves nothing.
            await cluster.UntilAsync(
                async () => await server.Api.Get($"/v1/kv/{key}?raw&stale") is { Status: 200 } read && read.Text == value
                    && ulong.Parse(await server.GetRaftStatAsync("applied_index"), CultureInfo.InvariantCulture) >= read.Index,
                $"{key} to be {value} on {server}");
        }
    }

    /// <summary>Waits until a node's <c>serfHealth</c> check has the given status. Null means that the node is not in the catalog.</summary>
    public static Task UntilHealthAsync(this VirtualCluster cluster, ClusterAgent agent, ClusterAgent node, string? status) => cluster.UntilAsync(
        async () => await agent.Api.Get($"/v1/health/node/{node}") is { Status: 200 } checks && status == checks.Json.EnumerateArray()
            .Where(static check => check.GetProperty("CheckID").GetString() == "serfHealth")
            .Select(static check => check.GetProperty("Status").GetString()).FirstOrDefault(),
        $"the health of {node} to be {status ?? "gone"}");

    public static Task UntilMemberAsync(this VirtualCluster cluster, ClusterAgent agent, ClusterAgent member, GossipStatus status) =>
        cluster.UntilAsync(
            async () => (int)status == (await agent.Api.Get("/v1/agent/members")).Json.EnumerateArray()
                .Where(each => each.GetProperty("Name").GetString() == member.Name)
                .Select(static each => each.GetProperty("Status").GetInt32()).FirstOrDefault(),
            $"{agent} to see {member} as {status}");

    public static Task UntilLoggedAsync(this VirtualCluster cluster, ClusterAgent agent, string text, int times = 1) =>
        cluster.UntilAsync(() => Task.FromResult(agent.Log.Split(text).Length > times), $"{agent} to log '{text}' {times} times");

    /// <summary>Makes an agent leave the cluster gracefully, and stops it.</summary>
    public static async Task LeaveAsync(this ClusterAgent agent)
    {
        (await agent.Api.Put("/v1/agent/leave")).Expect(200);
        await agent.StopAsync();
    }

    /// <summary>Returns the servers in an agent's Raft configuration, keyed by node name.</summary>
    public static async Task<Dictionary<string, JsonElement>> GetRaftServersAsync(this ClusterAgent agent) =>
        (await agent.Api.Get("/v1/operator/raft/configuration?stale")).Expect(200).Json.GetProperty("Servers").EnumerateArray()
            .ToDictionary(static server => server.GetProperty("Node").GetString()!);

    public static async Task<string> GetRaftStatAsync(this ClusterAgent server, string name) =>
        (await server.Api.Get("/v1/agent/self")).Expect(200).Json.GetProperty("Stats").GetProperty("raft").GetProperty(name).GetString()!;
}
