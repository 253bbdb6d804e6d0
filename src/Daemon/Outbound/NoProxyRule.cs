using System.Globalization;
using System.Net;
using Consul.Fast.Net.Names;

namespace Consul.Fast.Daemon.Outbound;

/// <summary>One entry of <c>NO_PROXY</c>: <c>*</c>, a CIDR block, or an IP address or domain with an optional port.</summary>
internal sealed class NoProxyRule
{
    private IPNetwork? _network;
    private IPAddress? _address;
    private string _domain = "";
    private bool _withDomainItself;
    private bool _all;

    /// <summary>Empty to match any port. Compared as a string, so a malformed port never matches.</summary>
    private string _port = "";

    /// <param name="entry">The entry, lowercased and trimmed.</param>
    /// <returns>Null if the entry has no effect.</returns>
    public static NoProxyRule? Parse(string entry)
    {
        if (entry.Length == 0) return null;
        if (entry == "*") return new NoProxyRule { _all = true };
        if (ParseNetwork(entry) is { } network) return new NoProxyRule { _network = network };
        if (HostPort.Divide(entry, out string host, out string port) is not null) (host, port) = (entry, "");
        if (host.Length == 0) return null;
        if (HostPort.TryParseIp(host, out IPAddress address)) return new NoProxyRule { _address = address, _port = port };
        if (host.StartsWith("*.", StringComparison.Ordinal)) host = host[1..];
        bool isBelow = host[0] == '.';
        return new NoProxyRule { _domain = isBelow ? host : "." + host, _withDomainItself = !isBelow, _port = port };
    }

    /// <param name="host">The host, in lowercase.</param>
    /// <param name="address">The parsed host if it is an IP address.</param>
    public bool Matches(string host, IPAddress? address, int port)
    {
        if (_all) return true;
        if (_network is { } network) return address is not null && network.Contains(address);
        if (_port.Length > 0 && _port != port.ToString(CultureInfo.InvariantCulture)) return false;
        if (_address is not null) return _address.Equals(address);
        return host.EndsWith(_domain, StringComparison.Ordinal) || (_withDomainItself && host.AsSpan().SequenceEqual(_domain.AsSpan(1)));
    }

    /// <summary>Parses a CIDR block. Unlike .NET's parser, it accepts and ignores host bits.</summary>
    private static IPNetwork? ParseNetwork(string entry)
    {
        int slash = entry.IndexOf('/', StringComparison.Ordinal);
        if (slash < 0 || !HostPort.TryParseIp(entry[..slash], out IPAddress address)) return null;
        byte[] bytes = address.GetAddressBytes();
        if (!int.TryParse(entry.AsSpan(slash + 1), NumberStyles.None, CultureInfo.InvariantCulture, out int bits)) return null;
        if (bits > bytes.Length * 8) return null;
        for (int i = 0; i < bytes.Length; i++) bytes[i] &= (byte)(0xff00 >> Math.Clamp(bits - (i * 8), 0, 8));
        return new IPNetwork(new IPAddress(bytes), bits);
    }
}
