using Consul.Fast.Daemon.Config.Schema;
using Consul.Fast.Daemon.Text;

namespace Consul.Fast.Daemon.Config.Sources;

/// <summary>How a variable names its setting, in ascending order of precedence.</summary>
internal enum VariableSpelling
{
    /// <summary>A key path in which a single underscore separates some segments.</summary>
    Short,

    /// <summary>A key path with two underscores between its segments.</summary>
    Key,

    Flag,
}

/// <param name="IsFile">Whether the variable holds the path of a file that contains the value.</param>
internal sealed record VariableMeaning(SettingPath Path, VariableSpelling Spelling, bool IsFile = false);

/// <summary>Maps the names of environment variables, without their prefix, to the settings of the key and flag tables.</summary>
internal static class VariableNames
{
    public const string FileSuffix = "_FILE";

    public const string Separator = "__";

    /// <summary>The start of the variables that commands read, which is easily mistaken for the agent's prefix.</summary>
    public const string ConsulPrefix = "CONSUL_";

    private static readonly string[] s_securityWords = ["ACL", "ENCRYPT", "TLS", "VERIFY"];

    /// <summary>Returns whether a name starts like a security setting.</summary>
    public static bool HasSecurityWord(string name) => s_securityWords.Contains(name.Split('_')[0]);

    /// <summary>Converts the name of a flag or of a key to its form in a variable.</summary>
    public static string Format(string name) => name.ToUpperInvariant().Replace('-', '_').Replace('.', '_');

    public static string FormatPath(string path) => string.Join(Separator, ConfigKey.Segments(path).Select(Format));

    /// <summary>Returns null if the name is unknown or ambiguous. A setting whose own name ends in <c>_FILE</c> takes precedence.</summary>
    public static VariableMeaning? Resolve(string name)
    {
        if (FindSetting(name) is { } meaning) return meaning;
        return name.EndsWith(FileSuffix, StringComparison.Ordinal) && FindSetting(name[..^FileSuffix.Length]) is { } inFile
            ? inFile with { IsFile = true } : null;
    }

    /// <summary>Returns the setting that a whole variable name would have with <c>FAST_</c> after <c>CONSUL_</c>, or null.</summary>
    public static SettingPath? ResolveWithoutFast(string variable) =>
        variable.StartsWith(ConsulPrefix, StringComparison.Ordinal) ? Resolve(variable[ConsulPrefix.Length..])?.Path : null;

    /// <summary>Returns the name that was probably meant, or null.</summary>
    /// <param name="others">Valid names that are not in the key and flag tables.</param>
    public static string? Suggest(string name, IEnumerable<string> others) => SpellingSuggestion.To(
        name,
        KeyTable.All().Where(static key => !key.Path.AsSpan().ContainsAny('[', '<')).Select(static key => FormatPath(key.Path))
            .Concat(FlagTable.All.Select(static flag => Format(flag.Name))).Concat(others).Order(StringComparer.Ordinal));

    private static VariableMeaning? FindSetting(string name)
    {
        if (FlagTable.All.FirstOrDefault(flag => Format(flag.Name) == name) is { } flag)
            return new(SettingPath.Parse(flag.Path), VariableSpelling.Flag);
        List<VariableMeaning> matches = [];
        MatchSegment(new(SettingPath.Root, VariableSpelling.Key), name, matches);
        return matches.Find(static match => match.Spelling == VariableSpelling.Key) ?? (matches is [var only] ? only : null);
    }

    /// <summary>Adds every reading of a text that starts with a key or an entry name of <paramref name="parent"/>.</summary>
    private static void MatchSegment(VariableMeaning parent, string text, List<VariableMeaning> matches)
    {
        SettingPath path = parent.Path;
        if (path.Type == KeyType.Block)
        {
            foreach ((string name, SchemaNode child) in path.Node.ChildrenByName)
            {
                if (text.StartsWith(Format(name), StringComparison.Ordinal))
                    MatchRest(parent with { Path = path.ToChild(child) }, text[name.Length..], matches);
            }
        }
        else if (path.Type == KeyType.BlockMap)
        {
            for (int end = 1; end < text.Length; end++)
            {
                if (text[end] == '_' && text[end - 1] != '_')
                    MatchRest(parent with { Path = path.ToEntry(text[..end]) }, text[end..], matches);
            }
        }
        else if (path.HasEntries && text.Length > 0) matches.Add(parent with { Path = path.ToEntry(text) });
    }

    /// <summary>Adds every reading of the text that follows a segment.</summary>
    private static void MatchRest(VariableMeaning meaning, string text, List<VariableMeaning> matches)
    {
        if (text.Length == 0) matches.Add(meaning);
        else if (text.StartsWith(Separator, StringComparison.Ordinal)) MatchSegment(meaning, text[Separator.Length..], matches);
        // An entry name is arbitrary, and would otherwise absorb the suffix.
        else if (text[0] == '_' && !(meaning.Path.HasEntries && text.EndsWith(FileSuffix, StringComparison.Ordinal)))
            MatchSegment(meaning with { Spelling = VariableSpelling.Short }, text[1..], matches);
    }
}
