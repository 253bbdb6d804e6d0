using Consul.Fast.Daemon.Dns.Wire;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Dns.Answers;

/// <summary>Builds DNS records for nodes.</summary>
internal static class NodeRecords
{
    /// <summary>
    /// Returns a node's address record. If the node's address is a host name, returns a CNAME and the records it resolves to.
    /// </summary>
    /// <param name="owner">Null for the query name.</param>
    public static async ValueTask<List<ResourceRecord>> AddressesAsync(
        Node node, RecordType type, byte[]? owner, DnsLookup lookup, IAliases aliases)
    {
        DnsSettings settings = lookup.Settings;
        uint ttl = settings.NodeTtl;
        string address = AddressChoice.Select(node, type, IsWan(node, settings));
        if (AddressChoice.Parse(address) is { } ip)
            return AddressChoice.MatchesFamily(type, ip) ? [DnsRecords.Address(owner, ttl, ip)] : [];
        if (node.Address.Length == 0 || DnsName.Parse(node.Address) is not { } host) return [];
        return [DnsRecords.Name(owner, RecordType.Cname, ttl, host), .. await aliases.FollowAsync(host, type, lookup)];
    }

    /// <summary>A cluster peer's datacenter is another one, even if it has the local datacenter's name.</summary>
    public static bool IsWan(Node node, DnsSettings settings) => IsWan(node.PeerName.Length > 0 ? "" : node.Datacenter, settings);

    /// <summary>Returns whether the given datacenter is reached through WAN addresses.</summary>
    /// <param name="datacenter">Empty for a cluster peer.</param>
    public static bool IsWan(string datacenter, DnsSettings settings) =>
        settings.TranslatesWanAddresses && datacenter != settings.Datacenter;
}
