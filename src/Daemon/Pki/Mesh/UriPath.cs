using System.Buffers;
using System.Text;

namespace Consul.Fast.Daemon.Pki.Mesh;

/// <summary>Escapes URI paths exactly as Go does, because the URIs in certificates are compared as strings.</summary>
internal static class UriPath
{
    private const string HexDigits = "0123456789ABCDEF";

    private static readonly SearchValues<char> s_plain =
        SearchValues.Create("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.~$&+,/:;=@");

    public static string Escape(string path)
    {
        if (!path.AsSpan().ContainsAnyExcept(s_plain)) return path;
        var text = new StringBuilder(path.Length + 16);
        foreach (byte unit in Encoding.UTF8.GetBytes(path))
        {
            if (s_plain.Contains((char)unit)) text.Append((char)unit);
            else text.Append('%').Append(HexDigits[unit >> 4]).Append(HexDigits[unit & 15]);
        }

        return text.ToString();
    }

    /// <summary>Unescapes a path. On failure, returns false and up to three characters of the invalid escape.</summary>
    public static bool TryUnescape(string text, out string plain, out string? error)
    {
        plain = text;
        error = null;
        if (!text.Contains('%', StringComparison.Ordinal)) return true;
        var bytes = new ArrayBufferWriter<byte>(text.Length);
        for (int at = 0; at < text.Length;)
        {
            int percent = text.IndexOf('%', at);
            int end = percent < 0 ? text.Length : percent;
            Encoding.UTF8.GetBytes(text.AsSpan(at, end - at), bytes);
            at = end;
            if (percent < 0) break;
            if (percent + 2 >= text.Length || !char.IsAsciiHexDigit(text[percent + 1]) || !char.IsAsciiHexDigit(text[percent + 2]))
            {
                error = text.Substring(percent, Math.Min(3, text.Length - percent));
                return false;
            }

            bytes.GetSpan(1)[0] = (byte)(Convert.ToByte(text.Substring(percent + 1, 2), 16));
            bytes.Advance(1);
            at = percent + 3;
        }

        plain = Encoding.UTF8.GetString(bytes.WrittenSpan);
        return true;
    }
}
