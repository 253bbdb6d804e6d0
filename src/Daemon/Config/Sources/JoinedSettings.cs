using System.Text.RegularExpressions;
using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Daemon.Config.Schema;

namespace Consul.Fast.Daemon.Config.Sources;

/// <summary>
/// Recognizes <c>-set a=1,b=2</c>, which Helm reads as two settings. Here the commas belong to the value, as in <c>cn=ops,dc=example</c>.
/// Also recognizes settings that share a flag or a variable because of misplaced quotes.
/// </summary>
internal static partial class JoinedSettings
{
    private const string Advice = "use one -set flag for each setting. If the comma belongs to the value, write 'key=\"value\"'";

    /// <summary>Returns the report for a value that contains further settings, or null.</summary>
    /// <param name="text">The value, without enclosing quotes.</param>
    /// <exception cref="FormatException">A further setting concerns security, or the value cannot contain a comma.</exception>
    public static NearMiss? Check(string origin, SettingPath path, string text)
    {
        if (path.Type is not (KeyType.String or KeyType.Duration) && SettingText.IsJson(text.TrimStart())) return null;
        // Only these, because the arguments of cloud auto-join have the same form.
        IEnumerable<SettingPath?> afterSpaces = AssignmentAfterSpace().Matches(text).Select(FindSetting);
        if (afterSpaces.FirstOrDefault(static setting => setting is { ConcernsSecurity: true }) is { } lost)
            throw new FormatException($"spaces do not separate settings, so {lost} would not be set: use one -set flag for each setting");
        MatchCollection matches = Assignment().Matches(text);
        // The error for an invalid value would repeat the text, including the secret of a misspelled key.
        if (matches.Count > 0 && path.Type is not (KeyType.String or KeyType.StringList or KeyType.StringMap))
            throw new FormatException("commas do not separate settings: use one -set flag for each setting");
        SettingPath[] settings = [.. matches.Select(FindSetting).OfType<SettingPath>()];
        if (Array.Find(settings, static setting => setting.ConcernsSecurity) is { } security)
            throw new FormatException($"commas do not separate settings, so {security} would not be set: {Advice}");
        return settings is [var first, ..] ? new($"setting {first} after a comma in {origin}", Advice) : null;
    }

    /// <exception cref="FormatException">The value contains the assignment of a variable that concerns security.</exception>
    public static void CheckVariables(string text)
    {
        if (SettingText.IsJson(text.TrimStart())) return;
        IEnumerable<string> names = VariableAssignment().Matches(text).Select(static match => match.Groups["name"].Value);
        if (names.FirstOrDefault(VariableNames.HasSecurityWord) is { } name)
            throw new FormatException($"its value contains {EnvironmentSource.Prefix}{name}, which would not be set: check the quotes");
    }

    /// <summary>Returns null for what is more likely a tag, such as <c>version=2</c>, <c>tls=true</c> or <c>encrypt=true</c>.</summary>
    private static SettingPath? FindSetting(Match assignment)
    {
        if (SettingPath.Find(assignment.Groups["key"].Value, out _) is not { } path) return null;
        string value = assignment.Groups["value"].Value;
        bool isTag = path.Node.Key.Effect is not (KeyEffect.Effective or KeyEffect.MissingGuard)
            || (path.Type is KeyType.Block or KeyType.BlockList && !SettingText.IsJson(value))
            || (path.Node.IsSecret && FlagParsers.TryParseBool(value, out _));
        return isTag ? null : path;
    }

    [GeneratedRegex(@",\s*(?<key>[A-Za-z][A-Za-z0-9_.-]*[A-Za-z0-9_])=(?<value>[^,]*)")]
    private static partial Regex Assignment();

    [GeneratedRegex(@"(?<![,\s])\s+(?<key>[A-Za-z][A-Za-z0-9_.-]*[A-Za-z0-9_])=(?<value>\S*)")]
    private static partial Regex AssignmentAfterSpace();

    [GeneratedRegex(@"[\s,;]" + EnvironmentSource.Prefix + "(?<name>[A-Z0-9_]+)=")]
    private static partial Regex VariableAssignment();
}
