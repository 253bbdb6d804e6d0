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

    /// <summary>A help flag after the name of a child's program belongs to the child, as in <c>pg_dump -h HOST</c>.</summary>
    public bool IsHelpRequested(string[] args) =>
        Invocation.HasHelpFlag(ChildPosition is { } position ? args.Take(Flags.CountFlagWords(args) + position + 1) : args);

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
        if (CheckStrayArguments(context) is { } stray) return context.Fail(stray);
        if (UsesCryptography && SystemLibraries.CheckOpenSsl() is { } missing) return context.Fail(missing);
        if (!UsesSystemCas(context)) context.DisableSystemCas();
        return await ExecuteAsync(Flags.Arguments, context);
    }

    /// <summary>Runs the command after flag parsing. <paramref name="arguments"/> are the positional arguments.</summary>
    protected abstract Task<int> ExecuteAsync(string[] arguments, CommandContext context);

    /// <summary>The prefix of a flag error when it is repeated after the flag list.</summary>
    protected virtual string FlagErrorPrefix => "";

    /// <summary>The number of leading positional arguments that are allowed to look like flags.</summary>
    protected virtual int FreeArguments => ChildPosition is null ? 0 : int.MaxValue;

    /// <summary>The index of the positional argument with which a child's command line starts, or null if there is no child.</summary>
    protected virtual int? ChildPosition => null;

    /// <summary>Every command that does not read its positional arguments must override this. It may depend on the flags.</summary>
    protected virtual StrayArguments StrayArguments => StrayArguments.None;

    /// <summary>The flags whose value is a note for people, so that the loss of its unquoted words is harmless.</summary>
    protected virtual string[] TextFlags => [];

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

    /// <summary>Returns an error if ignoring the positional arguments would change what the command means, and otherwise warns.</summary>
    /// <remarks>The messages do not quote the arguments, which may be tokens or keys.</remarks>
    private string? CheckStrayArguments(CommandContext context)
    {
        // An empty argument is a script's unset variable.
        string[] words = Array.FindAll(Flags.Arguments, static word => word.Length > 0);
        if (words.Length == 0 || StrayArguments == StrayArguments.None) return null;
        Flag? last = Flags.Last;
        string position = last is null ? $"after \"{Name}\"" : $"after -{last.Name}";
        bool isHarmless = StrayArguments == StrayArguments.Warn;
        string advice = $"this command takes only flags, which \"{Name} -help\" lists";
        if (last is { IsBoolean: true } && FlagParsers.TryParseBool(words[0], out bool value))
        {
            isHarmless = value && (isHarmless || words.Length == 1);
            advice = $"a boolean flag takes a value only after \"=\", as in -{last.Name}={words[0]}";
        }
        else if (last is not null && TextFlags.Contains(last.Name))
        {
            // A misspelled flag is not part of the text.
            isHarmless |= !words.Any(static word => word.StartsWith('-') && word.TrimStart('-') is [>= 'a' and <= 'z', ..]);
            advice = "put a value of several words in quotes";
        }

        if (!isHarmless) return $"Unexpected argument {position}: {advice}";
        context.Error.WriteLine($"Warning: ignoring the arguments {position}: {advice}");
        return null;
    }
}
