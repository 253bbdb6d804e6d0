using System.Collections;
using System.Globalization;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Telemetry.Logging;

/// <summary>Formats the values in log lines, and removes credentials from them.</summary>
internal static class LogValue
{
    public static string Format(object? value) => value switch
    {
        null => "<nil>",
        string text => Secrets.Redact(text),
        bool flag => flag ? "true" : "false",
        TimeSpan duration => GoDuration.Format(duration),
        DateTime time => Format(new DateTimeOffset(time.ToUniversalTime())),
        DateTimeOffset time => time.UtcDateTime.ToString("yyyy-MM-ddTHH:mm:ssZ", CultureInfo.InvariantCulture),
        Exception exception => Secrets.Redact(exception.Message),
        Uri url => Secrets.Redact(url.ToString()),
        IFormattable number => number.ToString(null, CultureInfo.InvariantCulture),
        IEnumerable list => $"[{string.Join(", ", list.Cast<object?>().Select(Format))}]",
        _ => Secrets.Redact(value.ToString() ?? ""),
    };

    /// <summary>
    /// Formats the value of a <c>key=value</c> pair. A value or list item that contains whitespace is quoted but not escaped.
    /// </summary>
    public static string FormatForText(object? value)
    {
        if (value is IEnumerable list and not string) return $"[{string.Join(", ", list.Cast<object?>().Select(FormatForText))}]";
        string text = Format(value);
        return text.AsSpan().ContainsAny(" \t\r\n") ? $"\"{text}\"" : text;
    }
}
