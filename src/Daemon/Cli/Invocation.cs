namespace Consul.Fast.Daemon.Cli;

/// <summary>The parsed command line: the command, its arguments and the global options.</summary>
/// <param name="Help">Whether help was requested before the command. The command decides about its own arguments.</param>
internal readonly record struct Invocation(string? Command, string[] Arguments, bool Help, bool Version, bool FlagsBefore)
{
    /// <summary>Returns whether the words have a help flag before any <c>--</c>.</summary>
    public static bool HasHelpFlag(IEnumerable<string> words) => words.TakeWhile(static word => word != "--").Any(IsHelpFlag);

    public static Invocation Read(string[] args, Func<string, bool> isCommand)
    {
        string? command = null;
        string[] arguments = [];
        bool help = false;
        bool version = false;
        bool flagsBefore = false;
        for (int i = 0; i < args.Length && command is null; i++)
        {
            string arg = args[i];
            if (arg == "--") break;
            if (IsHelpFlag(arg) || arg == "help") help = true;
            else if (arg is "-v" or "-version" or "--version") version = true;
            else if (arg.StartsWith('-')) flagsBefore = true;
            else if (arg.Length > 0) (command, arguments) = Select(args.AsSpan(i), isCommand);
        }

        return new Invocation(command, arguments, help, version, flagsBefore);
    }

    private static bool IsHelpFlag(string word) => word is "-h" or "-help" or "--help";

    private static (string Command, string[] Arguments) Select(ReadOnlySpan<string> words, Func<string, bool> isCommand)
    {
        string longest = words[0];
        int used = 1;
        string name = words[0];
        for (int i = 1; i < words.Length; i++)
        {
            name = $"{name} {words[i]}";
            if (!isCommand(name)) continue;
            longest = name;
            used = i + 1;
        }

        return (longest, words[used..].ToArray());
    }
}
