using System.Text;

namespace Consul.Fast.Daemon.Tests.Cli;

/// <summary>Controls that JSON and Go's quoting let through, such as C1 and bidirectional overrides, never reach a terminal.</summary>
public sealed class TerminalOutputTests
{
    [Theory]
    [InlineData(true, "\"a\\u009b\\u202e\"")]
    [InlineData(false, "\"a\u009b\u202e\"")]
    public async Task Exported_keys_are_escaped_on_a_terminal(bool isTerminal, string expected)
    {
        using var agent = new StubAgent { Otherwise = (200, """[{"Key":"a\u009b\u202e"}]""") };
        CliRun run = await CliRun.Create(["kv", "export"], new() { ["CONSUL_HTTP_ADDR"] = agent.Address }, isTerminal: isTerminal);
        Assert.Contains(expected, Encoding.UTF8.GetString(Encoding.Latin1.GetBytes(run.Out)), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Quoted_names_are_escaped_in_redirected_output()
    {
        using var agent = new StubAgent { Otherwise = (200, """{"RedundancyZoneTag":"a\u009b\u202e"}""") };
        Assert.Contains("\"a\\u009b\\u202e\"", (await agent.Run("operator", "autopilot", "get-config")).Out, StringComparison.Ordinal);
    }
}
