using System.Globalization;
using System.Net;
using System.Text;
using Consul.Fast.Daemon.Dns.Wire;

namespace Consul.Fast.Daemon.Dns.Answers;

/// <summary>Parses reverse lookup names under <c>in-addr.arpa</c> and <c>ip6.arpa</c>.</summary>
internal static class ReverseName
{
    public static readonly byte[] Zone = DnsName.Parse("arpa")!;

    private static readonly byte[] s_zoneV4 = DnsName.Parse("in-addr.arpa")!;
    private static readonly byte[] s_zoneV6 = DnsName.Parse("ip6.arpa")!;

    /// <summary>The number of labels in a complete address.</summary>
    private const int NumbersV4 = 4;
    private const int DigitsV6 = 32;

    /// <summary>Returns the address that a name encodes, or null if it is not a valid reverse name.</summary>
    /// <param name="name">The name, in lowercase.</param>
    public static IPAddress? Address(ReadOnlySpan<byte> name)
    {
        bool isV6 = DnsName.IsWithin(name, s_zoneV6, out int length);
        if (!isV6 && !DnsName.IsWithin(name, s_zoneV4, out length)) return null;
        var labels = new List<string>();
        for (int at = 0; at < length; at += name[at] + 1) labels.Insert(0, Encoding.ASCII.GetString(name.Slice(at + 1, name[at])));
        return isV6 ? AddressV6(labels) : AddressV4(labels);
    }

    private static IPAddress? AddressV4(List<string> numbers)
    {
        if (numbers.Count != NumbersV4) return null;
        byte[] address = new byte[NumbersV4];
        for (int i = 0; i < NumbersV4; i++)
        {
            bool isNumber = byte.TryParse(numbers[i], NumberStyles.None, CultureInfo.InvariantCulture, out address[i]);
            if (!isNumber || (numbers[i].Length > 1 && numbers[i][0] == '0')) return null;
        }

        return new IPAddress(address);
    }

    private static IPAddress? AddressV6(List<string> digits)
    {
        if (digits.Count != DigitsV6 || digits.Exists(static digit => digit.Length != 1 || !char.IsAsciiHexDigit(digit[0]))) return null;
        return new IPAddress(Convert.FromHexString(string.Concat(digits)));
    }
}
