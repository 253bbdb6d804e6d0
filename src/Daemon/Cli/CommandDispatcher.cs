using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Config.Image;
using Consul.Fast.Daemon.Text;

namespace Consul.Fast.Daemon.Cli;

/// <summary>
/// Runs the command selected by the leading arguments (the longest name wins). Also handles the help and version flags, unknown commands,
/// and flags placed before the command.
/// </summary>
internal sealed class CommandDispatcher
{
    private readonly Dictionary<string, ICommand> _commands = new(StringComparer.Ordinal);

    public CommandDispatcher(IEnumerable<ICommand> commands)
    {
        foreach (ICommand command in commands) _commands.Add(command.Name, command);
    }

    /// <summary>Runs the command line and returns the exit code. Any exception is converted to an error message and an exit code.</summary>
    public async Task<int> RunAsync(string[] args, CommandContext context)
    {
        try
        {
            if (args is [DefaultCommand.Name, .. var flags])
            {
                var environment = ConfigEnvironment.ForHost(context.GetVariables(ImageVariables.Prefix));
                args = DefaultCommand.Resolve(environment, flags, context.Error.WriteLine);
            }

            return await DispatchAsync(ProgramName.SkipInImage(args, context.Environment), context);
        }
        catch (Exception ex)
        {
            // A bug, a closed output stream or an unusable default command. Return an exit code instead of crashing with a core dump.
            return Fail(context, ex);
        }
    }

    private static int Fail(CommandContext context, Exception ex)
    {
        try
        {
            return context.Fail($"Error: {ex.Message}");
        }
        catch (IOException)
        {
            // Standard error is not writable either.
            return ExitCode.Error;
        }
    }

    private async Task<int> DispatchAsync(string[] args, CommandContext context)
    {
        if (context.Environment(ShellCompletion.LineVariable) is { } line)
        {
            foreach (string word in ShellCompletion.Candidates(line, context.Environment(ShellCompletion.PointVariable), _commands.Values))
                await context.Out.WriteLineAsync(word);
            return ExitCode.Success;
        }

        if (args is [ShellFiles.InstallFlag or ShellFiles.UninstallFlag]) return ShellFiles.ForUser(context).Run(args[0], context);
        if (UnsupportedCommands.Reason(args) is { } rejection) return context.Fail(rejection);
        Invocation call = Invocation.Read(args, _commands.ContainsKey);
        if (call.Version) return await _commands["version"].RunAsync([], context);
        if (call.Help && call.Command is null)
        {
            await context.Out.WriteLineAsync(HelpText.ForProgram(context.Program, _commands));
            return ExitCode.Success;
        }

        if (call.Command is null || !_commands.TryGetValue(call.Command, out ICommand? command))
        {
            await context.Error.WriteLineAsync(HelpText.ForProgram(context.Program, _commands));
            if (call.Command is not null) await context.Error.WriteLineAsync(Unknown("", call.Command, _commands.Keys));
            return ExitCode.UnknownCommand;
        }

        if (call.Help || command.IsHelpRequested(call.Arguments))
        {
            await context.Out.WriteLineAsync(ProgramName.Substitute(command.Help, context.Program));
            return ExitCode.Success;
        }

        if (!call.FlagsBefore) return await command.RunAsync(call.Arguments, context);
        await context.Error.WriteLineAsync(
            "Invalid flags before the subcommand. If these flags are for\nthe subcommand, please put them after the subcommand.\n");
        await context.Error.WriteLineAsync(ProgramName.Substitute(command.Help, context.Program));
        return ExitCode.Error;
    }

    /// <summary>Formats the error for an unknown command, suggesting the closest match.</summary>
    /// <param name="group">The parent command name with a trailing space, or empty for a top-level command.</param>
    public static string Unknown(string group, string word, IEnumerable<string> commands)
    {
        string? near = SpellingSuggestion.To(word, commands.Where(name => name.StartsWith(group, StringComparison.Ordinal))
            .Select(name => name[group.Length..]).Where(static name => !name.Contains(' ', StringComparison.Ordinal)));
        return $"Unknown command: {group}{word}{(near is null ? "" : $" (did you mean {group}{near}?)")}";
    }
}
