using Consul.Fast.Daemon.Cli.Client;

namespace Consul.Fast.Daemon.Cli;

/// <summary><c>consul-fast checks list</c></summary>
internal sealed class ChecksListCommand : ChecksCommand
{
    public override string Name => "checks list";

    public override string Synopsis => "Lists an agent's checks and when they last ran";

    protected override string Usage => """
        Usage: consul-fast checks list [options]

          Lists the agent's checks that the token may read, each with the start, duration
          and result of its last run. For a TTL check, that is its last update. A result
          differs from the status until the check's threshold is reached.
        """;

    protected override string? Validate(string[] arguments) => TooMany(arguments, 0);

    protected override async Task<int> ExecuteAsync(ConsulClient client, string[] arguments, CommandContext context) =>
        Print(await client.GetAsync("/v1/agent/check-runs"), static checks => FormatTable(checks.Items()), context)
            ? ExitCode.Success : ExitCode.Error;
}
