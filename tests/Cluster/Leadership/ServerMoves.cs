using System.Net;
using Consul.Fast.Consensus;

namespace Consul.Fast.Cluster.Tests;

/// <summary>Steps and checks for tests in which servers change their addresses or lose their data.</summary>
internal static class ServerMoves
{
    public const string FastElections = "-hcl=performance { raft_multiplier = 1 }";

    public static IPAddress Host(int number) => new([10, 0, 0, checked((byte)number)]);

    /// <summary>Starts servers that autopilot does not remove while they are down. Returns the leader first.</summary>
    public static async Task<ClusterAgent[]> StartVotersAsync(this VirtualCluster cluster, int count, params string[] flags)
    {
        ClusterAgent[] servers = await cluster.StartServersAsync(
            count, [FastElections, $"-hcl=autopilot {{ min_quorum = {count} }}", .. flags]);
        ClusterAgent leader = await cluster.AgreeOnLeaderAsync(count);
        await cluster.PutAsync(leader, "before", "1");
        await cluster.UntilAppliedAsync("before", "1");
        return [leader, .. servers.Except([leader])];
    }

    /// <summary>Starts a stopped server at another address, with the same name, flags and data directory.</summary>
    public static async Task<ClusterAgent> StartAtAsync(
        this VirtualCluster cluster, ClusterAgent server, IPAddress address, params string[] moreFlags)
    {
        ClusterAgent moved = cluster.Add(server.Name, address, [.. server.Flags, .. moreFlags]);
        await moved.StartAsync();
        return moved;
    }

    /// <summary>Deletes a stopped server's Raft data, and its node ID unless that is to be kept.</summary>
    public static ClusterAgent Wipe(this ClusterAgent server, bool keepsId)
    {
        Directory.Delete(keepsId ? Path.Combine(server.DataDirectory, "raft") : server.DataDirectory, recursive: true);
        return server;
    }

    public static Task KillAllAsync(this IEnumerable<ClusterAgent> servers) => Task.WhenAll(servers.Select(static each => each.KillAsync()));

    public static string ReadNodeId(this ClusterAgent server) => File.ReadAllText(Path.Combine(server.DataDirectory, "node-id")).Trim();

    /// <summary>Waits until exactly the running servers are voters, at their present addresses, and all have the old and a new key.</summary>
    public static async Task UntilHealedAsync(this VirtualCluster cluster)
    {
        ClusterAgent[] servers = cluster.RunningServers();
        HashSet<RaftServer> voters = [.. servers.Select(static each => new RaftServer(Suffrage.Voter, each.ReadNodeId(), $"{each.Address}:8300"))];
        await cluster.UntilAsync(
            () => Task.FromResult(servers.All(server => voters.SetEquals(server.Server.Consensus.Configuration.Configuration.Servers))),
            "all servers to be voters at their addresses");
        string value = cluster.Elapsed.ToString();
        await cluster.PutAsync(servers[0], "after", value);
        await cluster.UntilAppliedAsync("after", value);
        await cluster.UntilAppliedAsync("before", "1");
    }
}
