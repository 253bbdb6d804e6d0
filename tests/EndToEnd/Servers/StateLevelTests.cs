using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>The operator's control over the state level, through the setting and the commands.</summary>
public sealed class StateLevelTests
{
    private const string Raised = "the cluster's state level was raised to 3";

    private static readonly AgentOptions s_levelZero = new() { Flags = [AgentOptions.LevelZeroFlag] };

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task New_cluster_starts_at_the_highest_level(bool isDev)
    {
        using Agent agent = await Agent.StartRegisteredAsync(isDev ? new AgentOptions { Server = false, Flags = ["-dev", "-node=n1"] } : null);
        Assert.Contains("5 (max 5)", (await agent.Run("operator", "raft", "list-peers")).Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Cap_holds_until_a_reload_lifts_it_and_the_raising_command_says_so()
    {
        using Agent agent = await Agent.StartAsync(new AgentOptions { Config = """{"max_state_level":0}""" });
        CommandResult capped = await agent.Run("kv", "put", "-ttl=1h", "a", "1");
        Assert.Equal(1, capped.Exit);
        Assert.Contains("key TTLs need state level 2, but max_state_level is 0 on n1", capped.Error, StringComparison.Ordinal);
        Assert.Equal(1, (await agent.Run("operator", "raft", "raise-level", "1")).Exit);
        Assert.Contains("max_state_level is 0 on n1", (await agent.Run("doctor")).Out, StringComparison.Ordinal);

        await File.WriteAllTextAsync(agent.ConfigFile, "{}");
        (await agent.Api.Put("/v1/agent/reload")).Expect(200);
        CommandResult raised = capped;
        await Until.True(async () => (raised = await agent.Run("kv", "put", "-ttl=1h", "a", "1")).Exit == 0, "the cap is lifted");
        Assert.Contains(Raised, raised.Error, StringComparison.Ordinal);
        Assert.Equal("", (await agent.Run("kv", "put", "-ttl=1h", "a", "2")).Error);
    }

    [Fact]
    public async Task Raise_level_warns_only_if_it_raises_the_level()
    {
        using Agent agent = await Agent.StartAsync(s_levelZero);
        Assert.Contains(Raised, (await agent.Run("operator", "raft", "raise-level", "3")).Error, StringComparison.Ordinal);
        CommandResult repeated = await agent.Run("operator", "raft", "raise-level", "3");
        Assert.Equal(new CommandResult(0, "The cluster has state level 3 or higher\n", ""), repeated);
    }

    [Fact]
    public async Task Restore_reports_the_level_that_it_raises_and_respects_the_cap()
    {
        string file = Path.Combine(Leftovers.NewFolder("levels"), "backup.snap");
        using (Agent source = await Agent.StartAsync())
        {
            (await source.Api.Put("/v1/kv/a?ttl=1h", "1")).Expect(200);
            Assert.Equal(0, (await source.Run("snapshot", "save", file)).Exit);
        }

        using Agent target = await Agent.StartAsync(s_levelZero);
        CommandResult restore = await target.Run("snapshot", "restore", file);
        Assert.Equal(0, restore.Exit);
        Assert.Contains("the cluster's state level was raised to ", restore.Error, StringComparison.Ordinal);

        using Agent capped = Agent.Launch(new AgentOptions { Config = """{"max_state_level":1}""", Flags = [$"-restore={file}"] });
        Assert.Equal(1, await capped.WaitForExit());
        Assert.Contains("but max_state_level is 1", capped.Output.Text, StringComparison.Ordinal);
    }
}
