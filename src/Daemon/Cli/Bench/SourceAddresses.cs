using System.Net;
using System.Net.Sockets;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Outbound;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Cli.Bench;

/// <summary>The local addresses of <c>-source-addr</c>. Agents limit the connections of each address separately.</summary>
internal static class SourceAddresses
{
    private const int PrefixLengthMin = 22;

    /// <summary>Parses addresses and IPv4 ranges. Returns the error, or null.</summary>
    public static string? Parse(IEnumerable<string> values, out IPAddress[] addresses)
    {
        addresses = [];
        List<IPAddress> found = [];
        foreach (string text in values.SelectMany(static value => value.Split(',', StringSplitOptions.TrimEntries)))
        {
            IPAddress[] named = IPAddress.TryParse(text, out IPAddress? address) ? [address] : ExpandRange(text);
            if (named.Length == 0 || named.Contains(IPAddress.Any) || named.Contains(IPAddress.IPv6Any))
                return $"-source-addr must list IP addresses, or IPv4 ranges from /32 to /{PrefixLengthMin}, not {GoText.Quote(text)}";
            found.AddRange(named);
        }

        addresses = [.. found.Distinct()];
        return null;
    }

    /// <exception cref="CallFailedException">This host does not have an address.</exception>
    public static void CheckLocal(IEnumerable<IPAddress> addresses)
    {
        foreach (IPAddress address in addresses)
        {
            try
            {
                using var socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
                socket.Bind(new IPEndPoint(address, 0));
            }
            catch (SocketException ex)
            {
                throw new CallFailedException(
                    $"cannot connect from {address}: {Dialer.Describe(ex.SocketErrorCode)}; -source-addr needs addresses of this host");
            }
        }
    }

    /// <summary>Takes the addresses in turn. Returns null, for the default address, if there are none.</summary>
    public static IPAddress? Select(IReadOnlyList<IPAddress> addresses, int turn) =>
        addresses.Count == 0 ? null : addresses[turn % addresses.Count];

    /// <summary>Omits the network and broadcast addresses. Returns none for an invalid range.</summary>
    private static IPAddress[] ExpandRange(string text)
    {
        if (!IPNetwork.TryParse(text, out IPNetwork range) || range.PrefixLength < PrefixLengthMin
            || range.BaseAddress.GetAddressBytes() is not [byte a, byte b, byte c, byte d])
        {
            return [];
        }

        int size = 1 << (32 - range.PrefixLength), reserved = size > 2 ? 1 : 0;
        return [.. Enumerable.Range((c << 8) + d + reserved, size - (2 * reserved))
            .Select(low => new IPAddress([a, b, (byte)(low >> 8), (byte)low]))];
    }
}
