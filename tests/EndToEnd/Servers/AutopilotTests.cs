using System.Text.Json;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>Tests the operator commands for Autopilot and Raft peers.</summary>
public sealed class AutopilotTests
{
    private const string Health = "/v1/operator/autopilot/health";

    /// <summary>Autopilot checks for dead servers every ten seconds, and only after gossip has detected the failure.</summary>
    private static readonly TimeSpan s_pruning = TimeSpan.FromSeconds(40);

    [Fact]
    public async Task Operator_removes_a_dead_server_when_cleanup_is_disabled()
    {
        using ServerGroup group = await ServerGroup.FoundAsync(3);
        Agent leader = await group.AgreesAsync(3);
        Agent other = group.Follower(leader);
        CommandResult set = await other.Run("operator", "autopilot", "set-config", "-cleanup-dead-servers=false");
        Assert.Equal((0, "Configuration updated!\n"), (set.Exit, set.Out));
        Assert.StartsWith("CleanupDeadServers = false\n", (await leader.Run("operator", "autopilot", "get-config")).Out, StringComparison.Ordinal);
        await group.KillAsync(other);
        // Unless gossip has noticed the failure, the restart is no join event, and the server is added only by the next full reconciliation.
        await Cluster.Sees(leader, other.Name, status: 4);
        await Cluster.Health(leader, other.Name, "critical");
        await Until.True(async () => (await leader.Api.Get(Health)).Status == 429, "a server is unhealthy");
        OverloadTableTests.AssertRow(Health, await leader.Api.Get(Health));
        string id = (await ServerGroup.ConfigurationAsync(leader))[other.Name].GetProperty("ID").GetString()!;
        CommandResult removed = await group.Follower(leader).Run("operator", "raft", "remove-peer", $"-id={id}");
        Assert.Equal((0, $"Removed peer with id \"{id}\"\n"), (removed.Exit, removed.Out));
        Assert.DoesNotContain(other.Name, await ServerGroup.ConfigurationAsync(leader));

        group.Restart(other);
        await Until.True(
            async () => (await ServerGroup.ConfigurationAsync(leader)).GetValueOrDefault(other.Name) is { ValueKind: JsonValueKind.Object } server
                && server.GetProperty("Voter").GetBoolean(),
            "the server is a voter again",
            s_pruning);
    }
}
