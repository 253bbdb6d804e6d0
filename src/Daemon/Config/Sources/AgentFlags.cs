using System.Globalization;
using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Daemon.Config.Schema;

namespace Consul.Fast.Daemon.Config.Sources;

/// <summary>The agent's flags: the flags in the flag table, plus the few that select configuration sources.</summary>
internal sealed class AgentFlags
{
    private readonly List<(SchemaNode[] Path, Flag<object?> Flag)> _keys = [];
    private readonly Flag<List<string>> _configFiles;
    private readonly Flag<object?> _dev;
    private readonly Flag<string> _format;
    private readonly Flag<List<string>> _hcl;
    private readonly Flag<List<string>> _set;

    /// <summary>Adds the flags to <paramref name="flags"/>, which then parses the command line.</summary>
    public AgentFlags(FlagSet flags)
    {
        foreach (AgentFlag flag in FlagTable.All)
        {
            SchemaNode[] path = SchemaNode.Root.PathTo(flag.Path);
            _keys.Add((path, flags.Add(Make(flag.Name, flag.Usage, path[^1].Key.Type, FormatDefault(path[^1].Key)))));
        }

        // -config-file and -config-dir share one list, to preserve their command-line order.
        _configFiles = flags.Strings("config-file", "Loads settings from this .hcl or .json file. Repeat it for several.");
        flags.Add(new Flag<List<string>>(
            "config-dir",
            "Loads this directory's .hcl and .json files, sorted by name. Repeat it for several.",
            _configFiles.Value, "value", "", FlagParsers.Strings, shared: false));
        _format = flags.String("config-format", "Parses every configuration file as hcl or as json, whatever its name.");
        _dev = flags.Add(Make("dev",
            "Runs a single server for experiments, whose state is lost when it exits. A reload drops the services and checks that were "
            + "registered through the agent's API.", KeyType.Bool));
        _hcl = flags.Strings("hcl", "Settings in HCL, as they would appear in a file. Repeat it for several.");
        _set = flags.Strings("set", "Sets any configuration key, as `key=value`, such as acl.enabled=true. Repeat it for several.");
    }

    public IReadOnlyList<string> ConfigFiles => [.. _configFiles.Value.Where(static path => path.Length > 0)];

    /// <summary>Null when not given.</summary>
    public bool? Dev => _dev.Value as bool?;

    /// <exception cref="ConfigException">A <c>-set</c> flag is invalid.</exception>
    public ConfigInput ToInput() => new(ToSource(), ConfigFiles, _format.IsSet ? _format.Value : null, _hcl.Value, Dev)
    {
        Assignments = [.. _set.Value.Select(SettingAssignment.ParseFlag).OfType<SettingAssignment>()],
    };

    /// <summary>Returns the flag values as a configuration source.</summary>
    private ConfigObject ToSource()
    {
        var source = new ConfigObject();
        foreach ((SchemaNode[] path, Flag<object?> flag) in _keys)
        {
            if (flag.IsSet) source.SetAt(path, flag.Value);
        }

        return source;
    }

    private static Flag<object?> Make(string name, string usage, KeyType type, string defaultText = "") =>
        new(name, usage, null, TypeWord(type), defaultText,
            (text, current, out value, out error) => TryParse(type, text, current, out value, out error), shared: false)
        {
            IsBoolean = type == KeyType.Bool,
        };

    /// <summary>Formats a key's default for the help. Returns an empty string for a zero value, as other flags do.</summary>
    private static string FormatDefault(ConfigKey key) => key.Default switch
    {
        true => "true",
        int number and not 0 => number.ToString(CultureInfo.InvariantCulture),
        string { Length: > 0 } text => key.Type == KeyType.Duration ? text : $"\"{text}\"",
        _ => "",
    };

    private static string TypeWord(KeyType type) => type switch
    {
        KeyType.Bool => "",
        KeyType.Int => "int",
        KeyType.String or KeyType.Duration => "string",
        _ => "value",
    };

    private static bool TryParse(KeyType type, string text, object? current, out object? value, out string error)
    {
        error = "";
        value = current;
        // Ignore an empty value, which is what an unset shell variable expands to.
        if (text.Length == 0) return true;
        switch (type)
        {
            case KeyType.Bool:
                bool isBool = FlagParsers.TryParseBool(text, out bool flag);
                value = flag;
                if (!isBool) error = $"strconv.ParseBool: parsing \"{text}\": invalid syntax";
                return isBool;
            case KeyType.Int:
                bool isInt = long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out long number);
                value = number;
                if (!isInt) error = $"strconv.Atoi: parsing \"{text}\": invalid syntax";
                return isInt;
            case KeyType.StringList:
                value = new List<object?>([.. current as List<object?> ?? [], text]);
                return true;
            case KeyType.StringMap:
                int colon = text.IndexOf(':', StringComparison.Ordinal);
                ConfigObject map = current as ConfigObject ?? new ConfigObject();
                map[colon < 0 ? text : text[..colon]] = colon < 0 ? "" : text[(colon + 1)..];
                value = map;
                return true;
            default:
                value = text;
                return true;
        }
    }
}
