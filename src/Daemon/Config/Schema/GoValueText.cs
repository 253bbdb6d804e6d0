using System.Globalization;
using Consul.Fast.Daemon.Config.Sources;

namespace Consul.Fast.Daemon.Config.Schema;

/// <summary>Formats values as Go does in Consul's error messages: <c>[a b]</c>, <c>map[a:1]</c>.</summary>
internal static class GoValueText
{
    public static string Format(object? value) => value switch
    {
        null => "<nil>",
        string text => text,
        bool flag => flag ? "true" : "false",
        long number => number.ToString(CultureInfo.InvariantCulture),
        double number => number.ToString("R", CultureInfo.InvariantCulture),
        List<object?> list => $"[{string.Join(' ', list.Select(Format))}]",
        ConfigObject map => $"map[{string.Join(' ', Pairs(map))}]",
        _ => value.ToString() ?? "",
    };

    /// <summary>Returns the error message for a value of the wrong type.</summary>
    /// <param name="shown">The text that replaces a secret value; null to show the value.</param>
    public static string Mismatch(object value, string path, string type, string? shown = null) =>
        $"'{path}' expected type '{type}', got unconvertible type '{GetType(value)}', value: '{shown ?? Format(value)}'";

    /// <summary>Returns the Go kind of a value, such as <c>map</c> for any map.</summary>
    public static string GetKind(object value) => value switch
    {
        List<object?> => "slice",
        ConfigObject => "map",
        _ => GetType(value),
    };

    private static string GetType(object value) => value switch
    {
        string => "string",
        bool => "bool",
        long => "int",
        double => "float64",
        List<object?> => "[]interface {}",
        _ => "map[string]interface {}",
    };

    private static IEnumerable<string> Pairs(ConfigObject map) =>
        map.Pairs.OrderBy(static pair => pair.Key, StringComparer.Ordinal).Select(static pair => $"{pair.Key}:{Format(pair.Value)}");
}
