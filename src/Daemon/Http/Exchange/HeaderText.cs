using System.Buffers;

namespace Consul.Fast.Daemon.Http;

/// <summary>
/// Validates and sanitizes header text. User-supplied strings go into headers as UTF-8, and Kestrel rejects values with control characters,
/// which would fail the whole response.
/// </summary>
internal static class HeaderText
{
    private static readonly SearchValues<char> NameCharacters =
        SearchValues.Create("!#$%&'*+-.^_`|~0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz");

    /// <summary>Returns whether a string is a valid header name.</summary>
    public static bool IsName(string text) => text.Length > 0 && !text.AsSpan().ContainsAnyExcept(NameCharacters);

    /// <summary>Replaces control characters with spaces and trims the result.</summary>
    public static string Clean(string text)
    {
        if (text.AsSpan().ContainsAnyInRange('\0', '\x1f') || text.Contains('\x7f', StringComparison.Ordinal))
        {
            text = string.Create(text.Length, text, static (cleaned, source) =>
            {
                for (int i = 0; i < cleaned.Length; i++) cleaned[i] = source[i] is < ' ' or '\x7f' ? ' ' : source[i];
            });
        }

        return text.Trim();
    }
}
