using System.Globalization;
using System.Text;
using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Daemon.Config.Schema;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Net.Platform;

namespace Consul.Fast.Daemon.Config.Sources;

/// <summary>
/// Reads configuration from environment variables: <c>CONSUL_FAST_</c> followed by a flag name, or by a key path with <c>__</c> between its
/// segments. A variable named after a flag overrides one named after a key.
/// </summary>
/// <remarks>
/// Lists are comma-separated. Lists, maps and blocks may be given as JSON. String maps may also be given as <c>key:value,key:value</c>, or
/// with one variable per entry: the map's variable, <c>__</c>, and the verbatim entry name. An empty variable counts as unset.
/// </remarks>
internal sealed class EnvironmentSource(IReadOnlyDictionary<string, string> variables)
{
    public const string Prefix = "CONSUL_FAST_";

    /// <summary>Read by cloud auto-join; not a configuration key.</summary>
    public const string ServiceAccountFolder = Prefix + "K8S_SERVICE_ACCOUNT_DIR";

    /// <summary>Set to <c>helm</c> by the entry point of the image for HashiCorp's Helm chart; not a configuration key.</summary>
    public const string Image = Prefix + "IMAGE";

    /// <summary>The recognized variable names.</summary>
    private readonly HashSet<string> _known = new(
        new[] { "config-file", "config-dir", "config-format", "hcl", "dev" }.Select(Variable)
            .Append(ServiceAccountFolder).Append(Image).Append(CurrentPlatform.Variable),
        StringComparer.Ordinal);

    public bool IsHelmImage => Find(Image) == "helm";

    /// <summary>Returns the files and directories named by variables, in load order.</summary>
    public IReadOnlyList<string> ConfigFiles() => [.. GetFiles(Variable("config-file")), .. GetFiles(Variable("config-dir"))];

    public string? Format() => Find(Variable("config-format"));

    /// <summary>Returns the HCL fragment, or null.</summary>
    public string? Hcl() => Find(Variable("hcl"));

    /// <exception cref="ConfigException">The variable is set and not a boolean.</exception>
    public bool? Dev()
    {
        string name = Variable("dev");
        return Find(name) is { } text ? (bool)Parse(name, text, KeyType.Bool)! : null;
    }

    /// <summary>Returns all keys set by variables, not yet decoded.</summary>
    /// <exception cref="ConfigException">A value is invalid for its key.</exception>
    public ConfigObject Read()
    {
        var source = new ConfigObject();
        foreach (ConfigKey key in KeyTable.All())
        {
            if (HasDedicatedPath(key)) Set(source, KeyVariable(key.Path), key.Path);
        }

        foreach (AgentFlag flag in FlagTable.All) Set(source, Variable(flag.Name), flag.Path);
        SetMapEntries(source);
        return source;
    }

    /// <summary>Returns the variables that have not matched any key or flag so far.</summary>
    private IEnumerable<string> Unknown() => variables.Keys
        .Where(name => name.StartsWith(Prefix, StringComparison.Ordinal) && !_known.Contains(name)).Order(StringComparer.Ordinal);

    /// <summary>Returns a warning for each unrecognized variable, with a suggested name. Call after <see cref="Read"/>.</summary>
    public IEnumerable<string> Remarks() => Unknown().Where(name => !ServiceLinks.Matches(name, variables[name])).Select(name =>
    {
        IEnumerable<string> known = _known.Order(StringComparer.Ordinal).Select(static known => known[Prefix.Length..]);
        string? near = SpellingSuggestion.To(name[Prefix.Length..], known);
        return $"environment variable {name}: invalid config key{(near is null ? "" : $" (did you mean {Prefix}{near}?)")}";
    });

    /// <summary>Returns the variable name for a flag.</summary>
    public static string Variable(string flag) => Prefix + Name(flag);

    /// <summary>Returns the variable name for a key.</summary>
    public static string KeyVariable(string path) => Prefix + string.Join("__", ConfigKey.Segments(path).Select(Name));

