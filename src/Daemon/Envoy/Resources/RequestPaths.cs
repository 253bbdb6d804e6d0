using System.Globalization;
using System.Text;

namespace Consul.Fast.Daemon.Envoy.Resources;

/// <summary>Spells configured paths as Envoy's <c>normalize_path</c> spells those of requests. Other spellings never match.</summary>
internal static class RequestPaths
{
    /// <summary>Decodes the unreserved characters, and encodes those that a path cannot contain. A query stays as it is.</summary>
    public static string Normalize(string path)
    {
        int end = path.IndexOf('?', StringComparison.Ordinal) is >= 0 and int query ? query : path.Length;
        ReadOnlySpan<byte> bytes = Encoding.UTF8.GetBytes(path, 0, end);
        var normalized = new StringBuilder(path.Length);
        for (int i = 0; i < bytes.Length; i++)
        {
            if (bytes[i..] is [(byte)'%', _, _, ..]
                && byte.TryParse(bytes.Slice(i + 1, 2), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out byte decoded)
                && (char.IsAsciiLetterOrDigit((char)decoded) || "-._~"u8.Contains(decoded)))
            {
                normalized.Append((char)decoded);
                i += 2;
            }
            else if ((char)bytes[i] is <= ' ' or > '~' || "\"<>^`{|}"u8.Contains(bytes[i]))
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
}
