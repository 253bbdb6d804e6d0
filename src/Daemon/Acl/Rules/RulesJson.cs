using System.Text;
using System.Text.Json;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Acl.Rules;

/// <summary>
/// Parses ACL rules in JSON. All duplicate keys are preserved, so that a duplicate cannot hide a deny rule. Text after the object is
/// ignored.
/// </summary>
internal static class RulesJson
{
    /// <exception cref="RulesException">The text does not start with a complete JSON object.</exception>
    public static IReadOnlyList<RuleItem> Read(string text, out bool hasTrailingText)
    {
        byte[] utf8 = Encoding.UTF8.GetBytes(text);
        var scanner = new JsonScanner(utf8, finalCommas: true, RulesText.MaxDepth);
        if (scanner.Scan() is { } error) throw RulesException.Create(JsonSyntaxError.Describe(utf8, scanner, error));
        if (scanner.NeedsRepair) throw RulesException.Create("a string has an unpaired surrogate: \\ud800 to \\udfff must come in pairs");
        hasTrailingText = utf8.AsSpan(scanner.Position).ContainsAnyExcept(" \t\r\n"u8);
        var options = new JsonReaderOptions { MaxDepth = RulesText.MaxDepth + 2, AllowTrailingCommas = true };
        var reader = new Utf8JsonReader(utf8.AsSpan(0, scanner.Position), options);
        reader.Read();
        return ReadItems(ref reader);
    }

    private static List<RuleItem> ReadItems(ref Utf8JsonReader reader)
    {
        var items = new List<RuleItem>();
        while (reader.Read() && reader.TokenType != JsonTokenType.EndObject)
        {
            string key = reader.GetString()!;
            reader.Read();
            items.Add(new RuleItem([key], ReadValue(ref reader), RuleValue.NoPosition));
        }

        return items;
    }

    private static RuleValue ReadValue(ref Utf8JsonReader reader)
    {
        switch (reader.TokenType)
        {
            case JsonTokenType.StartObject: return new RuleBlock(RuleValue.NoPosition, ReadItems(ref reader));
            case JsonTokenType.StartArray:
                var values = new List<RuleValue>();
                while (reader.Read() && reader.TokenType != JsonTokenType.EndArray) values.Add(ReadValue(ref reader));
                return new RuleList(RuleValue.NoPosition, values);
            case JsonTokenType.String: return new RuleText(RuleValue.NoPosition, reader.GetString()!);
            case JsonTokenType.Number: return new RuleText(RuleValue.NoPosition, Encoding.UTF8.GetString(reader.ValueSpan));
            case JsonTokenType.Null: return new RuleText(RuleValue.NoPosition, "");
            default: return new RuleFlag(RuleValue.NoPosition);
        }
    }
}
