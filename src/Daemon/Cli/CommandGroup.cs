namespace Consul.Fast.Daemon.Cli;

/// <summary>
/// A command that only groups subcommands (<c>kv</c>, <c>operator raft</c>). Running it directly prints its help and fails.
/// </summary>
internal sealed class CommandGroup(string name, string synopsis, string description, Func<IReadOnlyList<ICommand>> commands) : ICommand
{
    public string Name => name;

    public string Synopsis => synopsis;

    public string Help => HelpText.ForGroup(
        $"Usage: consul-fast {name} <subcommand> [options] [args]\n\n{description}",
        commands().Where(IsChild).Select(command => (command.Name[(name.Length + 1)..], command.Synopsis)));

    public Task<int> RunAsync(string[] args, CommandContext context)
    {
        context.Error.WriteLine(ProgramName.Substitute(Help, context.Program));
        if (args.Length == 0) return Task.FromResult(ExitCode.Error);
        return Task.FromResult(context.Fail(
            "\n" + CommandDispatcher.Unknown(name + " ", args[0], commands().Select(static command => command.Name))));
    }

    private bool IsChild(ICommand command) =>
        command.Name.StartsWith(name + " ", StringComparison.Ordinal) && command.Name.IndexOf(' ', name.Length + 1) < 0;
}
