using System.Globalization;
using System.Text;

namespace Consul.Fast.Daemon.Envoy.Resources;

/// <summary>Spells configured paths as Envoy's <c>normalize_path</c> spells those of requests. Other spellings never match.</summary>
internal static class RequestPaths
{
    public const int EscapeLength = 3;

    /// <summary>Decodes the unreserved characters, and encodes those that a path cannot contain. A query stays as it is.</summary>
    public static string Normalize(string path)
    {
        int end = path.IndexOf('?', StringComparison.Ordinal) is >= 0 and int query ? query : path.Length;
        ReadOnlySpan<byte> bytes = Encoding.UTF8.GetBytes(path, 0, end);
        var normalized = new StringBuilder(path.Length);
        for (int i = 0; i < bytes.Length; i++)
        {
            if (TryReadEscape(bytes[i..], out byte decoded) && IsUnreserved((char)decoded))
            {
                normalized.Append((char)decoded);
                i += EscapeLength - 1;
            }
            else if (NeedsEscape((char)bytes[i]))
            {
                normalized.Append(CultureInfo.InvariantCulture, $"%{bytes[i]:X2}");
            }
            else
            {
                normalized.Append((char)bytes[i]);
            }
        }

        return normalized.Append(path.AsSpan(end)).ToString();
    }

    /// <summary>Decodes the escape, such as <c>%2F</c>, with which the bytes start.</summary>
    public static bool TryReadEscape(ReadOnlySpan<byte> bytes, out byte decoded)
    {
        decoded = 0;
        return bytes is [(byte)'%', _, _, ..]
            && byte.TryParse(bytes[1..EscapeLength], NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out decoded);
    }

    /// <summary>Returns whether Envoy decodes the escape of this byte.</summary>
    public static bool IsUnreserved(char value) => char.IsAsciiLetterOrDigit(value) || value is '-' or '.' or '_' or '~';

    /// <summary>Returns whether Envoy replaces this byte with its escape.</summary>
    public static bool NeedsEscape(char value) => value is <= ' ' or > '~' or '"' or '<' or '>' or '^' or '`' or '{' or '|' or '}';
}
