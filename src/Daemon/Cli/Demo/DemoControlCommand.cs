namespace Consul.Fast.Daemon.Cli.Demo;

/// <summary>A subcommand of <c>demo</c>, which sends one instruction to the running demo.</summary>
/// <param name="operand">The argument as the usage line shows it.</param>
internal sealed class DemoControlCommand(string verb, string operand, string synopsis, string description, string example)
    : DemoFlagCommand("The -base-port that the demo was started with, if any.")
{
    private const string Required = " NAME", Optional = " [NAME]";
    private const string Names = "NAME is an agent's name, \"leader\" for the leader of dc1, or \"dc2-leader\".";

    public override string Name => $"demo {verb}";

    public override string Synopsis => synopsis;

    protected override string Usage =>
        $"Usage: consul-fast {Name} [options]{operand}\n\n  {description}\n\n      $ consul-fast {Name} {example}";

    public static ICommand[] CreateAll() =>
    [
        new DemoControlCommand(
            "kill", Required, "Crashes an agent of the demo",
            $"Kills the agent's process, so that the other agents must detect the failure.\n  {Names}", "leader"),
        new DemoControlCommand(
            "start", Optional, "Restarts agents of the demo",
            "Starts the agent with its previous data and ports. Without NAME, starts every\n  agent that is not running.", "dc1-server-2"),
        new DemoControlCommand(
            "status", "", "Lists the agents of the demo",
            "Shows the state, addresses and process ID of each agent. If the demo is still\n  starting, waits until it is ready.", ""),
        new DemoControlCommand(
            "stop", Required, "Stops an agent of the demo gracefully",
            $"Makes the agent leave its cluster. A leader first transfers its leadership.\n  {Names}", "dc2-client-1"),
    ];

    protected override async Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        int most = operand.Length == 0 ? 0 : 1;
        if (arguments.Length > most) return context.Fail($"Too many arguments (expected {most}, got {arguments.Length})");
        if ((arguments.Length == 0 && operand == Required) || arguments.Any(string.IsNullOrWhiteSpace))
            return FailWithHelp(context, "Missing NAME argument");
        int port = DemoLayout.GetControlPort(ReadBasePort(agents: 1));
        DemoReply reply = await DemoControlPort.SendAsync(port, string.Join(' ', arguments.Prepend(verb)), context.Cancellation);
        if (!reply.IsSuccess) return context.Fail(reply.Text);
        context.Out.WriteLine(reply.Text);
        return ExitCode.Success;
    }
}
