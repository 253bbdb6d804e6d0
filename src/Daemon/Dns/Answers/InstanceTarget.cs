using Consul.Fast.Daemon.Dns.Wire;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Dns.Answers;

/// <summary>The target of a service instance: an IP address, or a host name that still has to be resolved.</summary>
/// <param name="Address">4 or 16 bytes; null if the target is a host name.</param>
/// <param name="Host">Null if the target is an IP address.</param>
/// <param name="IsNode">Whether the address is the node's, so that the node's DNS name can be used as the target.</param>
internal readonly record struct InstanceTarget(byte[]? Address, byte[]? Host, bool IsNode)
{
    public static InstanceTarget Create(CheckServiceNode instance, string datacenter, DnsLookup lookup)
    {
        string service = AddressChoice.Select(instance.Service, lookup.Type, NodeRecords.IsWan(datacenter, lookup.Settings));
        string node = AddressChoice.Select(instance.Node, lookup.Type, NodeRecords.IsWan(instance.Node, lookup.Settings));
        byte[]? nodeAddress = AddressChoice.Parse(node);
        if (service.Length == 0)
            return nodeAddress is null ? ForHost(node) : new InstanceTarget(nodeAddress, null, node == instance.Node.Address);
        if (AddressChoice.Parse(service) is { } address) return new InstanceTarget(address, null, IsNode: false);
        InstanceTarget host = ForHost(service);
        // A service whose address is its own DNS name would create a CNAME loop.
        bool isCircle = host.Host is not null && nodeAddress is not null && IsSame(host.Host, lookup.Name);
        return isCircle ? new InstanceTarget(nodeAddress, null, IsNode: true) : host;
    }

    private static InstanceTarget ForHost(string host) => host.Length == 0 ? default : new InstanceTarget(null, DnsName.Parse(host), false);

    private static bool IsSame(byte[] name, byte[] lower)
    {
        Span<byte> own = stackalloc byte[name.Length];
        DnsName.ToLower(name, own);
        return own.SequenceEqual(lower);
    }
}
