using System.Buffers;
using System.Globalization;
using System.Text;

namespace Consul.Fast.Daemon.Text;

/// <summary>Builds commands that users paste into a POSIX shell. <c>Ui/core/shell.js</c> does the same for the web UI.</summary>
internal static class ShellText
{
    private static readonly SearchValues<char> s_plain =
        SearchValues.Create("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-.,:/@+");

    /// <summary>Formats a command and quotes every interpolated value.</summary>
    public static string Command(FormattableString command) => string.Format(
        CultureInfo.InvariantCulture, command.Format,
        [.. command.GetArguments().Select(static value => Quote(Convert.ToString(value, CultureInfo.InvariantCulture) ?? ""))]);

    /// <summary>Quotes a value as one shell word. The result has no control characters.</summary>
    public static string Quote(string value)
    {
        if (value.Length > 0 && !value.AsSpan().ContainsAnyExcept(s_plain)) return value;
        if (value.Any(TerminalText.IsControl)) return QuoteWithEscapes(value);
        // Backslashes go outside the quotes too, because fish treats them as escapes inside.
        return $"'{string.Concat(value.Select(static c => c is '\'' or '\\' ? $"'\\{c}'" : c.ToString()))}'";
    }

    /// <summary>
    /// Uses <c>$'…'</c> with only octal escapes, so a shell without that syntax still reads one harmless word. NUL becomes U+FFFD:
    /// a shell would end the word there, and the shortened word could name another object.
    /// </summary>
    private static string QuoteWithEscapes(string value)
    {
        var quoted = new StringBuilder("$'");
        foreach (byte unit in Encoding.UTF8.GetBytes(value.Replace('\0', '\ufffd')))
        {
            if (s_plain.Contains((char)unit)) quoted.Append((char)unit);
            else quoted.Append('\\').Append(Convert.ToString(unit, 8).PadLeft(3, '0'));
        }

        return quoted.Append('\'').ToString();
    }
}
