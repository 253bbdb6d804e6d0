using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Net.Platform;

namespace Consul.Fast.Daemon.Cli;

/// <summary>Base class for commands with flags. Parses the flags and reports invalid ones before running the command.</summary>
internal abstract class FlagCommand : ICommand
{
    public abstract string Name { get; }

    public abstract string Synopsis { get; }

    public string Help => HelpText.ForCommand(Usage.Trim() + Examples.Format(Name), Flags);

    public IEnumerable<string> FlagNames => Flags.All.Select(static flag => flag.Name);

    /// <summary>The start of the help text: the <c>Usage:</c> line, a blank line and an indented description.</summary>
    protected abstract string Usage { get; }

    protected FlagSet Flags { get; } = new();

    public async Task<int> RunAsync(string[] args, CommandContext context)
    {
        if (!Flags.TryParse(args, out string error))
        {
            context.Error.WriteLine(error);
            Flags.WriteUsage(context.Error);
            // Repeat the error, because the flag list may have scrolled it off the screen.
            return context.Fail(FlagErrorPrefix + error + Flags.Hint);
        }

        if (Flags.Misplaced(FreeArguments) is { } flag)
            return context.Fail($"Flags must come before the arguments, but {flag} comes after them");
        if (UsesCryptography && SystemLibraries.CheckOpenSsl() is { } missing) return context.Fail(missing);
        if (!UsesSystemCas(context)) context.DisableSystemCas();
        return await ExecuteAsync(Flags.Arguments, context);
    }

    /// <summary>Runs the command after flag parsing. <paramref name="arguments"/> are the positional arguments.</summary>
    protected abstract Task<int> ExecuteAsync(string[] arguments, CommandContext context);

    /// <summary>The prefix of a flag error when it is repeated after the flag list.</summary>
    protected virtual string FlagErrorPrefix => "";

    /// <summary>The number of leading positional arguments that are allowed to look like flags.</summary>
    protected virtual int FreeArguments => 0;

    /// <summary>Whether the command needs hashes, keys or certificates, apart from those of its connection to an agent.</summary>
    protected virtual bool UsesCryptography => false;

    /// <summary>Returns whether any connection may trust the system's CAs. Reading them takes most of a short command's CPU time.</summary>
    protected virtual bool UsesSystemCas(CommandContext context) => true;

    /// <summary>Prints a message, a blank line and the help to standard error, and returns the error exit code.</summary>
    protected int FailWithHelp(CommandContext context, string message)
    {
        context.Error.WriteLine(message);
        context.Error.WriteLine();
        context.Error.WriteLine(ProgramName.Substitute(Help, context.Program));
        return ExitCode.Error;
    }
}
