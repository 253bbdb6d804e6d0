namespace Consul.Fast.Daemon.Tests.Cli;

public sealed class KvHistoryCommandTests
{
    [Theory]
    [InlineData(false, "7 noon a1 - blue")]
    [InlineData(true, "7 noon a1 (on call) - blue")]
    public async Task Token_description_is_shown_only_on_a_terminal(bool isTerminal, string row)
    {
        using var agent = new StubAgent
        {
            Otherwise = (200, """[{"Index":7,"Time":"noon","AccessorID":"a1","TokenDescription":"on call","Value":"Ymx1ZQ=="}]"""),
        };
        CliRun run = await CliRun.Create(["kv", "history", $"-http-addr={agent.Address}", "color"], [], isTerminal: isTerminal);
        Assert.Equal(row.Split(' '), run.Out.Split('\n')[1].Split(' ', StringSplitOptions.RemoveEmptyEntries));
    }

    [Fact]
    public async Task Purge_of_a_key_without_versions_does_not_report_success()
    {
        using var agent = new StubAgent { Otherwise = (200, "false") };
        CliRun run = await agent.Run("kv", "purge", "mistyped");
        Assert.StartsWith("The history has no previous values of: mistyped\n", run.Out, StringComparison.Ordinal);
    }
}
