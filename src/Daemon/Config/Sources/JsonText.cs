using System.Text.Json;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Config.Sources;

/// <summary>
/// Parses a JSON configuration: a single object, without comments. For duplicate keys, the last value wins. All numbers are parsed as
/// doubles.
/// </summary>
internal static class JsonText
{
    /// <summary>Far deeper than any real configuration, but shallow enough not to overflow the stack.</summary>
    private const int MaxDepth = 256;

    /// <param name="text">Valid UTF-8.</param>
    /// <param name="finalCommas">Whether objects and lists may have a trailing comma, as in HCL.</param>
    /// <param name="error">The error message, with a 1-based position.</param>
    public static bool TryParse(ReadOnlySpan<byte> text, bool finalCommas, out ConfigObject root, out string error)
    {
        root = new ConfigObject();
        var scanner = new JsonScanner(text, finalCommas, MaxDepth);
        error = scanner.ScanWhole() is { } problem ? JsonSyntaxError.Describe(text, scanner, problem) : "";
        if (error.Length > 0) return false;
        var options = new JsonReaderOptions { MaxDepth = MaxDepth + 2, AllowTrailingCommas = finalCommas };
        var reader = new Utf8JsonReader(text, options);
        reader.Read();
        if (reader.TokenType != JsonTokenType.StartObject) error = "the configuration must be one JSON object";
        else if (scanner.NeedsRepair) error = "a string has an unpaired surrogate: \\ud800 to \\udfff must come in pairs";
        else root = ReadObject(ref reader);
        return error.Length == 0;
    }

    private static ConfigObject ReadObject(ref Utf8JsonReader reader)
    {
        var result = new ConfigObject();
        while (reader.Read() && reader.TokenType != JsonTokenType.EndObject)
        {
            string key = reader.GetString()!;
            reader.Read();
            result[key] = ReadValue(ref reader);
        }

        return result;
    }

    private static object? ReadValue(ref Utf8JsonReader reader)
    {
        switch (reader.TokenType)
        {
            case JsonTokenType.StartObject: return ReadObject(ref reader);
            case JsonTokenType.StartArray:
                var list = new List<object?>();
                while (reader.Read() && reader.TokenType != JsonTokenType.EndArray) list.Add(ReadValue(ref reader));
                return list;
            case JsonTokenType.String: return reader.GetString();
            case JsonTokenType.Number: return reader.GetDouble();
            case JsonTokenType.True: return true;
            case JsonTokenType.False: return false;
            default: return null;
        }
    }
}
