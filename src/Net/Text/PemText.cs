using System.Security.Cryptography;
using System.Text;

namespace Consul.Fast.Net.Text;

/// <summary>Repairs PEM that .NET reads, but OpenSSL, BoringSSL and Go do not, such as an indented block from a template.</summary>
public static class PemText
{
    /// <summary>Returns the text itself if every parser reads its blocks, and otherwise only the blocks, encoded again.</summary>
    public static string Normalize(string text)
    {
        ArgumentNullException.ThrowIfNull(text);
        var blocks = new StringBuilder();
        bool isPortable = true;
        for (ReadOnlySpan<char> rest = text; PemEncoding.TryFind(rest, out PemFields block); rest = rest[block.Location.End..])
        {
            isPortable &= IsPortable(rest, block);
            blocks.Append(PemEncoding.Write(rest[block.Label], Convert.FromBase64String(rest[block.Base64Data].ToString()))).Append('\n');
        }

        return isPortable ? text : blocks.ToString();
    }

    /// <summary>Returns whether loading a key has failed because it is invalid. An unknown curve counts as unsupported.</summary>
    public static bool IsKeyError(Exception exception) =>
        exception is CryptographicException or ArgumentException or PlatformNotSupportedException;

    /// <summary>Each boundary must have its own line, and no line of the content may be empty or have blanks.</summary>
    private static bool IsPortable(ReadOnlySpan<char> text, PemFields block)
    {
        string[] lines = text[block.Location].ToString().ReplaceLineEndings("\n").Split('\n');
        return text[..block.Location.Start] is [] or [.., '\n'] && text[block.Location.End..] is [] or ['\n', ..] or ['\r', '\n', ..]
            && lines.Length > 2 && lines[0].EndsWith('-') && lines[^1].StartsWith('-')
            && lines[1..^1].All(static line => line.Length > 0 && !line.AsSpan().ContainsAny(' ', '\t'));
    }
}
