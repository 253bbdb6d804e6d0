using System.Globalization;
using System.Text;
using System.Text.Json;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Acl.Rules;

/// <summary>
/// Translates legacy rules, whose names are prefixes, to the current syntax: <c>key</c> becomes <c>key_prefix</c>. Everything else is
/// preserved, including comments, and the output is reformatted.
/// </summary>
internal static class RuleTranslator
{
    private static readonly HashSet<string> s_renamed = ["agent", "key", "node", "query", "service", "session", "event"];

    /// <param name="error">The error message; empty on success.</param>
    public static bool TryTranslate(string text, out string translated, out string error)
    {
        translated = error = "";
        try
        {
            // Parse as rules first, so that both syntaxes are rejected for the same errors with the same messages.
            IReadOnlyList<RuleItem> items = RulesText.Read(text);
            bool isJson = text.AsSpan().TrimStart().StartsWith('{');
            translated = isJson
                ? new RulePrinter([]).Print(FromJson(text))
                : new RulePrinter(RuleComments.Extract(text, out Dictionary<string, int> ends)).Print(
                    FromHcl(items, text.Split('\n'), ends));
            return true;
        }
        catch (RulesException ex)
        {
            error = ex.Message.Replace("Failed to parse ACL rules: ", "Failed to parse rules: ", StringComparison.Ordinal);
            return false;
        }
    }

    /// <param name="ends">The line on which each block ends, keyed by the block's start position.</param>
    private static PrintedItem[] FromHcl(IReadOnlyList<RuleItem> items, string[] lines, Dictionary<string, int> ends) =>
        [.. items.Select(item => FromHcl(item, lines, ends))];

    private static PrintedItem FromHcl(RuleItem item, string[] lines, Dictionary<string, int> ends)
    {
        (int line, int column) = ParsePosition(item.Position);
        bool isQuoted = lines[line - 1][column - 1] == '"';
        string[] keys = [GetKey(item.Keys[0], isQuoted), .. item.Keys.Skip(1).Select(GoText.Quote)];
        return item.Value is RuleBlock block
            ? new PrintedItem(line, keys, "", FromHcl(block.Items, lines, ends)) { End = ends.GetValueOrDefault(block.Position, line) }
            : new PrintedItem(line, keys, Literal(item.Value, lines), null);
    }

    /// <summary>Formats a value as it appears in the source.</summary>
    private static string Literal(RuleValue value, string[] lines)
    {
        switch (value)
        {
            case RuleText text:
                (int line, int column) = ParsePosition(text.Position);
                return lines[line - 1][column - 1] is '"' or '<' ? GoText.Quote(text.Text) : text.Text;
            case RuleFlag flag:
                (line, column) = ParsePosition(flag.Position);
                return lines[line - 1].AsSpan(column - 1).StartsWith("true") ? "true" : "false";
            case RuleList list: return $"[{string.Join(", ", list.Values.Select(item => Literal(item, lines)))}]";
            default: return "{}";
        }
    }

    private static (int Line, int Column) ParsePosition(string position)
    {
        int colon = position.IndexOf(':');
        return (Number(position.AsSpan(0, colon)), Number(position.AsSpan(colon + 1)));

        static int Number(ReadOnlySpan<char> digits) => int.Parse(digits, CultureInfo.InvariantCulture);
    }

    private static PrintedItem[] FromJson(string text)
    {
        var options = new JsonReaderOptions { AllowTrailingCommas = true, MaxDepth = RulesText.MaxDepth + 2 };
        var reader = new Utf8JsonReader(Encoding.UTF8.GetBytes(text), options);
        using JsonDocument document = JsonDocument.ParseValue(ref reader);
        return [.. document.RootElement.EnumerateObject().SelectMany(FromMember)];
    }

    private static IEnumerable<PrintedItem> FromMember(JsonProperty member) =>
        FromJson([GetKey(member.Name, isQuoted: true)], member.Value);

    /// <summary>
    /// Converts a JSON value to items. An object whose members are all objects becomes one block per member, with the member's name
    /// appended to the keys.
    /// </summary>
    private static IEnumerable<PrintedItem> FromJson(string[] keys, JsonElement value)
    {
        if (value.ValueKind == JsonValueKind.Array && value.EnumerateArray().All(static item => item.ValueKind == JsonValueKind.Object))
            return value.EnumerateArray().SelectMany(item => FromJson(keys, item));
        if (value.ValueKind != JsonValueKind.Object) return [new PrintedItem(0, keys, JsonLiteral(value), null)];
        JsonProperty[] members = [.. value.EnumerateObject()];
        return members.Length > 0 && Array.TrueForAll(members, static member => member.Value.ValueKind == JsonValueKind.Object)
            ? members.SelectMany(member => FromJson([.. keys, GoText.Quote(member.Name)], member.Value))
            : [new PrintedItem(0, keys, "", [.. members.SelectMany(FromMember)])];
    }

    private static string JsonLiteral(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.String => GoText.Quote(value.GetString()!),
        JsonValueKind.Null => "\"\"",
        JsonValueKind.Array => $"[{string.Join(", ", value.EnumerateArray().Select(JsonLiteral))}]",
        _ => value.GetRawText(),
    };

    private static string GetKey(string word, bool isQuoted) =>
        s_renamed.Contains(word) ? word + "_prefix" : isQuoted && word != "policy" ? GoText.Quote(word) : word;
}

/// <summary>An item to print: a block when it has items, otherwise a value.</summary>
/// <param name="Line">The item's starting line in the source; 0 for input that has no comments.</param>
internal sealed record PrintedItem(int Line, IReadOnlyList<string> Keys, string Value, IReadOnlyList<PrintedItem>? Items)
{
    /// <summary>The line on which the item ends.</summary>
    public int End { get; init; } = Line;

    public string Name => string.Join(' ', Keys);
}
