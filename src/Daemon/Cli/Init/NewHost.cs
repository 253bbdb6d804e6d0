using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Cli.Init;

/// <summary>A host that <c>init</c> creates files for, with the secrets of its tokens.</summary>
internal sealed class NewHost(string name, IPAddress address, bool isServer)
{
    public const string NameRule =
        "must have 1 to 63 lowercase letters, digits and dashes, and must not start or end with a dash";

    private const int MaxDnsLabel = 63;
    private const int UuidBytes = 16;
    private const byte FirstMulticastOctet = 224;

    public string Name => name;

    public IPAddress Address => address;

    public bool IsServer => isServer;

    public string Role => isServer ? "server" : "client";

    /// <summary>Whether the host shares one machine with the others, for trying out a cluster.</summary>
    public bool IsLoopback => IPAddress.IsLoopback(address);

    public string AgentToken { get; } = CreateSecret();

    public string DnsToken { get; } = CreateSecret();

    public string RecoveryToken { get; } = CreateSecret();

    public static string CreateSecret() => new Guid(RandomNumberGenerator.GetBytes(UuidBytes)).ToString();

    /// <summary>Returns whether a name is valid in DNS, in a certificate, in a node identity and as a directory name.</summary>
    public static bool IsValidName(string name) => name.Length is > 0 and <= MaxDnsLabel && name[0] != '-' && name[^1] != '-'
        && name.All(static c => char.IsAsciiLetterLower(c) || char.IsAsciiDigit(c) || c == '-');

    /// <summary>Parses the values of <c>-server</c> and <c>-client</c>. Servers come first in the result.</summary>
    /// <exception cref="CommandException">A value is malformed, or the hosts cannot form a cluster.</exception>
    public static NewHost[] ParseAll(IEnumerable<string> servers, IEnumerable<string> clients)
    {
        NewHost[] hosts =
            [.. servers.Select(static text => Parse(text, isServer: true)), .. clients.Select(static text => Parse(text, isServer: false))];
        var names = new HashSet<string>(StringComparer.Ordinal);
        var owners = new Dictionary<IPAddress, string>();
        foreach (NewHost host in hosts)
        {
            if (!names.Add(host.Name)) throw new CommandException($"The name {host.Name} is given twice; each host needs its own name.");
            if (!owners.TryAdd(host.Address, host.Name))
            {
                throw new CommandException($"{owners[host.Address]} and {host.Name} have the same address, {host.Address}. "
                    + "To try a cluster on one machine, use 127.0.0.1, 127.0.0.2 and 127.0.0.3.");
            }

            host.CheckRouteTo(hosts[0].Name, hosts[0].Address);
        }

        return hosts;
    }

    /// <exception cref="CommandException">This host cannot gossip with the other one.</exception>
    public void CheckRouteTo(string otherName, IPAddress other)
    {
        string? reason = other.AddressFamily != address.AddressFamily ? "IPv4 and IPv6 addresses cannot be mixed"
            : IPAddress.IsLoopback(other) != IsLoopback ? "loopback addresses cannot be mixed with other addresses" : null;
        if (reason is not null) throw new CommandException($"{name} ({address}) could not reach {otherName} ({other}): {reason}.");
    }

    private static NewHost Parse(string text, bool isServer)
    {
        string flag = $"-{(isServer ? "server" : "client")} {GoText.Quote(text)}";
        if (text.Split('=') is not [string name, string addressText])
            throw new CommandException($"{flag}: expected NAME=IP, such as host-1=10.0.0.1.");
        if (!IsValidName(name)) throw new CommandException($"{flag}: the name {NameRule}.");
        IPAddress address = ParseAddress(addressText)
            ?? throw new CommandException($"{flag}: {GoText.Quote(addressText)} is not an IP address. Give the address without a port.");
        return IsUnicast(address) ? new NewHost(name, address, isServer)
            : throw new CommandException($"{flag}: {address} is not the address of one host. Give the address that others connect to.");
    }

    /// <summary>Rejects the short and octal IPv4 forms, IPv6 zones and ports, which the runtime's parser accepts.</summary>
    private static IPAddress? ParseAddress(string text)
    {
        if (!IPAddress.TryParse(text, out IPAddress? address) || text.AsSpan().ContainsAny('[', '%')) return null;
        if (address.AddressFamily == AddressFamily.InterNetwork) return address.ToString() == text ? address : null;
        return address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address;
    }

    private static bool IsUnicast(IPAddress address) => address.AddressFamily == AddressFamily.InterNetwork
        ? address.GetAddressBytes()[0] is > 0 and < FirstMulticastOctet
        : !address.Equals(IPAddress.IPv6Any) && !address.IsIPv6Multicast;
}
