using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Net.Names;

/// <summary>Splits <c>host:port</c> as strictly as memberlist does, with the same errors.</summary>
public static class HostPort
{
    private const int Octets = 4;

    /// <summary>Parses a host and an optional port. Returns the error, or null on success.</summary>
    /// <param name="defaultPort">Used if the text has no port.</param>
    public static string? Split(string text, int defaultPort, out string host, out ushort port)
    {
        port = 0;
        string whole = HasPort(text) ? text : WithPort(text.Trim('[', ']'), defaultPort);
        if (Divide(whole, out host, out string number) is { } error) return $"address {whole}: {error}";
        if (ushort.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out port)) return null;
        bool isNumber = number.Length > 0 && number.All(char.IsAsciiDigit);
        return $"strconv.ParseUint: parsing {GoText.Quote(number)}: {(isNumber ? "value out of range" : "invalid syntax")}";
    }

    /// <summary>
    /// Parses an IP address strictly, rejecting the short and octal forms that .NET accepts. The zone of a link-local address is dropped,
    /// because the gossip protocol cannot carry it.
    /// </summary>
    public static bool TryParseIp(string text, out IPAddress address)
    {
        address = IPAddress.None;
        int scope = text.IndexOf('%', StringComparison.Ordinal);
        ReadOnlySpan<char> plain = scope < 0 ? text : text.AsSpan(0, scope);
        bool isLong = plain.Contains(':');
        if (scope >= 0 && !isLong) return false;
        foreach (char c in plain)
        {
            bool allowed = isLong ? char.IsAsciiHexDigit(c) || c is ':' or '.' : char.IsAsciiDigit(c) || c == '.';
            if (!allowed) return false;
        }

        if (!isLong && !IsDotted(plain)) return false;
        if (!IPAddress.TryParse(plain, out IPAddress? parsed)) return false;
        address = parsed.IsIPv4MappedToIPv6 ? parsed.MapToIPv4() : parsed;
        return true;
    }

    /// <summary>
    /// Returns whether the text is a short or octal form of an IPv4 address, which system resolvers accept as an address.
    /// </summary>
    public static bool IsLooseIp(string text) =>
        IPAddress.TryParse(text, out IPAddress? loose) && loose.AddressFamily == AddressFamily.InterNetwork && !TryParseIp(text, out _);

    /// <summary>Returns whether the text is four dot-separated decimal numbers without leading zeros.</summary>
    private static bool IsDotted(ReadOnlySpan<char> text)
    {
        int count = 0;
        foreach (Range range in text.Split('.'))
        {
            ReadOnlySpan<char> part = text[range];
            if (part.Length is 0 or > 3 || (part.Length > 1 && part[0] == '0')) return false;
            count++;
        }

        return count == Octets;
    }

    private static bool HasPort(string text) => text.LastIndexOf('[') == 0
        ? text.LastIndexOf(':') > text.LastIndexOf(']')
        : text.AsSpan().Count(':') == 1;

    public static string WithPort(string host, int port) =>
        host.AsSpan().ContainsAny(':', '%') ? $"[{host}]:{port}" : $"{host}:{port}";

    /// <summary>Splits a string into host and port. Returns the error, or null on success.</summary>
    public static string? Divide(string text, out string host, out string port)
    {
        const string Missing = "missing port in address";
        host = port = "";
        int colon = text.LastIndexOf(':');
        if (colon < 0) return Missing;
        int afterOpening = 0, afterClosing = 0;
        if (text[0] == '[')
        {
            int end = text.IndexOf(']', StringComparison.Ordinal);
            if (end < 0) return "missing ']' in address";
            if (end + 1 != colon) return end + 1 < text.Length && text[end + 1] == ':' ? "too many colons in address" : Missing;
            host = text[1..end];
            (afterOpening, afterClosing) = (1, end + 1);
        }
        else
        {
            host = text[..colon];
            if (host.Contains(':', StringComparison.Ordinal)) return "too many colons in address";
        }

        if (text.AsSpan(afterOpening).Contains('[')) return "unexpected '[' in address";
        if (text.AsSpan(afterClosing).Contains(']')) return "unexpected ']' in address";
        port = text[(colon + 1)..];
        return null;
    }
}
