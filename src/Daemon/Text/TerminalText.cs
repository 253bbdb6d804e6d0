using System.Buffers;
using System.Globalization;
using System.Text;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Text;

/// <summary>Escapes the characters that start a new line, control a terminal, or reorder the displayed text.</summary>
internal static class TerminalText
{
    /// <summary>The C0 controls, which JSON text never contains except as whitespace.</summary>
    private static readonly char[] s_c0 = Range('\0', '\x1f');

    /// <summary>C0, DEL, C1, the line and paragraph separators, and the bidirectional embeddings, overrides and isolates.</summary>
    private static readonly char[] s_all = [.. s_c0, .. Range('\x7f', '\x9f'), .. Range('\u2028', '\u202e'), .. Range('\u2066', '\u2069')];

    private static readonly SearchValues<char> s_controls = SearchValues.Create(s_all);
    private static readonly SearchValues<char> s_controlsInLines = SearchValues.Create([.. s_all.Except("\n\t")]);
    private static readonly SearchValues<char> s_c0InLines = SearchValues.Create([.. s_c0.Except("\n\t")]);

    public static bool IsControl(char c) => s_controls.Contains(c);

    /// <summary>Escapes a name, a table cell or a log line. The result is a single line.</summary>
    public static string Escape(string text) => Escape(text, s_controls);

    /// <summary>Quotes a name or value that the cluster stores. <see cref="GoText"/> alone escapes only ASCII controls.</summary>
    public static string Quote(string text) => Escape(GoText.Quote(text));

    /// <summary>Escapes multi-line text. LF, CRLF and tabs are preserved.</summary>
    /// <param name="c0Only">Escapes only C0 controls, which leaves JSON text unchanged.</param>
    public static string EscapeLines(string text, bool c0Only) => Escape(text, c0Only ? s_c0InLines : s_controlsInLines);

    private static string Escape(string text, SearchValues<char> controls)
    {
        if (!text.AsSpan().ContainsAny(controls)) return text;
        bool keepsLines = !controls.Contains('\n');
        var escaped = new StringBuilder(text.Length + 8);
        for (int i = 0; i < text.Length; i++)
        {
            char c = text[i];
            _ = c switch
            {
                _ when !controls.Contains(c) || (keepsLines && text.AsSpan(i).StartsWith("\r\n")) => escaped.Append(c),
                '\n' => escaped.Append("\\n"),
                '\r' => escaped.Append("\\r"),
                '\t' => escaped.Append("\\t"),
                < ' ' => escaped.Append(CultureInfo.InvariantCulture, $"\\x{(int)c:x2}"),
                // This form keeps its meaning inside a JSON string.
                _ => escaped.Append(CultureInfo.InvariantCulture, $"\\u{(int)c:x4}"),
            };
        }

        return escaped.ToString();
    }

    private static char[] Range(char first, char last) => [.. Enumerable.Range(first, last - first + 1).Select(static c => (char)c)];
}
