using System.Globalization;

namespace Consul.Fast.Net.GoCompat;

/// <summary>Recognizes typographic quotes and spaces that word processors and web pages substitute for ASCII characters.</summary>
public static class TypedMarks
{
    private const string Quotes = "\u201c\u201d\u201e\u2018\u2019\u201a\u00ab\u00bb";

    /// <summary>Returns a hint on what to type instead, or null for any other character.</summary>
    public static string? Explain(char found)
    {
        if (Quotes.Contains(found, StringComparison.Ordinal)) return $"strings must use straight double quotes (\"), not {found}";
        if (!char.IsWhiteSpace(found) || found <= ' ') return null;
        return string.Create(CultureInfo.InvariantCulture, $"special whitespace (U+{(int)found:X4}); use a regular space");
    }
}
