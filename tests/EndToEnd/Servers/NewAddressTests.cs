using System.Text.Json;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>Servers retain their Raft membership and data when their addresses change.</summary>
public sealed class NewAddressTests
{
    /// <summary>Rejoining takes two seconds; the rest allows for slow process startup on a busy machine.</summary>
    private static readonly TimeSpan s_soon = TimeSpan.FromSeconds(45);

    [Fact]
    public async Task Server_restarted_at_a_new_address_is_a_voter_immediately()
    {
        using ServerGroup group = await ServerGroup.FoundAsync(3);
        Agent leader = await group.AgreesAsync(3);
        Agent before = group.Follower(leader);
        await group.KillAsync(before);
        Agent after = group.Launch(before.Name, dataDir: before.DataDir);
        await Until.True(() => IsVoterAsync(leader, after), "it votes at its new address", s_soon);
        await ServerGroup.PutAsync(leader, "later", "x");
        await group.HaveAsync("later", "x");
    }

    [Fact]
    public async Task Cluster_recovers_when_all_servers_change_address()
    {
        using ServerGroup group = await ServerGroup.FoundAsync(3);
        Agent leader = await group.AgreesAsync(3);
        await ServerGroup.PutAsync(leader, "kept", "x");
        // The client remembers the old server addresses and gossips them to agents that join.
        using var clients = new Cluster();
        Agent client = await clients.JoinedClientAsync("c1", leader);
        Agent[] before = [.. group.Running];
        foreach (Agent server in before) await group.KillAsync(server);
        foreach (Agent server in before)
            group.Launch(server.Name, $"\"retry_join\":[\"{client.LanAddress}\"]", dataDir: server.DataDir);
        leader = await group.AgreesAsync(3, s_soon);
        await group.HaveAsync("kept", "x");
        foreach (Agent server in group.Running) await Until.True(() => IsVoterAsync(leader, server), $"{server.Name} has moved", s_soon);
        await Until.True(async () => (await client.Api.Get("/v1/kv/kept?raw")).Text == "x", "the client finds them");
    }

    private static async Task<bool> IsVoterAsync(Agent via, Agent server) =>
        (await via.Api.Get("/v1/operator/raft/configuration")) is { Status: 200 } response
        && response.Json.GetProperty("Servers").EnumerateArray().Any(entry => IsAt(entry, $"127.0.0.1:{server.ServerPort}"));

    private static bool IsAt(JsonElement entry, string address) =>
        entry.GetProperty("Address").GetString() == address && entry.GetProperty("Voter").GetBoolean();
}
