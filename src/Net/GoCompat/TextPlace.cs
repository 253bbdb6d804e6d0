using System.Globalization;
using System.Text;

namespace Consul.Fast.Net.GoCompat;

/// <summary>Line and column of a place in a text.</summary>
public static class TextPlace
{
    /// <summary><c>line 2, column 5</c>, both counted from 1 and the column in characters.</summary>
    public static string Of(ReadOnlySpan<byte> text, int position)
    {
        ReadOnlySpan<byte> before = text[..position];
        int line = before.Count((byte)'\n') + 1;
        int column = Encoding.UTF8.GetCharCount(before[(before.LastIndexOf((byte)'\n') + 1)..]) + 1;
        return string.Create(CultureInfo.InvariantCulture, $"line {line}, column {column}");
    }
}
