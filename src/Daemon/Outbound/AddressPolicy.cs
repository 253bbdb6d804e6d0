using System.Net;

namespace Consul.Fast.Daemon.Outbound;

/// <summary>
/// Thrown instead of dialing a host that an <see cref="AddressPolicy"/> excludes. It is no <see cref="DialException"/>, because it says
/// nothing about the host's health.
/// </summary>
internal sealed class AddressNotAllowedException(string message) : Exception(message);

/// <summary>Decides which addresses may be dialed for a check definition that the host's operator has not written. Thread safe.</summary>
internal sealed class AddressPolicy(IReadOnlyList<IPNetwork> allowed)
{
    /// <summary>The OS treats these as the local host.</summary>
    private static readonly IPNetwork[] s_unspecified = [IPNetwork.Parse("0.0.0.0/8"), IPNetwork.Parse("::/128")];

    /// <summary>Their services trust the local host: loopback, link-local, and the metadata services of AWS, Alibaba and Azure.</summary>
    private static readonly IPNetwork[] s_protected = Array.ConvertAll(
        ["127.0.0.0/8", "::1/128", "169.254.0.0/16", "fe80::/10", "fd00:ec2::/32", "100.100.100.200/32", "168.63.129.16/32"],
        static (string network) => IPNetwork.Parse(network));

    private volatile HashSet<IPAddress> _local = [];

    /// <summary>Replaces the addresses of the agent's host.</summary>
    public void SetLocalAddresses(IEnumerable<IPAddress> addresses) => _local = [.. addresses.Select(Normalize)];

    /// <summary>A protected or local address is allowed only by a network that contains no other kind of address.</summary>
    public bool Allows(IPAddress address)
    {
        address = Normalize(address);
        if (FindPrefixLength(s_unspecified, address) >= 0) return false;
        int required = FindPrefixLength(s_protected, address);
        if (required < 0) required = _local.Contains(address) ? address.GetAddressBytes().Length * 8 : 0;
        return FindPrefixLength(allowed, address) >= required;
    }

    /// <summary>Returns the allowed addresses of a host. Throws <see cref="AddressNotAllowedException"/> if there are none.</summary>
    public IPAddress[] Filter(string host, IReadOnlyList<IPAddress> addresses)
    {
        IPAddress[] permitted = [.. addresses.Where(Allows)];
        if (permitted.Length > 0) return permitted;
        // The message omits the addresses, so that a definition cannot be used to read the host's DNS.
        throw new AddressNotAllowedException(addresses.Any(address => FindPrefixLength(allowed, Normalize(address)) >= 0)
            ? $"{host} is a loopback, link-local or local address, which needs its own entry in allowed_networks"
            : $"{host} is outside allowed_networks");
    }

    /// <summary>Returns the prefix length of the narrowest network that contains the address, or -1.</summary>
    private static int FindPrefixLength(IReadOnlyList<IPNetwork> networks, IPAddress address)
    {
        int longest = -1;
        for (int i = 0; i < networks.Count; i++)
        {
            if (networks[i].Contains(address)) longest = Math.Max(longest, networks[i].PrefixLength);
        }

        return longest;
    }

    /// <summary>Removes the IPv6 mapping and the zone, which spell one address in several ways.</summary>
    private static IPAddress Normalize(IPAddress address) =>
        address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : new IPAddress(address.GetAddressBytes());
}
