using System.Globalization;
using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Login;

/// <summary>
/// Decodes an auth method's free-form configuration. Keys are case-insensitive, and lossless conversions are applied: numbers to strings,
/// and single values to lists. Errors are collected, and <see cref="Finish"/> reports them together with any unknown keys.
/// </summary>
internal sealed class MethodSettings(FreeMap? config)
{
    private readonly HashSet<string> _consumed = new(StringComparer.OrdinalIgnoreCase);
    private readonly List<string> _errors = [];

    public string Text(string name) => GetText(Find(name), name);

    /// <summary>Reads a list of strings. Returns an empty list if the key is missing.</summary>
    public IReadOnlyList<string> Texts(string name) => Find(name) switch
    {
        null => [],
        IReadOnlyList<object?> list => [.. list.Select((item, index) => GetText(item, $"{name}[{index}]"))],
        var single => [GetText(single, $"{name}[0]")],
    };

    public SortedMap<string> Map(string name)
    {
        switch (Find(name))
        {
            case null: return SortedMap<string>.Empty;
            case FreeMap map:
                return SortedMap<string>.Create(
                    map.Pairs.Select(pair => KeyValuePair.Create(pair.Key, GetText(pair.Value, $"{name}[{pair.Key}]"))));
            case var other:
                _errors.Add($"'{name}' expected a map, got '{GetKind(other)}'");
                return SortedMap<string>.Empty;
        }
    }

    /// <summary>Reads a boolean, which may also be given as a string or as 0 or 1. Returns false if the key is missing.</summary>
    public bool Flag(string name)
    {
        string text = Text(name);
        if (FlagParsers.TryParseBool(text, out bool flag)) return flag;
        if (text.Length > 0) _errors.Add($"cannot parse '{name}' as bool: {GoText.Quote(text)}");
        return false;
    }

    /// <summary>Reads an integer, which may also be given as a string. Returns 0 if the key is missing.</summary>
    public long Number(string name)
    {
        string text = Text(name);
        if (long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out long number)) return number;
        if (text.Length > 0) _errors.Add($"cannot parse '{name}' as int: {GoText.Quote(text)}");
        return 0;
    }

    /// <summary>Reads a duration given as a number of nanoseconds or as a string such as <c>30s</c>.</summary>
    public TimeSpan Duration(string name)
    {
        switch (Find(name))
        {
            case null or "": return TimeSpan.Zero;
            case string text:
                if (long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out long number)
                    || GoDuration.TryParse(text, out number, out _))
                {
                    return GoDuration.ToTimeSpan(number);
                }

                _errors.Add($"cannot parse '{name}' as a duration: {GoText.Quote(text)}");
                return TimeSpan.Zero;
            case long nanoseconds: return GoDuration.ToTimeSpan(nanoseconds);
            case ulong nanoseconds: return GoDuration.ToTimeSpan((long)Math.Min(nanoseconds, long.MaxValue));
            case double nanoseconds: return GoDuration.ToTimeSpan((long)nanoseconds);
            case var other:
                _errors.Add($"'{name}' expected type 'time.Duration', got unconvertible type '{GetKind(other)}'");
                return TimeSpan.Zero;
        }
    }

    /// <summary>Returns a message listing all decoding errors and unknown keys, or null if there are none.</summary>
    public string? Finish()
    {
        SortedMap<object?> configured = config?.Pairs ?? SortedMap<object?>.Empty;
        List<string> unknown = [.. configured.Select(static pair => pair.Key).Where(key => !_consumed.Contains(key))];
        if (unknown.Count > 0) _errors.Add($"'' has invalid keys: {string.Join(", ", unknown)}");
        if (_errors.Count == 0) return null;
        IEnumerable<string> lines = _errors.Order(StringComparer.Ordinal).Select(static error => "* " + error);
        return $"error decoding config: {_errors.Count} error(s) decoding:\n\n{string.Join('\n', lines)}";
    }

    private object? Find(string name)
    {
        _consumed.Add(name);
        if (config is null) return null;
        if (config.Pairs.TryGetValue(name, out object? exact)) return exact;
        foreach ((string key, object? value) in config.Pairs)
            if (key.Equals(name, StringComparison.OrdinalIgnoreCase)) return value;
        return null;
    }

    private string GetText(object? value, string name)
    {
        switch (value)
        {
            case null: return "";
            case string text: return text;
            case bool flag: return flag ? "1" : "0";
            case long or ulong: return string.Create(CultureInfo.InvariantCulture, $"{value}");
            case double number: return GoFloat.Format(number);
            default:
                _errors.Add($"'{name}' expected type 'string', got unconvertible type '{GetKind(value)}'");
                return "";
        }
    }

    private static string GetKind(object value) => value switch
    {
        FreeMap => "map[string]interface {}",
        string => "string",
        bool => "bool",
        long or ulong => "int64",
        double => "float64",
        _ => "[]interface {}",
    };
}
