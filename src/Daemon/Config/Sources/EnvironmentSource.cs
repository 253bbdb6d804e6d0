using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Daemon.Config.Schema;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Net.Platform;
using Consul.Fast.Net.Text;

namespace Consul.Fast.Daemon.Config.Sources;

/// <summary>
/// Reads configuration from the environment variables that start with <c>CONSUL_FAST_</c>. <see cref="VariableNames"/> defines their names,
/// and <see cref="SettingText"/> their values. An empty variable counts as unset. An instance serves one load.
/// </summary>
/// <param name="warnings">Receives the warnings of <see cref="Read"/>.</param>
internal sealed class EnvironmentSource(IReadOnlyDictionary<string, string> variables, List<string>? warnings = null)
{
    public const string Prefix = "CONSUL_FAST_";

    /// <summary>Read by cloud auto-join; not a configuration key.</summary>
    public const string ServiceAccountFolder = Prefix + "K8S_SERVICE_ACCOUNT_DIR";

    /// <summary>Set to <c>standard</c> or <c>helm</c> by the container images; not a configuration key.</summary>
    public const string Image = Prefix + "IMAGE";

    /// <summary>Confirms that a container's command omits files of the image's directory; not a configuration key.</summary>
    public const string AllowOmittedFiles = Prefix + "ALLOW_OMITTED_FILES";

    /// <summary>The variables for the flags that select sources instead of setting a key.</summary>
    private static readonly string[] s_selectors = Array.ConvertAll(["config-file", "config-dir", "config-format", "hcl", "dev"], Variable);

    private static readonly string[] s_otherVariables = [ServiceAccountFolder, Image, AllowOmittedFiles, CurrentPlatform.Variable];

    /// <summary>The first words of the variables of this project's tests and benchmarks, which their agents inherit.</summary>
    private static readonly string[] s_testWords = ["BINARY", "CHAOS", "COMPARE", "FAULT", "GUIDES", "PEER", "REQUIRE", "TEST"];

    /// <summary>Common names of a deployment's own variables, which resemble a setting only by chance.</summary>
    private static readonly string[] s_commonNames = ["BIN", "MODE", "REPO", "UID"];

    /// <summary>The variables that <see cref="Read"/> has ignored, although they were probably meant for the agent.</summary>
    public List<string> Ignored { get; } = [];

    /// <summary>The variables in which <see cref="Read"/> has found a secret.</summary>
    public List<string> WithSecrets { get; } = [];

    /// <summary>The files that have supplied a value so far.</summary>
    public List<string> ValueFiles { get; } = [];

    public bool IsHelmImage => Find(Image) == "helm";

    /// <summary>Returns the variable name for a flag.</summary>
    public static string Variable(string flag) => Prefix + VariableNames.Format(flag);

    /// <summary>Returns the variable name for a key.</summary>
    public static string KeyVariable(string path) => Prefix + VariableNames.FormatPath(path);

    /// <summary>Names a variable as the origin of a setting.</summary>
    public static string Describe(string variable) => $"environment variable {variable}";

    /// <summary>
    /// Returns whether a variable may belong to another program: it has the prefix, but neither names nor resembles a setting, or it names
    /// a setting without <c>FAST_</c>. A mistake in a security setting never counts as unrelated.
    /// </summary>
    public static bool IsUnrelated(string variable)
    {
        if (!variable.StartsWith(Prefix, StringComparison.Ordinal))
            return VariableNames.ResolveWithoutFast(variable) is { ConcernsSecurity: false };
        string name = variable[Prefix.Length..];
        if (s_commonNames.Contains(name)) return true;
        if (name.Contains(VariableNames.Separator, StringComparison.Ordinal) || VariableNames.HasSecurityWord(name)) return false;
        return VariableNames.Resolve(name) is null && SuggestWithSuffix(name) is null;
    }

    /// <summary>Returns the name that was probably meant, which may name a setting's file, or null. Neither name has the prefix.</summary>
    public static string? SuggestWithSuffix(string name)
    {
        const string Suffix = VariableNames.FileSuffix;
        return Suggest(name)
            ?? (name.EndsWith(Suffix, StringComparison.Ordinal) && Suggest(name[..^Suffix.Length]) is { } stem ? stem + Suffix : null);
    }

    /// <summary>Returns the files and directories named by variables, in load order.</summary>
    public IReadOnlyList<string> ConfigFiles() =>
        SettingText.SplitList($"{ReadSelector("config-file")?.Text},{ReadSelector("config-dir")?.Text}");

    public string? Format() => ReadSelector("config-format")?.Text;

    /// <summary>Returns the HCL fragment, or null.</summary>
    public ConfigLayer? Hcl()
    {
        if (ReadSelector("hcl") is not var (name, text, isFile)) return null;
        // A heredoc ends with a line ending, which the value has lost.
        ConfigObject values = FileSource.ParseFragment(text + "\n", isFile ? $"the file named by {name}" : "environment.hcl");
        return new(ConfigLayerKind.Variables, Describe(name), values) { Variable = isFile ? null : name };
    }

    /// <exception cref="ConfigException">The variable is set and not a boolean.</exception>
    public bool? Dev()
    {
        if (ReadSelector("dev") is not var (name, text, isFile)) return null;
        return FlagParsers.TryParseBool(text, out bool flag)
            ? flag : throw new ConfigException($"failed to parse {Describe(name)}: {SettingText.DescribeInvalid(text, isFile)}");
    }

