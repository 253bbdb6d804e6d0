using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Acl.Rules;
using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Net.Text;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Cli.Acl;

/// <summary>The flags that specify templated policies: a template name with variables, or a file.</summary>
internal sealed class TemplatedPolicyFlags
{
    private readonly List<Source> _sources = [];
    private readonly Flag<List<string>> _variables;

    private TemplatedPolicyFlags(FlagSet flags) =>
        _variables = flags.Strings("var", "A variable of the templated policy. Format is VARIABLE:VALUE, such as name:web");

    public bool HasAny => _variables.Value.Count > 0 || _sources.Exists(static source => source.Flag.IsSet);

    public static TemplatedPolicyFlags ForCreate(FlagSet flags) => new TemplatedPolicyFlags(flags)
        .Add(flags, "templated-policy", "templated-policy-file", "to use", replaces: true);

    public static TemplatedPolicyFlags ForUpdate(FlagSet flags) => new TemplatedPolicyFlags(flags)
        .Add(flags, "append-templated-policy", "append-templated-policy-file", "to add", replaces: false)
        .Add(flags, "replace-templated-policy", "replace-templated-policy-file", "to use instead of the existing ones", replaces: true);

    public static TemplatedPolicyFlags ForPreview(FlagSet flags) =>
        new TemplatedPolicyFlags(flags).Add(flags, "name", "file", "to preview", replaces: true);

    /// <summary>Applies the flags to the existing templated policies. An empty flag value specifies no templated policy.</summary>
    /// <returns>An error message, or null.</returns>
    public string? Apply(IReadOnlyList<AclTemplatedPolicy>? existing, out IReadOnlyList<AclTemplatedPolicy>? result)
    {
        result = existing;
        Source[] specified = [.. _sources.Where(static source => source.Flag.IsSet)];
        if (specified.Length > 1) return $"Cannot combine -{specified[0].Name} and -{specified[1].Name}";
        if (_variables.Value.Count > 0 && specified is not [{ IsFile: false, Flag.Value.Length: > 0 }])
            return "Cannot use -var without the name of a templated policy";
        if (specified is not [var source]) return null;
        List<AclTemplatedPolicy> policies = source.Replaces ? [] : [.. existing ?? []];
        result = policies;
        if (source.Flag.Value.Length == 0) return null;
        return source.IsFile ? AddFile(source.Flag.Value, policies) : AddNamed(source.Flag.Value, policies);
    }

    private TemplatedPolicyFlags Add(FlagSet flags, string name, string fileName, string purpose, bool replaces)
    {
        _sources.Add(new(name, flags.String(name, $"Name of the templated policy {purpose}"), IsFile: false, replaces));
        _sources.Add(new(fileName, flags.String(fileName, $"HCL or JSON file with templated policies {purpose}"), IsFile: true, replaces));
        return this;
    }

    private string? AddNamed(string template, List<AclTemplatedPolicy> policies)
    {
        string variable = "";
        foreach (string text in _variables.Value)
        {
            if (text.Split(':', 2) is not [var key, var value] || !IsKey(key, "Name"))
                return $"Malformed -var argument: {GoText.Quote(text)}; use name:VALUE";
            variable = value;
        }

        policies.Add(AclTemplatedPolicy.Create(template, variable));
        return null;
    }

    /// <summary>Reads blocks such as <c>TemplatedPolicy "builtin/service" { Name = "web" }</c>, which have the syntax of rules.</summary>
    private static string? AddFile(string path, List<AclTemplatedPolicy> policies)
    {
        try
        {
            string text = TextFile.Read(path);
            if (RulesReview.CheckLineEndings(text) is { } hidden) return $"Error reading {path}: {hidden}";
            return RulesText.Read(text).All(item => TryAdd(item.Keys, item.Value, policies))
                ? null : $"Error reading {path}: expected only blocks such as TemplatedPolicy \"builtin/service\" {{ Name = \"web\" }}";
        }
        catch (RulesException ex)
        {
            return $"Error reading {path}: {ex.Message}";
        }
        catch (Exception ex) when (GoErrors.IsFileError(ex))
        {
            return GoErrors.File("open", path, ex);
        }
    }

    /// <param name="keys">The keys that lead to the value. JSON nests what HCL writes as labels.</param>
    private static bool TryAdd(IReadOnlyList<string> keys, RuleValue value, List<AclTemplatedPolicy> policies)
    {
        if (value is RuleList list) return list.Values.All(each => TryAdd(keys, each, policies));
        if (value is not RuleBlock block || keys.Count > 2 || !IsKey(keys[0], "TemplatedPolicy")) return false;
        if (keys.Count == 1) return block.Items.All(item => TryAdd([keys[0], .. item.Keys], item.Value, policies));
        string? variable = block.Items switch
        {
            [] => "",
            [{ Keys: [var key], Value: RuleText text }] when IsKey(key, "Name") => text.Text,
            _ => null,
        };
        if (variable is not null) policies.Add(AclTemplatedPolicy.Create(keys[1], variable));
        return variable is not null;
    }

    private static bool IsKey(string key, string expected) => key.Equals(expected, StringComparison.OrdinalIgnoreCase);

    private sealed record Source(string Name, Flag<string> Flag, bool IsFile, bool Replaces);
}
