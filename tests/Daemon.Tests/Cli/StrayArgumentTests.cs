using System.Text.RegularExpressions;
using Consul.Fast.Daemon.Cli;
using Consul.Fast.Daemon.Host;

namespace Consul.Fast.Daemon.Tests.Cli;

/// <summary>Checks that no command ignores a positional argument silently.</summary>
public sealed partial class StrayArgumentTests : IDisposable
{
    private readonly StubAgent _agent = new() { Otherwise = (403, "denied") };

    public void Dispose() => _agent.Dispose();

    [Theory]
    [InlineData("maint -enable web", "-enable: this command takes only flags, which \"maint -help\" lists")]
    [InlineData("maint -disable web", "-disable")]
    [InlineData("maint -enable true web", "-enable")]
    [InlineData("maint -enable -service web db", "-service")]
    [InlineData("maint -enable -reason disk swap -servce=web", "-reason")]
    [InlineData("operator autopilot set-config -cleanup-dead-servers false", "-cleanup-dead-servers: a boolean flag takes a value only")]
    [InlineData("members -wan false", "-wan: a boolean flag takes a value only after \"=\", as in -wan=false")]
    [InlineData("acl policy create -name=p rules.hcl", "-name")]
    [InlineData("acl policy create -name=p -description=d rules.hcl", "-description")]
    [InlineData("acl policy update -name=p -description=d rules.hcl", "-description")]
    [InlineData("acl token create web", "\"acl token create\"")]
    [InlineData("acl token create -policy-name a b", "-policy-name")]
    [InlineData("config delete -kind=service-defaults -name a b", "-name")]
    public async Task Argument_that_changes_the_meaning_is_rejected(string line, string position)
    {
        CliRun run = await _agent.Run(line.Split(' '));

        Assert.Equal(1, run.Exit);
        Assert.StartsWith($"Unexpected argument after {position}", run.Error);
        Assert.Empty(_agent.Requests);
    }

    [Theory]
    [InlineData("maint -enable -reason disk swap", "PUT /v1/agent/maintenance?enable=true&reason=disk")]
    [InlineData("maint -enable -reason disk - slot 2", "PUT /v1/agent/maintenance?enable=true&reason=disk")]
    [InlineData("maint -enable true", "PUT /v1/agent/maintenance?enable=true")]
    [InlineData("maint list", "GET /v1/agent/self")]
    [InlineData("acl policy create -name=p -rules=r -description for the shop", "PUT /v1/acl/policy")]
    [InlineData("acl token create -policy-name=p -description for the shop", "PUT /v1/acl/token")]
    [InlineData("acl token list all", "GET /v1/acl/tokens")]
    [InlineData("reload now", "PUT /v1/agent/reload")]
    public async Task Harmless_argument_causes_a_warning(string line, string request)
    {
        CliRun run = await _agent.Run(line.Split(' '));

        Assert.StartsWith("Warning: ignoring the arguments after ", run.Error);
        Assert.StartsWith(request, _agent.Requests.First());
    }

    [Fact]
    public async Task Empty_argument_is_accepted()
    {
        using var agent = new StubAgent { Otherwise = (200, "") };
        Assert.Equal(new CliRun(0, "Node maintenance is now enabled\n", ""), await agent.Run("maint", "-enable", ""));
    }

    [Fact]
    public async Task Error_does_not_repeat_a_secret()
    {
        CliRun run = await _agent.Run("keyring", "-install", "first-key", "second-key");

        Assert.StartsWith("Unexpected argument after -install", run.Error);
        Assert.DoesNotContain("-key", run.Error);
    }

    /// <summary>The commands that work on a cluster directory first need one, and have their own tests.</summary>
    [Fact]
    public async Task Every_command_without_operands_reports_an_argument()
    {
        List<string> silent = [];
        foreach (FlagCommand command in CommandList.All().OfType<FlagCommand>())
        {
            if (command is Daemon.Cli.Init.ClusterDirectoryCommand) continue;
            string usage = command.Help.Split('\n')[0][$"Usage: consul-fast {command.Name}".Length..];
            if (FlagsInUsage().Replace(usage, "").Length > 0) continue;
            CliRun run = await _agent.Run([.. command.Name.Split(' '), "stray"]);
            if (!Complaint().IsMatch(run.Error)) silent.Add($"{command.Name}: {run.Error}");
        }

        Assert.Empty(silent);
    }

    [GeneratedRegex(@" \[options\]| -[a-z-]+[ =][A-Z]+")]
    private static partial Regex FlagsInUsage();

    [GeneratedRegex("argument|unexpected args|Unknown command")]
    private static partial Regex Complaint();
}
