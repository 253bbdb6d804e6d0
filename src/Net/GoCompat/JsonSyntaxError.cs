using System.Buffers;
using System.Text;

namespace Consul.Fast.Net.GoCompat;

/// <summary>Describes a syntax error in hand-written JSON: gives its position and explains common mistakes.</summary>
public static class JsonSyntaxError
{
    /// <param name="scanner">The scanner, positioned at the error.</param>
    /// <param name="error">The scanner's error. It is returned without a position if the input is just truncated.</param>
    public static string Describe(ReadOnlySpan<byte> text, JsonScanner scanner, string error)
    {
        int position = scanner.Position;
        return position >= text.Length ? error : $"{TextPosition.Format(text, position)}: {Mistake(text, position, error) ?? error}";
    }

    private static string? Mistake(ReadOnlySpan<byte> text, int position, string error)
    {
        char found = Rune.DecodeFromUtf8(text[position..], out Rune rune, out _) == OperationStatus.Done && rune.IsBmp
            ? (char)rune.Value : '\ufffd';
        ReadOnlySpan<byte> before = text[..position].TrimEnd(" \t\r\n"u8);
        if (found is '}' or ']' && before.EndsWith(","u8)) return $"trailing comma before \"{found}\"";
        bool behindItem = error.EndsWith("after object key:value pair", StringComparison.Ordinal)
            || error.EndsWith("after array element", StringComparison.Ordinal);
        if (behindItem && found is '"' or '{' or '[') return $"a comma is missing before {found}";
        if (found is '/' or '#') return "JSON does not allow comments; use HCL";
        bool behindKey = error.EndsWith("after object key", StringComparison.Ordinal);
        if (behindKey && found == '=') return "expected a colon between key and value, not =";
        return found == '\'' ? "strings must use double quotes (\"), not '" : TypedMarks.Explain(found);
    }
}