    private static string Name(string text) => text.ToUpperInvariant().Replace('-', '_').Replace('.', '_');

    private void Set(ConfigObject source, string variable, string path)
    {
        _known.Add(variable);
        if (Find(variable) is not { } text) return;
        // A block precedes its keys in the table, so variables for individual keys override the variable for the whole block.
        SchemaNode[] nodes = SchemaNode.Root.PathTo(path);
        source.SetAt(nodes, Parse(variable, text, nodes[^1].Key.Type));
    }

    /// <summary>
    /// Sets map entries from individual variables. Entry names are arbitrary, so the suffix after the map's variable is used verbatim.
    /// </summary>
    private void SetMapEntries(ConfigObject source)
    {
        foreach (ConfigKey key in KeyTable.All())
        {
            if (key.Type != KeyType.StringMap || !HasDedicatedPath(key)) continue;
            string start = KeyVariable(key.Path) + "__";
            foreach (string name in Unknown().ToArray())
            {
                if (name.Length == start.Length || !name.StartsWith(start, StringComparison.Ordinal)) continue;
                _known.Add(name);
                if (Find(name) is { } entry) source.MapAt(SchemaNode.Root.PathTo(key.Path))[name[start.Length..]] = entry;
            }
        }
    }

    /// <summary>Returns false for keys nested in a list item or map entry.</summary>
    private static bool HasDedicatedPath(ConfigKey key) =>
        !key.Path.Contains("[]", StringComparison.Ordinal) && !key.Path.Contains('<', StringComparison.Ordinal);

    private string? Find(string variable) =>
        variables.GetValueOrDefault(variable) is { Length: > 0 } text && !ServiceLinks.IsAddress(variable, text) ? text : null;

    private static object? Parse(string variable, string text, KeyType type)
    {
        switch (type)
        {
            case KeyType.String or KeyType.Duration: return text;
            case KeyType.Bool when FlagParsers.TryParseBool(text, out bool flag): return flag;
            case KeyType.Int or KeyType.UInt when long.TryParse(
                text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out long number):
                return number;
            case KeyType.Float when double.TryParse(
                text, NumberStyles.Float, CultureInfo.InvariantCulture, out double number):
                return number;
            case KeyType.Bool or KeyType.Int or KeyType.UInt or KeyType.Float:
                throw new ConfigException($"failed to parse environment variable {variable}: invalid value \"{text}\"");
        }

        string trimmed = text.TrimStart();
        if (trimmed.StartsWith('[') || trimmed.StartsWith('{')) return ParseJson(variable, text);
        if (type == KeyType.StringList) return new List<object?>(GetList(text));
        if (type != KeyType.StringMap)
        {
            throw new ConfigException($"failed to parse environment variable {variable}: a JSON object or array is expected");
        }

        var map = new ConfigObject();
        foreach (string pair in GetList(text))
        {
            int colon = pair.IndexOf(':', StringComparison.Ordinal);
            map[colon < 0 ? pair : pair[..colon]] = colon < 0 ? "" : pair[(colon + 1)..];
        }

        return map;
    }

    private static object? ParseJson(string variable, string text)
    {
        // Validate the value before wrapping it, so that error positions refer to the variable's text.
        byte[] value = Encoding.UTF8.GetBytes(text);
        var scanner = new JsonScanner(value);
        string error = scanner.ScanWhole() is { } problem ? JsonSyntaxError.Describe(value, scanner, problem) : "";
        byte[] wrapped = Encoding.UTF8.GetBytes($$"""{"value":{{text}}}""");
        if (error.Length == 0 && JsonText.TryParse(wrapped, finalCommas: false, out ConfigObject root, out error)) return root["value"];
        throw new ConfigException($"failed to parse environment variable {variable}: {error}");
    }

    private string[] GetFiles(string variable) => GetList(Find(variable) ?? "");

    private static string[] GetList(string text) =>
        text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
}
