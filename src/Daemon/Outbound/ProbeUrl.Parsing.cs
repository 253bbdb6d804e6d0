using System.Buffers;
using System.Globalization;
using System.Text;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Outbound;

/// <content>URL parsing, with the same error messages as Consul.</content>
internal sealed partial record ProbeUrl
{
    private const string Unreserved = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-._~";
    private const string InvalidUserInfo = "net/url: invalid userinfo";

    /// <summary>A path that contains only these characters is sent unchanged.</summary>
    private static readonly SearchValues<char> PathCharacters = SearchValues.Create(Unreserved + "$&+,/:;=@!'()*[]%");

    /// <summary>Characters that are left unescaped when a path has to be re-encoded.</summary>
    private static readonly SearchValues<char> PlainCharacters = SearchValues.Create(Unreserved + "$&+,/:;=@");

    private static readonly SearchValues<char> UserCharacters = SearchValues.Create(Unreserved + ":!$&'()*+,;=%@");
    private static readonly SearchValues<char> HostCharacters = SearchValues.Create(Unreserved + "!$&'()*+,;=:[]<>\"%");

    /// <summary>Parses a URL or a relative reference. On failure, returns false and an error message without secrets.</summary>
    public static bool TryParse(string text, out ProbeUrl url, out string error)
    {
        (url, error) = (new ProbeUrl(), "");
        bool hasControls = WithoutFragment(text).Any(static each => each is < ' ' or '\x7f');
        if (!hasControls && Read(WithoutFragment(text), ref url) is null) return true;
        // A problem quotes a part of the URL, so it must come from the redacted text. If that text is valid, the password is not.
        string shown = WithoutFragment(Secrets.RedactUrl(text, isMalformed: true));
        string problem = hasControls ? "net/url: invalid control character in URL" : Read(shown, ref url) ?? InvalidUserInfo;
        error = $"parse {GoText.Quote(shown)}: {problem}";
        return false;
    }

    private static string WithoutFragment(string text) => text.Split('#', 2)[0];

    private static string? Read(string rest, ref ProbeUrl url)
    {
        if (rest.StartsWith(':')) return "missing protocol scheme";
        if (SchemeLength(rest) is > 0 and int length)
        {
            url = url with { Scheme = rest[..length].ToLowerInvariant() };
            rest = rest[(length + 1)..];
        }

        int question = rest.IndexOf('?', StringComparison.Ordinal);
        if (question >= 0)
        {
            url = url with { Query = rest[(question + 1)..] };
            rest = rest[..question];
        }

        bool hasCa = rest.StartsWith("//", StringComparison.Ordinal)
            && (url.Scheme.Length > 0 || !rest.StartsWith("///", StringComparison.Ordinal));
        if (!rest.StartsWith('/'))
        {
            if (url.Scheme.Length > 0)
            {
                url = url with { Opaque = rest };
                return null;
            }

            int colon = rest.IndexOf(':', StringComparison.Ordinal), slash = rest.IndexOf('/', StringComparison.Ordinal);
            if (colon >= 0 && (slash < 0 || colon < slash)) return "first path segment in URL cannot contain colon";
        }
        else if (hasCa)
        {
            int slash = rest.IndexOf('/', 2);
            if (ReadAuthority(slash < 0 ? rest[2..] : rest[2..slash], ref url) is { } error) return error;
            rest = slash < 0 ? "" : rest[slash..];
        }

        if (FindEscapeError(rest) is { } escape) return escape;
        url = url with { Path = Escaped(rest) };
        return null;
    }

    private static int SchemeLength(string text)
    {
        for (int i = 0; i < text.Length; i++)
        {
            char c = text[i];
            if (c == ':') return i;
            if (!char.IsAsciiLetter(c) && (i == 0 || !(char.IsAsciiDigit(c) || c is '+' or '-' or '.'))) return 0;
        }

        return 0;
    }

    private static string? ReadAuthority(string authority, ref ProbeUrl url)
    {
        int at = authority.LastIndexOf('@');
        string? user = at < 0 ? null : authority[..at];
        string host = authority[(at + 1)..];
        if (user is not null && user.AsSpan().ContainsAnyExcept(UserCharacters)) return InvalidUserInfo;
        if (user is not null && FindEscapeError(user) is { } escape) return escape;
        int closing = host.LastIndexOf(']');
        if (host.StartsWith('[') && closing < 0) return "missing ']' in host";
        int colon = host.StartsWith('[') ? closing + 1 : host.LastIndexOf(':');
        string port = colon < 0 ? "" : host[colon..];
        if (port.Length > 0 && (port[0] != ':' || port.AsSpan(1).ContainsAnyExceptInRange('0', '9')))
        {
            return $"invalid port {GoText.Quote(port)} after host";
        }

        if (!Ascii.IsValid(host) && ToAscii(host[..^port.Length]) is { } ascii) host = ascii + port;
        int bad = host.AsSpan().IndexOfAnyExcept(HostCharacters);
        if (bad >= 0) return $"invalid character {GoText.Quote(host[bad..(bad + 1)])} in host name";
        // In a host, only an IPv6 zone may be percent-encoded.
        int percent = host.IndexOf('%', StringComparison.Ordinal);
        if (percent >= 0 && !host.StartsWith('[')) return InvalidEscape(host, percent);
        // Drop a trailing colon that has no port.
        url = url with { UserInfo = user, Host = port == ":" ? host[..^1] : host };
        return null;
    }

    private static string? ToAscii(string host)
    {
        try
        {
            return new IdnMapping().GetAscii(host);
        }
        catch (ArgumentException)
        {
            return null;
        }
    }

    private static string? FindEscapeError(string text)
    {
        for (int i = text.IndexOf('%', StringComparison.Ordinal); i >= 0; i = text.IndexOf('%', i + 1))
        {
            bool isValid = i + 2 < text.Length && char.IsAsciiHexDigit(text[i + 1]) && char.IsAsciiHexDigit(text[i + 2]);
            if (!isValid) return InvalidEscape(text, i);
        }

        return null;
    }

    private static string InvalidEscape(string text, int percent) =>
        $"invalid URL escape {GoText.Quote(text[percent..Math.Min(percent + 3, text.Length)])}";

    /// <summary>Returns a validly encoded path unchanged, and re-encodes any other path.</summary>
    private static string Escaped(string path)
    {
        if (!path.AsSpan().ContainsAnyExcept(PathCharacters)) return path;
        var result = new StringBuilder();
        byte[] bytes = Encoding.UTF8.GetBytes(path);
        for (int i = 0; i < bytes.Length; i++)
        {
            byte value = bytes[i];
            if (value == '%')
            {
                value = byte.Parse(bytes.AsSpan(i + 1, 2), NumberStyles.HexNumber, CultureInfo.InvariantCulture);
                i += 2;
            }

            if (PlainCharacters.Contains((char)value)) result.Append((char)value);
            else result.Append(CultureInfo.InvariantCulture, $"%{value:X2}");
        }

        return result.ToString();
    }
}
