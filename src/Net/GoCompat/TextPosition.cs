using System.Globalization;
using System.Text;

namespace Consul.Fast.Net.GoCompat;

/// <summary>Converts a text offset to a line and column.</summary>
public static class TextPosition
{
    /// <summary>Formats a position as <c>line 2, column 5</c>. Both are 1-based, and the column counts characters.</summary>
    public static string Format(ReadOnlySpan<byte> text, int position)
    {
        ReadOnlySpan<byte> before = text[..position];
        int line = before.Count((byte)'\n') + 1;
        int column = Encoding.UTF8.GetCharCount(before[(before.LastIndexOf((byte)'\n') + 1)..]) + 1;
        return string.Create(CultureInfo.InvariantCulture, $"line {line}, column {column}");
    }
}
