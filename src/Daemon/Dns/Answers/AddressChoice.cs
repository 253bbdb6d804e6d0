using System.Net;
using System.Net.Sockets;
using Consul.Fast.Daemon.Dns.Wire;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Dns.Answers;

/// <summary>Selects a node's or service's address for the requested network (LAN or WAN) and address family.</summary>
internal static class AddressChoice
{
    private const string LanV4 = "lan_ipv4";
    private const string LanV6 = "lan_ipv6";
    private const string Wan = "wan";
    private const string WanV4 = "wan_ipv4";
    private const string WanV6 = "wan_ipv6";

    /// <param name="isWan">Whether the node is in another datacenter and its WAN address is preferred.</param>
    public static string Select(Node node, RecordType type, bool isWan)
    {
        SortedMap<string> tagged = node.TaggedAddresses ?? SortedMap<string>.Empty;
        return Choose(type, isWan, node.Address, name => tagged.TryGetValue(name, out string address) ? address : null);
    }

    /// <summary>Returns a service's address; empty if the service uses its node's address.</summary>
    public static string Select(NodeService service, RecordType type, bool isWan)
    {
        SortedMap<ServiceAddress> tagged = service.TaggedAddresses ?? SortedMap<ServiceAddress>.Empty;
        return Choose(type, isWan, service.Address, name => tagged.TryGetValue(name, out ServiceAddress address) ? address.Address : null);
    }

    /// <summary>Returns null if the registered number is no port, because its low 16 bits would direct clients to another one.</summary>
    public static ushort? GetPort(NodeService service, bool isWan)
    {
        long port = isWan && service.TaggedAddresses is { } tagged && tagged.TryGetValue(Wan, out ServiceAddress wan) && wan.Port != 0
            ? wan.Port : service.Port;
        return port is >= 0 and <= ushort.MaxValue ? (ushort)port : null;
    }

    /// <summary>Parses an IP address into 4 or 16 bytes. Returns null for a host name.</summary>
    public static byte[]? Parse(string text)
    {
        if (!IPAddress.TryParse(text, out IPAddress? address)) return null;
        if (address.IsIPv4MappedToIPv6) return address.MapToIPv4().GetAddressBytes();
        // IPAddress.TryParse also accepts bare numbers and brackets, which are not valid addresses here.
        bool isPlain = address.AddressFamily == AddressFamily.InterNetworkV6 ? !text.StartsWith('[') : address.ToString() == text;
        return isPlain ? address.GetAddressBytes() : null;
    }

    /// <summary>Returns whether an address of this family belongs in the answer for this query type.</summary>
    public static bool MatchesFamily(RecordType type, byte[] address) => type switch
    {
        RecordType.Srv or RecordType.Any => true,
        RecordType.A => address.Length == DnsRecords.AddressBytesV4,
        RecordType.Aaaa => address.Length != DnsRecords.AddressBytesV4,
        _ => false,
    };

    private static string Choose(RecordType type, bool isWan, string general, Func<string, string?> find)
    {
        string? v4 = find(LanV4), v6 = find(LanV6);
        if (isWan)
        {
            general = find(Wan) ?? general;
            v4 = find(WanV4) ?? v4;
            v6 = find(WanV6) ?? v6;
        }

        if (type != RecordType.A && !string.IsNullOrEmpty(v6)) return v6;
        return type != RecordType.Aaaa && !string.IsNullOrEmpty(v4) ? v4 : general;
    }
}
