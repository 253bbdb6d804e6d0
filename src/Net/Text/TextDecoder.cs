using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.Unicode;

namespace Consul.Fast.Net.Text;

/// <summary>
/// Decodes user-supplied text: UTF-8, UTF-16 or UTF-32, with or without a byte-order mark, and with LF, CRLF or CR line endings.
/// </summary>
public static class TextDecoder
{
    /// <summary>Converts the text to UTF-8 without a byte-order mark, and CR-only line endings to LF.</summary>
    /// <param name="text">On failure, the text with U+FFFD in place of the invalid bytes.</param>
    /// <param name="error">The line and column of the first invalid byte, and the fix; empty on success.</param>
    public static bool TryDecode(ReadOnlyMemory<byte> saved, out ReadOnlyMemory<byte> text, out string error)
    {
        Encoding? wide = DetectWideEncoding(saved.Span);
        int invalid = wide is null ? ReadUtf8(saved, out text, out error) : ReadWide(saved.Span, wide, out text, out error);
        text = NormalizeLineEndings(text);
        if (invalid < 0) return true;
        error = $"{DescribePosition(text.Span[..invalid])}: {error}; save the file as UTF-8";
        return false;
    }

    /// <summary>Detects UTF-32 by its byte-order mark, and UTF-16 by its mark or by the zero byte of an initial ASCII character.</summary>
    private static Encoding? DetectWideEncoding(ReadOnlySpan<byte> saved) => saved switch
    {
        [0xff, 0xfe, 0, 0, ..] => Encoding.UTF32,
        [0, 0, 0xfe, 0xff, ..] => new UTF32Encoding(bigEndian: true, byteOrderMark: true),
        [0xff, 0xfe, ..] or [not 0, 0, ..] => Encoding.Unicode,
        [0xfe, 0xff, ..] or [0, not 0, ..] => Encoding.BigEndianUnicode,
        _ => null,
    };

    /// <returns>The offset in <paramref name="text"/> of the first invalid byte, or -1.</returns>
    private static int ReadUtf8(ReadOnlyMemory<byte> saved, out ReadOnlyMemory<byte> text, out string problem)
    {
        text = saved.Span.StartsWith("\ufeff"u8) ? saved[3..] : saved;
        problem = "";
        if (Utf8.IsValid(text.Span)) return -1;
        int position = 0;
        while (Rune.DecodeFromUtf8(text.Span[position..], out _, out int length) == OperationStatus.Done) position += length;
        problem = string.Create(CultureInfo.InvariantCulture, $"not UTF-8 (byte 0x{text.Span[position]:X2})");
        text = Encoding.UTF8.GetBytes(Encoding.UTF8.GetString(text.Span));
        return position;
    }

    /// <inheritdoc cref="ReadUtf8"/>
    private static int ReadWide(ReadOnlySpan<byte> saved, Encoding encoding, out ReadOnlyMemory<byte> text, out string problem)
    {
        if (saved.StartsWith(encoding.Preamble)) saved = saved[encoding.Preamble.Length..];
        string decoded = encoding.GetString(saved);
        text = Encoding.UTF8.GetBytes(decoded);
        problem = "";
        // Only valid input survives the round trip, because decoding replaces invalid bytes.
        byte[] encoded = encoding.GetBytes(decoded);
        if (saved.SequenceEqual(encoded)) return -1;
        int unit = encoding.GetByteCount(" ");
        problem = $"the text begins as UTF-{(unit == 2 ? "16" : "32")} and continues in another encoding";
        return Encoding.UTF8.GetByteCount(encoding.GetString(saved[..(saved.CommonPrefixLength(encoded) / unit * unit)]));
    }

    /// <summary>
    /// Replaces CR with LF if the text has no LF between its lines. Other texts are unchanged, so CRLF is preserved, and so is a CR
    /// inside a value.
    /// </summary>
    private static ReadOnlyMemory<byte> NormalizeLineEndings(ReadOnlyMemory<byte> text)
    {
        ReadOnlySpan<byte> lines = text.Span.TrimEnd("\r\n"u8);
        if (lines.Contains((byte)'\n') || !lines.Contains((byte)'\r')) return text;
        byte[] copy = text.ToArray();
        copy.AsSpan().Replace((byte)'\r', (byte)'\n');
        return copy;
    }

    private static string DescribePosition(ReadOnlySpan<byte> before)
    {
        int column = Encoding.UTF8.GetCharCount(before[(before.LastIndexOf((byte)'\n') + 1)..]) + 1;
        return string.Create(CultureInfo.InvariantCulture, $"line {before.Count((byte)'\n') + 1}, column {column}");
    }
}
