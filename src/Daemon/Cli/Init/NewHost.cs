using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Cli.Init;

internal enum HostRole
{
    Client,
    Voter,
    ReadReplica,
}

/// <summary>A host that <c>init</c> creates files for, with the secrets of its tokens.</summary>
internal sealed class NewHost(string name, IPAddress address, HostRole role)
{
    public const string NameRule =
        "must have 1 to 63 lowercase letters, digits and dashes, and must not start or end with a dash";

    private const int MaxDnsLabel = 63;
    private const int UuidBytes = 16;
    private const byte FirstMulticastOctet = 224;

    public string Name => name;

    public IPAddress Address => address;

    public HostRole Role => role;

    public bool IsServer => role != HostRole.Client;

    public bool IsVoter => role == HostRole.Voter;

    /// <summary>Whether the host shares one machine with the others, for trying out a cluster.</summary>
    public bool IsLoopback => IPAddress.IsLoopback(address);

    public string AgentToken { get; } = CreateSecret();

    public string DnsToken { get; } = CreateSecret();

    public string RecoveryToken { get; } = CreateSecret();

    /// <summary>Used only by the servers of a secondary datacenter.</summary>
    public string ReplicationToken { get; } = CreateSecret();

    /// <summary>Returns the name of a role, which is also the name of its flag.</summary>
    public static string GetRoleName(HostRole role) => role switch
    {
        HostRole.Voter => "server",
        HostRole.ReadReplica => "read-replica",
        _ => "client",
    };

    public static string CreateSecret() => new Guid(RandomNumberGenerator.GetBytes(UuidBytes)).ToString();

    /// <summary>Returns whether a name is valid in DNS, in a certificate, in a node identity and as a directory name.</summary>
    public static bool IsValidName(string name) => name.Length is > 0 and <= MaxDnsLabel && name[0] != '-' && name[^1] != '-'
        && name.All(static c => char.IsAsciiLetterLower(c) || char.IsAsciiDigit(c) || c == '-');

    /// <summary>Parses the values of the flags that name hosts.</summary>
    /// <exception cref="CommandException">A value is malformed, or the hosts cannot form a cluster.</exception>
    public static NewHost[] ParseAll(IEnumerable<(HostRole Role, string Text)> values)
    {
        NewHost[] hosts = [.. values.Select(static value => Parse(value.Text, value.Role))];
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

    /// <param name="flag">Names the text in errors.</param>
    /// <exception cref="CommandException">The text is not the IP address of one host.</exception>
    public static IPAddress ParseHostAddress(string flag, string text)
    {
        IPAddress address = ParseAddress(text)
            ?? throw new CommandException($"{flag}: {GoText.Quote(text)} is not an IP address. Give the address without a port.");
        return IsUnicast(address) ? address
            : throw new CommandException($"{flag}: {address} is not the address of one host. Give the address that others connect to.");
    }

    public static bool IsUnicast(IPAddress address) => address.AddressFamily == AddressFamily.InterNetwork
        ? address.GetAddressBytes()[0] is > 0 and < FirstMulticastOctet
        : !address.Equals(IPAddress.IPv6Any) && !address.IsIPv6Multicast;

    /// <summary>Returns the tokens that the servers must store for this host.</summary>
    public HostToken[] GetTokens(bool isInSecondary) =>
    [
        new(HostTokenKind.Agent, name, AgentToken),
        new(HostTokenKind.Dns, name, DnsToken),
        .. IsServer && isInSecondary ? [new(HostTokenKind.Replication, name, ReplicationToken)] : (HostToken[])[],
    ];

    /// <exception cref="CommandException">This host cannot gossip with the other one.</exception>
    public void CheckRouteTo(string otherName, IPAddress other)
    {
        string? reason = other.AddressFamily != address.AddressFamily ? "IPv4 and IPv6 addresses cannot be mixed"
            : IPAddress.IsLoopback(other) != IsLoopback ? "loopback addresses cannot be mixed with other addresses" : null;
        if (reason is not null) throw new CommandException($"{name} ({address}) could not reach {otherName} ({other}): {reason}.");
    }

    private static NewHost Parse(string text, HostRole role)
    {
        string flag = $"-{GetRoleName(role)} {GoText.Quote(text)}";
        if (text.Split('=') is not [string name, string addressText])
            throw new CommandException($"{flag}: expected NAME=IP, such as host-1=10.0.0.1.");
        if (!IsValidName(name)) throw new CommandException($"{flag}: the name {NameRule}.");
        return new NewHost(name, ParseHostAddress(flag, addressText), role);
    }

    /// <summary>Rejects the short and octal IPv4 forms, IPv6 zones and ports, which the runtime's parser accepts.</summary>
    private static IPAddress? ParseAddress(string text)
    {
        if (!IPAddress.TryParse(text, out IPAddress? address) || text.AsSpan().ContainsAny('[', '%')) return null;
        if (address.AddressFamily == AddressFamily.InterNetwork) return address.ToString() == text ? address : null;
        return address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address;
    }
}
