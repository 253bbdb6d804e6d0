using System.Globalization;

namespace Consul.Fast.Daemon.Cli;

/// <summary>Computes shell completions for a partially typed command line.</summary>
internal static class ShellCompletion
{
    /// <summary>Set by the shell to the command line typed so far.</summary>
    public const string LineVariable = "COMP_LINE";

    /// <summary>Set by the shell to the cursor position within the line.</summary>
    public const string PointVariable = "COMP_POINT";

    private static readonly string[] s_ofProgram = ["-autocomplete-install", "-autocomplete-uninstall", "-help", "-version"];

    /// <summary>Returns the subcommands that complete the last word, or the matching flags if the word starts with a dash.</summary>
    public static IEnumerable<string> Candidates(string line, string? point, IReadOnlyCollection<ICommand> commands)
    {
        if (int.TryParse(point, CultureInfo.InvariantCulture, out int end) && end >= 0 && end < line.Length) line = line[..end];
        string[] words = line.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
        bool begins = line.Length == 0 || char.IsWhiteSpace(line[^1]);
        string last = begins || words.Length == 0 ? "" : words[^1];
        string command = GetCommand(words.Skip(1).SkipLast(begins ? 0 : 1), commands);
        IEnumerable<string> possible = last.StartsWith('-') ? GetFlags(command, commands) : Subcommands(command, commands);
        return possible.Where(word => word.StartsWith(last, StringComparison.Ordinal)).Order(StringComparer.Ordinal);
    }

    /// <summary>Returns the longest command name that is a prefix of the words.</summary>
    private static string GetCommand(IEnumerable<string> words, IReadOnlyCollection<ICommand> commands)
    {
        string found = "";
        string name = "";
        foreach (string word in words)
        {
            name = name.Length == 0 ? word : $"{name} {word}";
            if (commands.Any(command => command.Name == name)) found = name;
        }

        return found;
    }

    private static IEnumerable<string> GetFlags(string name, IReadOnlyCollection<ICommand> commands) =>
        name.Length == 0 ? s_ofProgram : commands.Single(command => command.Name == name).FlagNames.Select(static flag => $"-{flag}");

    private static IEnumerable<string> Subcommands(string name, IReadOnlyCollection<ICommand> commands)
    {
        string group = name.Length == 0 ? "" : $"{name} ";
        return commands.Select(static command => command.Name)
            .Where(full => full.StartsWith(group, StringComparison.Ordinal) && full.IndexOf(' ', group.Length) < 0)
            .Select(full => full[group.Length..]).Where(static word => word.Length > 0);
    }
}
