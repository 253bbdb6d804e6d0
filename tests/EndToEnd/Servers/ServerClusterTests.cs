using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>Tests the leave and snapshot commands on clusters of several servers.</summary>
public sealed class ServerClusterTests
{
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
}
