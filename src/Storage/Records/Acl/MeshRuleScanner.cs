using System.Text;

namespace Consul.Fast.Storage.Records;

/// <summary>
/// Detects <c>mesh</c> and <c>peering</c> rules that grant less than write, in HCL or JSON. Older servers ignore such rules, and would
/// allow more. The rule parser belongs to the daemon, so this scan only splits the text into tokens. It never misses a rule, and reports
/// one when in doubt.
/// </summary>
internal static class MeshRuleScanner
{
    public static bool Restricts(string rules)
    {
        if (!Mentions(rules, "mesh") && !Mentions(rules, "peering") && !rules.Contains('\\')) return false;
        ReadOnlySpan<char> rest = rules;
        // The number of consecutive tokens that match the start of a rule: its key, and then the assignment.
        int matched = 0;
        while (!(rest = SkipBlanksAndComments(rest)).IsEmpty)
        {
            ReadOnlySpan<char> token = rest[..MeasureToken(rest)];
            rest = rest[token.Length..];
            // Heredocs and interpolations have their own quoting rules, which this scan does not follow.
            if (token is "<" || token.Contains("${", StringComparison.Ordinal)) return true;
            if (matched == 2 && token[0] == '"' && MayEqual(token, "read", "deny")) return true;
            matched = MayEqual(token, "mesh", "peering") ? 1 : matched == 1 && token is "=" or ":" ? 2 : 0;
        }

        return false;
    }

    /// <summary>Replaces the plainly written rules that <see cref="Restricts"/> detects with an operator rule that denies.</summary>
    public static string ReplaceWithOperatorDeny(string rules)
    {
        var result = new StringBuilder();
        ReadOnlySpan<char> rest = rules;
        int copied = 0;
        while (!(rest = SkipBlanksAndComments(rest)).IsEmpty)
        {
            int start = rules.Length - rest.Length;
            ReadOnlySpan<char> key = TakeToken(ref rest), after = rest;
            if (key.Contains('\\') || !MayEqual(key, "mesh", "peering")) continue;
            ReadOnlySpan<char> assignment = TakeToken(ref after);
            if (assignment is not ("=" or ":") || !MayEqual(TakeToken(ref after), "read", "deny")) continue;
            result.Append(rules.AsSpan(copied..start)).Append(assignment is "=" ? "operator = \"deny\"" : "\"operator\":\"deny\"");
            rest = after;
            copied = rules.Length - rest.Length;
        }

        return result.Append(rules.AsSpan(copied)).ToString();
    }

    /// <summary>Removes the next token from the text. The token is empty at the end of the text.</summary>
    private static ReadOnlySpan<char> TakeToken(scoped ref ReadOnlySpan<char> text)
    {
        text = SkipBlanksAndComments(text);
        ReadOnlySpan<char> token = text.IsEmpty ? text : text[..MeasureToken(text)];
        text = text[token.Length..];
        return token;
    }

    private static bool Mentions(string rules, string word) => rules.Contains(word, StringComparison.OrdinalIgnoreCase);

    /// <summary>A string with an escape sequence may spell any word.</summary>
    private static bool MayEqual(ReadOnlySpan<char> token, string first, string second) => token.Contains('\\')
        || token.Trim('"').Equals(first, StringComparison.OrdinalIgnoreCase)
        || token.Trim('"').Equals(second, StringComparison.OrdinalIgnoreCase);

    /// <summary>Returns the length of the string, word or single character at the start of the text.</summary>
    private static int MeasureToken(ReadOnlySpan<char> text)
    {
        int length = 1;
        if (text[0] == '"')
        {
            while (length < text.Length && text[length] != '"') length += text[length] == '\\' ? 2 : 1;
            return Math.Min(length + 1, text.Length);
        }

        while (char.IsAsciiLetter(text[0]) && length < text.Length && char.IsAsciiLetter(text[length])) length++;
        return length;
    }

    private static ReadOnlySpan<char> SkipBlanksAndComments(ReadOnlySpan<char> text)
    {
        while (true)
        {
            text = text.TrimStart();
            if (text is ['#', ..] or ['/', '/', ..]) text = SkipPast(text, "\n");
            else if (text is ['/', '*', ..]) text = SkipPast(text[2..], "*/");
            else return text;
        }
    }

    private static ReadOnlySpan<char> SkipPast(ReadOnlySpan<char> text, string end)
    {
        int at = text.IndexOf(end, StringComparison.Ordinal);
        return at < 0 ? default : text[(at + end.Length)..];
    }
}
