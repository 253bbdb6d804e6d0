using System.Text;
using Consul.Fast.Daemon.Config.Flags;

namespace Consul.Fast.Daemon.Cli;

/// <summary>Formats the help for a command, a command group and the binary itself.</summary>
internal static class HelpText
{
    private const int WrapColumn = 67;
    private const int FlagIndent = 5;

    /// <summary>Formats a command's help: the usage text, the shared flags, then the command-specific flags.</summary>
    public static string ForCommand(string usage, FlagSet flags)
    {
        var text = new StringBuilder(usage.Trim());
        AppendFlags(text, "HTTP API Options", flags.All.Where(static flag => flag.Shared));
        AppendFlags(text, "Command Options", flags.All.Where(static flag => !flag.Shared));
        return text.ToString();
    }

    /// <summary>Formats a group's help: the usage text, then the subcommands with their synopses.</summary>
    public static string ForGroup(string usage, IEnumerable<(string Name, string Synopsis)> subcommands)
    {
        var text = new StringBuilder(usage.Trim()).Append("\n\nSubcommands:\n");
        (string Name, string Synopsis)[] sorted = [.. subcommands.OrderBy(static command => command.Name, StringComparer.Ordinal)];
        int width = sorted.Max(static command => command.Name.Length);
        foreach ((string name, string synopsis) in sorted) AppendCommand(text, name, width, synopsis);
        return text.ToString().TrimEnd('\n');
    }

    /// <summary>Formats the top-level commands by topic, with a trailing newline.</summary>
    public static string ForProgram(string program, IReadOnlyDictionary<string, ICommand> commands)
    {
        var text = new StringBuilder($"Usage: {program} [--version] [--help] <command> [<args>]\n\nAvailable commands are:\n");
        int width = CommandTopics.All.SelectMany(static topic => topic.Commands).Max(static name => name.Length);
        foreach ((string title, string[] names) in CommandTopics.All)
        {
            text.Append('\n').Append(title).Append(":\n");
            foreach (string name in names.Where(commands.ContainsKey)) AppendCommand(text, name, width, commands[name].Synopsis);
        }

        return $"{text}\nTry \"{program} demo\". Run \"{program} help <command>\" for options and examples.\n";
    }

    private static void AppendCommand(StringBuilder text, string name, int width, string synopsis) =>
        text.Append("    ").Append(name.PadRight(width)).Append("    ").Append(synopsis).Append('\n');

    private static void AppendFlags(StringBuilder text, string title, IEnumerable<Flag> flags)
    {
        bool first = true;
        foreach (Flag flag in flags)
        {
            if (first) text.Append("\n\n").Append(title);
            first = false;
            string word = flag.Placeholder ?? flag.TypeWord;
            text.Append("\n\n  -").Append(flag.Name);
            if (word.Length > 0) text.Append("=<").Append(word).Append('>');
            AppendWrapped(text, Describe(flag));
        }
    }

    private static string Describe(Flag flag) =>
        flag.DefaultText.Length == 0 ? flag.Usage : $"{flag.Usage.TrimEnd('.')}. Default: {flag.DefaultText}.";

    private static void AppendWrapped(StringBuilder text, string paragraph)
    {
        int column = WrapColumn;
        foreach (string word in paragraph.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries))
        {
            if (column + 1 + word.Length > WrapColumn)
            {
                text.Append('\n').Append(' ', FlagIndent).Append(word);
                column = FlagIndent + word.Length;
            }
            else
            {
                text.Append(' ').Append(word);
                column += 1 + word.Length;
            }
        }
    }
}
