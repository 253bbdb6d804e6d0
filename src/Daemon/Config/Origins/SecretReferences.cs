using System.Text.RegularExpressions;
using Consul.Fast.Daemon.Config.Schema;
using Consul.Fast.Daemon.Config.Sources;

namespace Consul.Fast.Daemon.Config.Origins;

/// <summary>
/// Finds the secrets whose value only refers to the secret: the path of its file, or a placeholder that no program has expanded. Such a
/// text is easy to guess, so it must never grant access. A token that the agent only sends stays in use, because it may exist.
/// </summary>
internal static partial class SecretReferences
{
    private const string ManagementKey = "acl.tokens.master", RecoveryKey = "acl.tokens.agent_master";

    /// <summary>Reports each reference, and removes those from <paramref name="merged"/> that would grant access.</summary>
    /// <param name="trace">Returns the settings with their sources.</param>
    public static List<NearMiss> Remove(ConfigObject merged, Func<IReadOnlyList<EffectiveSetting>> trace)
    {
        List<NearMiss> found = [];
        // Legacy names come last, because one takes effect when the value of the current name is removed.
        foreach (SchemaNode[] path in FindSecrets(merged, []).OrderBy(static path => path[^1].Key.LegacyOf is not null).ToArray())
        {
            ConfigKey key = path[^1].Key;
            if (key.LegacyOf is { } current && merged.At(SchemaNode.Root.PathTo(current)) is not null) continue;
            if (Classify((string)merged.At(path)!) is not var (kind, fix)) continue;
            string name = key.LegacyOf ?? key.Path, origin = trace().First(setting => setting.Key == name).Value.Origin;
            if (name is ManagementKey or RecoveryKey) merged.SetAt(path, null);
            // The report separates its entries with commas, and an origin may end with a legacy name after one.
            found.Add(new($"{kind} in {name} from {origin.Split(", ")[0]}", $"{DescribeEffect(name)}. {fix}"));
        }

        return found;
    }

    private static IEnumerable<SchemaNode[]> FindSecrets(ConfigObject block, SchemaNode[] path)
    {
        foreach ((string name, object? value) in block.Pairs)
        {
            SchemaNode node = (path is [.., var parent] ? parent : SchemaNode.Root).Find(name)!;
            if (value is string && node.IsSecret) yield return [.. path, node];
            if (value is not ConfigObject inner || node.Key.Type != KeyType.Block) continue;
            foreach (SchemaNode[] secret in FindSecrets(inner, [.. path, node])) yield return secret;
        }
    }

    private static (string Kind, string Fix)? Classify(string text) =>
        Placeholder().IsMatch(text) ? ("placeholder", "The agent expands no variables in values, so supply the secret itself")
        : IsPath(text) ? ("path", $"To read the secret from a file, use its variable with the suffix {VariableNames.FileSuffix}")
        : null;

    private static string DescribeEffect(string key) => key switch
    {
        ManagementKey => "no management token is created, and one that an earlier start created with this text must be deleted",
        RecoveryKey => "the agent has no recovery token",
        _ => "the text itself is used as the secret",
    };

    /// <summary>A random secret in Base64 may start with a slash too, but has uppercase letters and names no existing directory.</summary>
    private static bool IsPath(string text) => text.Split('/') switch
    {
        ["." or ".." or "~", _, ..] => true,
        ["", { Length: > 1 } top, _, ..] when Directory.Exists("/" + top) => true,
        ["", _, ..] when !text.Any(char.IsAsciiLetterUpper) => true,
        [_, _, ..] when RelativeSecretPath().IsMatch(text) => true,
        _ => Path.GetFileName(text) != text && File.Exists(text),
    };

    [GeneratedRegex("^[a-z0-9_./-]*(secret|token)[a-z0-9_./-]*$")]
    private static partial Regex RelativeSecretPath();

    /// <summary>The forms of shells, Kubernetes, templates and Windows, alone or as the start of a path.</summary>
    [GeneratedRegex(@"^(\$\{.+\}|\$\(.+\)|\$[A-Z_][A-Z0-9_]*|\{\{.+\}\}|%[A-Z_][A-Z0-9_]*%)(/.*)?$")]
    private static partial Regex Placeholder();
}
