using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Json;

/// <summary>Reproduces Go's error message for a JSON value that is not a valid time.</summary>
internal static class GoTimeError
{
    /// <summary>The elements of the RFC 3339 layout, written with Go's reference time.</summary>
    private static readonly string[] s_layout = ["\"", "2006", "-", "01", "-", "02", "T", "15", ":", "04", ":", "05", "Z07:00", "\""];

    /// <param name="raw">The raw JSON value, including the quotes.</param>
    public static string Describe(string raw)
    {
        int at = 0;
        string expected = "Z07:00";
        foreach (string part in s_layout)
        {
            expected = part;
            ReadOnlySpan<char> rest = raw.AsSpan(at);
            bool isNumber = char.IsAsciiDigit(part[0]);
            bool fits = isNumber
                ? rest.Length >= part.Length && !rest[..part.Length].ContainsAnyExceptInRange('0', '9')
                : rest.StartsWith(part, StringComparison.Ordinal);
            if (!fits) break;
            at += part.Length;
        }

        return $"parsing time {GoText.Quote(raw)} as {GoText.Quote(string.Concat(s_layout))}: "
            + $"cannot parse {GoText.Quote(raw[at..])} as {GoText.Quote(expected)}";
    }
}
