namespace Consul.Fast.Daemon.Cli;

/// <summary>
/// A CLI command. Each instance handles a single invocation. <see cref="CommandDispatcher"/> selects the command by <see cref="Name"/> and
/// handles the help flags itself.
/// </summary>
internal interface ICommand
{
    /// <summary>The space-separated words that select the command, e.g. <c>kv get</c>.</summary>
    string Name { get; }

    /// <summary>A one-line description for command lists.</summary>
    string Synopsis { get; }

    /// <summary>The full help text, without a trailing newline.</summary>
    string Help { get; }

    /// <summary>The command's flag names, for shell completion.</summary>
    IEnumerable<string> FlagNames => [];

    /// <summary>Returns whether the arguments that follow the command's name request its help.</summary>
    bool IsHelpRequested(string[] args) => Invocation.HasHelpFlag(args);

    /// <summary>Runs the command with the arguments that follow its name, and returns the process exit code.</summary>
    Task<int> RunAsync(string[] args, CommandContext context);
}