    /// <summary>Returns all keys set by variables.</summary>
    /// <exception cref="ConfigException">A value is invalid for its key, or its file is unusable.</exception>
    public ConfigLayer Read()
    {
        List<SettingAssignment> assignments = variables.Count == 0 ? [] : ReadAssignments();
        return new(ConfigLayerKind.Variables, "environment", SettingAssignment.Combine(assignments, accumulates: false))
        {
            Assignments = assignments,
        };
    }

    private static string? Suggest(string name) =>
        VariableNames.Suggest(name, s_selectors.Concat(s_otherVariables).Select(static known => known[Prefix.Length..]));

    private List<SettingAssignment> ReadAssignments()
    {
        List<SettingAssignment> assignments = [];
        // A block comes before its keys, so variables for individual keys override the variable for the whole block.
        foreach (IGrouping<string, Setting> sameKey in FindSettings()
            .OrderBy(static each => (each.Meaning.Path.Segments.Length, !each.Meaning.IsFile, (int)each.Meaning.Spelling))
            .GroupBy(static each => each.Meaning.Path.ToString()))
        {
            string winner = sameKey.Last().Name;
            foreach (Setting setting in sameKey)
            {
                if (Find(setting.Name) != Find(winner)) Ignore(setting.Name, $"ignored, because {winner} is set");
                if (setting.Name != winner && setting.Meaning.IsFile) continue;
                SettingAssignment assignment = Parse(setting);
                if (!setting.Meaning.IsFile && SettingSecrets.AreIn(assignment.Values)) WithSecrets.Add(setting.Name);
                if (setting.Name == winner) assignments.Add(assignment);
            }
        }

        return assignments;
    }

    private List<Setting> FindSettings()
    {
        List<Setting> settings = [], links = [];
        foreach (string name in variables.Keys.Where(static name => name.StartsWith(Prefix, StringComparison.Ordinal))
            .Except(s_selectors).Except(s_otherVariables).Order(StringComparer.Ordinal))
        {
            if (Find(name) is not { } text) continue;
            bool mayBeLink = ServiceLinks.Matches(name, text);
            if (Array.Find(s_selectors, selector => name == selector + VariableNames.FileSuffix) is { } selector)
            {
                if (Find(selector) is not null) Ignore(name, $"ignored, because {selector} is set");
            }
            else if (VariableNames.Resolve(name[Prefix.Length..]) is { } meaning)
                (mayBeLink && meaning.Spelling == VariableSpelling.Short ? links : settings).Add(new(name, meaning));
            else if (!mayBeLink) IgnoreUnknown(name);
        }

        // If variables define a service, the operator has probably set such a name too.
        foreach ((string name, VariableMeaning meaning) in links.Where(link => Sets("service.name") && !Sets(link.Meaning.Path.ToString())))
        {
            string key = string.Join("__", meaning.Path.Segments.Select(VariableNames.Format));
            Ignore(name, $"ignored, because Kubernetes sets such variables (use {Prefix}{key})");
        }

        return settings;

        bool Sets(string path) => settings.Exists(setting => setting.Meaning.Path.ToString() == path);
    }

    private SettingAssignment Parse(Setting setting)
    {
        (string name, (SettingPath path, _, bool isFile)) = setting;
        string text = isFile ? ReadFile(name) : Find(name)!;
        if (isFile && path is { Type: KeyType.String, Node.IsSecret: true } && text.Contains('\n', StringComparison.Ordinal))
            warnings?.Add($"{Describe(name)}: the file has several lines, which are used as one secret");
        // Releases before 0.3.0 used the value verbatim, and an agent must not lose the data that they stored.
        if (!isFile && path.Segments is ["data_dir"] && text != variables[name] && Directory.Exists(variables[name]))
        {
            text = variables[name];
            warnings?.Add($"{Describe(name)}: quotes and line endings are retained, because the directory {GoText.Quote(text)} exists");
        }

        return SettingAssignment.Parse(Describe(name), path, text, isFile);
    }

    /// <summary>Unlike an unknown key, this does not fail the load, because other programs share the environment.</summary>
    private void IgnoreUnknown(string name)
    {
        string? near = Suggest(name[Prefix.Length..]);
        Ignore(name, $"invalid config key{(near is null ? "" : $" (did you mean {Prefix}{near}?)")}");
    }

    private void Ignore(string name, string reason)
    {
        warnings?.Add($"{Describe(name)}: {reason}");
        if (!s_testWords.Contains(name[Prefix.Length..].Split('_')[0])) Ignored.Add(name);
    }

    private (string Name, string Text, bool IsFile)? ReadSelector(string flag)
    {
        string name = Variable(flag), fileName = name + VariableNames.FileSuffix;
        if (Find(name) is { } text) return (name, text, false);
        return Find(fileName) is null ? null : (fileName, ReadFile(fileName), true);
    }

    /// <summary>Errors omit the path, because the variable may hold the secret itself by mistake.</summary>
    private string ReadFile(string variable)
    {
        string path = Find(variable)!, reason = "the file is empty";
        ValueFiles.Add(path);
        try
        {
            if (TextFile.Read(path).Trim() is { Length: > 0 } text) return text;
        }
        catch (Exception ex) when (GoErrors.IsFileError(ex))
        {
            reason = GoErrors.Reason(ex, path);
        }

        throw new ConfigException($"failed to read the file named by {Describe(variable)}: {reason}");
    }

    private string? Find(string variable) =>
        SettingText.Unwrap(variables.GetValueOrDefault(variable, "")) is { Length: > 0 } text && !ServiceLinks.IsAddress(variable, text)
            ? text : null;

    private sealed record Setting(string Name, VariableMeaning Meaning);
}
