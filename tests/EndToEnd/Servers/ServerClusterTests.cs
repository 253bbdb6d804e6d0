using System.Text.Json;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>Tests the leave and snapshot commands on clusters of several servers.</summary>
[Collection(nameof(TimedTests))]
public sealed class ServerClusterTests
{
    [Fact]
    public async Task Joining_server_is_promoted_to_voter_and_leaving_server_is_removed()
    {
        using ServerGroup group = await ServerGroup.FoundAsync(3);
        Agent leader = await group.AgreesAsync(3);
        Agent fourth = group.Launch("s4");
        await group.AgreesAsync(4);
        await Until.True(async () => await VotesAsync(leader, "s4"), "s4 has a vote");
        CommandResult listed = await fourth.Run("operator", "raft", "list-peers");
        Assert.Equal(5, listed.Out.TrimEnd().Split('\n').Length);
        CommandResult left = await fourth.Run("leave");
        Assert.Equal((0, "Graceful leave complete\n"), (left.Exit, left.Out));
        group.Running.Remove(fourth);
        Assert.Equal(0, await fourth.WaitForExit());
        Assert.DoesNotContain("failed to leave raft configuration gracefully", fourth.Output.Text);
        await group.AgreesAsync(3);
        await Cluster.Health(leader, "s4", null);
        group.Restart(fourth);
        Assert.Equal(200, (await JoinAsync(fourth, leader)).Status);
        await group.AgreesAsync(4);
        await Until.True(async () => await VotesAsync(leader, "s4"), "s4 has a vote again");
    }

    [Fact]
    public async Task Leaving_leader_transfers_leadership_first()
    {
        using ServerGroup group = await ServerGroup.FoundAsync(3);
        Agent leader = await group.AgreesAsync(3);
        await ServerGroup.PutAsync(leader, "before", "1");
        Assert.Equal(0, (await leader.Run("leave")).Exit);
        group.Running.Remove(leader);
        Assert.Equal(0, await leader.WaitForExit());
        Agent next = await group.AgreesAsync(2);
        await ServerGroup.PutAsync(group.Follower(next), "after", "2");
        await group.HaveAsync("before", "1");
        Assert.DoesNotContain("failed to transfer leadership", leader.Output.Text);
    }

    [Fact]
    public async Task Snapshot_restored_by_a_user_replaces_the_state_of_all_servers()
    {
        using ServerGroup group = await ServerGroup.FoundAsync(3);
        Agent leader = await group.AgreesAsync(3);
        await ServerGroup.PutAsync(leader, "kept", "1");
        string archive = Path.Combine(leader.Folder, "backup.snap");
        CommandResult saved = await group.Follower(leader).Run("snapshot", "save", archive);
        Assert.True(saved.Exit == 0, saved.Error);
        await ServerGroup.PutAsync(leader, "kept", "2");
        await ServerGroup.PutAsync(leader, "added", "3");
        await group.HaveAsync("added", "3");
        CommandResult restored = await group.Follower(leader).Run("snapshot", "restore", archive);
        Assert.True(restored.Exit == 0, restored.Error + restored.Out);
        await group.HaveAsync("kept", "1");
        await group.HaveAsync("added", null);
        await ServerGroup.PutAsync(group.Follower(leader), "after", "4");
        await group.HaveAsync("after", "4");
    }

    private static async Task<bool> VotesAsync(Agent agent, string name) =>
        (await ServerGroup.ConfigurationAsync(agent)).TryGetValue(name, out JsonElement server) && server.GetProperty("Voter").GetBoolean();

    private static async Task<AgentResponse> JoinAsync(Agent agent, Agent other)
    {
        await Cluster.Running(agent);
        return await agent.Api.Put($"/v1/agent/join/{other.LanAddress}");
    }
}
