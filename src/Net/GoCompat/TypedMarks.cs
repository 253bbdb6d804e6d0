using System.Globalization;

namespace Consul.Fast.Net.GoCompat;

/// <summary>Characters that word processors and web pages put in the place of plain ones.</summary>
public static class TypedMarks
{
    private const string Quotes = "\u201c\u201d\u201e\u2018\u2019\u201a\u00ab\u00bb";

    /// <summary>What to type instead; null for other characters.</summary>
    public static string? Explain(char found)
    {
        if (Quotes.Contains(found, StringComparison.Ordinal)) return $"texts stand in straight double quotes (\"), not in {found}";
        if (!char.IsWhiteSpace(found) || found <= ' ') return null;
        return string.Create(CultureInfo.InvariantCulture, $"a special blank (U+{(int)found:X4}) where an ordinary one belongs");
    }
}
