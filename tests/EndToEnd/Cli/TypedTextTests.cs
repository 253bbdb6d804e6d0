using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>Unusual user input produces a helpful error message, never a crash.</summary>
public sealed class TypedTextTests
{
    [Theory]
    [InlineData("data_dir = 👨‍🎨", "At 1:12: illegal character 👨 (U+1F468)")]
    [InlineData("data_dir = \"\\ud83d\"", "At 1:13: illegal char escape")]
    public async Task Message_may_hold_any_character(string hcl, string expected)
    {
        string file = Path.Combine(Leftovers.NewFolder("typed"), "a.hcl");
        await File.WriteAllTextAsync(file, hcl);
        CommandResult validate = await CommandResult.Create(["validate", file]);
        Assert.Equal(new CommandResult(1, "", $"Config validation failed: failed to parse {file}: {expected}\n"), validate);
    }

    [Fact]
    public async Task Argument_may_contain_a_lone_surrogate()
    {
        CommandResult result = await CommandResult.Create(["kv", "get", "-http-addr=zz\ud83d://x", "k"]);
        Assert.Equal(1, result.Exit);
        Assert.StartsWith("Error connecting to Consul agent: Unknown protocol scheme: zz", result.Error);
    }

    [Fact]
    public async Task Unwritable_data_dir_is_reported_with_the_reason()
    {
        using Agent agent = Agent.Launch(new AgentOptions { DataDir = "/proc/consul-fast-data" });
        Assert.Equal(1, await agent.WaitForExit());
        Assert.Contains("==> data_dir \"/proc/consul-fast-data\" cannot be written: no such file or directory\n", agent.Output.Text);
    }
}
