using System.Globalization;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Envoy.Common;

/// <summary>
/// Reads the free-form <c>Config</c> of a proxy or an upstream as tolerantly as Consul does. Keys match regardless of case and underscores,
/// numbers may be strings, and a block may be a list of one map, as HCL produces. An invalid value is reported and treated as unset.
/// </summary>
/// <param name="warn">Reports an invalid value.</param>
/// <param name="path">The path of the map, for warnings.</param>
internal sealed class OpaqueConfig(FreeMap? map, Action<string> warn, string path)
{
    private const long DurationMax = 365 * 24 * GoDuration.Hour;

    public IEnumerable<string> Keys => map?.Pairs.Select(static pair => pair.Key) ?? [];

    public static bool IsSameKey(string left, string right) =>
        WithoutUnderscores(left).Equals(WithoutUnderscores(right), StringComparison.OrdinalIgnoreCase);

    /// <returns>Empty if the key is unset.</returns>
    public string Text(string key) => Find(key) switch
    {
        null => "",
        string text => text,
        bool flag => flag ? "1" : "0",
        IFormattable number => number.ToString(null, CultureInfo.InvariantCulture),
        _ => Ignore<string>(key, "a string") ?? "",
    };

    public bool Flag(string key) => OptionalFlag(key) ?? false;

    /// <returns>Null if the key is unset.</returns>
    public bool? OptionalFlag(string key) => Text(key).ToLowerInvariant() switch
    {
        "" => null,
        "0" or "f" or "false" => false,
        "1" or "t" or "true" => true,
        _ => Ignore<bool?>(key, "a boolean"),
    };

    /// <summary>Reads an integer from zero to <paramref name="maximum"/>.</summary>
    public long? Number(string key, long maximum = uint.MaxValue)
    {
        if (Text(key) is not { Length: > 0 } text) return null;
        return double.TryParse(text, CultureInfo.InvariantCulture, out double number) && number >= 0 && number <= maximum
            ? (long)number : Ignore<long?>(key, $"a number from 0 to {maximum}");
    }

    /// <summary>Reads a number of milliseconds, and returns nanoseconds.</summary>
    public long? Milliseconds(string key) => Number(key) * GoDuration.Millisecond;

    /// <summary>Reads a duration such as <c>10s</c>, or a number of nanoseconds, and returns nanoseconds.</summary>
    public long? Duration(string key) => Find(key) is string text && GoDuration.TryParse(text, out long nanoseconds, out _)
        ? nanoseconds is >= 0 and <= DurationMax ? nanoseconds : Ignore<long?>(key, "a duration of up to a year")
        : Number(key, DurationMax);

    public OpaqueConfig? Block(string key) => Find(key) switch
    {
        null or IReadOnlyList<object?> { Count: 0 } => null,
        FreeMap block => new OpaqueConfig(block, warn, $"{path}.{key}"),
        IReadOnlyList<object?> and [FreeMap block] => new OpaqueConfig(block, warn, $"{path}.{key}"),
        _ => Ignore<OpaqueConfig>(key, "a map"),
    };

    /// <summary>The exact key takes precedence: registrations use it, while central configuration uses Go's field names.</summary>
    private object? Find(string key)
    {
        if (map is null) return null;
        if (map.Pairs.TryGetValue(key, out object? exact)) return exact;
        return map.Pairs.FirstOrDefault(pair => IsSameKey(pair.Key, key)).Value;
    }

    private static string WithoutUnderscores(string key) => key.Replace("_", "", StringComparison.Ordinal);

    private T? Ignore<T>(string key, string expected)
    {
        warn($"ignoring {path}.{key}, which is not {expected}");
        return default;
    }
}
