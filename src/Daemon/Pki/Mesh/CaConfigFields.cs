using System.Globalization;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Pki.Mesh;

/// <summary>Reads the settings of a CA provider by case-insensitive name, converting between types where possible.</summary>
/// <param name="acceptsSnakeCase">Whether <c>root_pki_path</c> also matches the name <c>RootPKIPath</c>.</param>
internal sealed class CaConfigFields(FreeMap? config, bool acceptsSnakeCase = false)
{
    private readonly List<string> _errors = [];

    public string? Error => _errors.Count == 0 ? null
        : $"error decoding config: {_errors.Count} error(s) decoding:\n\n{string.Join('\n', _errors.Order(StringComparer.Ordinal))}";

    public string Text(string name, string value) => Find(name) switch
    {
        null => value,
        string text => text,
        double or long or ulong or bool => Convert.ToString(Find(name), CultureInfo.InvariantCulture)!,
        _ => ReportTypeMismatch(name, "string", value),
    };

    public double Number(string name, double value) => Find(name) switch
    {
        null => value,
        double or long or ulong => Convert.ToDouble(Find(name), CultureInfo.InvariantCulture),
        bool flag => flag ? 1 : 0,
        string text when double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out double number) => number,
        _ => ReportTypeMismatch(name, "number", value),
    };

    public bool Flag(string name) => Find(name) switch
    {
        null => false,
        bool flag => flag,
        double or long or ulong => Number(name, 0) != 0,
        string text when bool.TryParse(text, out bool flag) => flag,
        "" or "0" => false,
        "1" => true,
        _ => ReportTypeMismatch(name, "bool", false),
    };

    public TimeSpan Duration(string name, TimeSpan value)
    {
        if (Find(name) is not string text) return GoDuration.ToTimeSpan((long)Number(name, value.TotalNanoseconds));
        if (GoDuration.TryParse(text, out long nanoseconds, out string error)) return GoDuration.ToTimeSpan(nanoseconds);
        _errors.Add($"* error decoding '{name}': {error}");
        return value;
    }

    /// <summary>Returns a nested block, which configuration files may wrap in a list; null if it is missing.</summary>
    public FreeMap? Map(string name) => Find(name) switch
    {
        null => null,
        FreeMap map => map,
        IReadOnlyList<object?> and [FreeMap map] => map,
        _ => ReportTypeMismatch<FreeMap?>(name, "map", null),
    };

    /// <summary>Returns a value as it was written, or null.</summary>
    public object? Find(string name)
    {
        if (config is null) return null;
        foreach ((string key, object? value) in config.Pairs)
        {
            string plain = acceptsSnakeCase ? key.Replace("_", "", StringComparison.Ordinal) : key;
            if (plain.Equals(name, StringComparison.OrdinalIgnoreCase)) return value;
        }

        return null;
    }

    private T ReportTypeMismatch<T>(string name, string type, T value)
    {
        _errors.Add($"* '{name}' is no {type}");
        return value;
    }
}
