using System.Buffers.Binary;
using Consul.Fast.Daemon.Dns.Wire;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Dns.Answers;

/// <summary>Builds DNS records for service instances. Thread safe.</summary>
internal sealed class ServiceRecords(IAliases aliases)
{
    /// <summary>No message can hold more records than this.</summary>
    private const int AddressesMax = 4096;
    private const int ServicesMax = 1024;

    /// <summary>The maximum number of records resolved from a host name for clients without EDNS.</summary>
    private const int FollowedMax = 5;

    /// <param name="instances">The instances, already filtered by health.</param>
    /// <param name="datacenter">
    /// The datacenter that returned the instances; empty for the local datacenter's imports, and null if each node names its own.
    /// </param>
    /// <param name="isShuffled">Whether each response lists the instances in a random order.</param>
    public ValueTask<AnswerSection> MakeAsync(
        IReadOnlyList<CheckServiceNode> instances, string? datacenter, uint ttl, bool isShuffled, DnsLookup lookup) =>
        lookup.Type == RecordType.Srv
            ? MakeServicesAsync(instances, datacenter, ttl, isShuffled, lookup)
            : MakeAddressesAsync(instances, datacenter, ttl, isShuffled, lookup);

    /// <summary>Returns whether each instance yields one record of its own, so that the records can be shuffled in its place.</summary>
    public static bool YieldsOneRecordEach(IReadOnlyList<CheckServiceNode> instances, string datacenter, DnsLookup lookup)
    {
        var seen = new HashSet<(UInt128 Address, ushort Port)>(instances.Count);
        bool isWan = NodeRecords.IsWan(datacenter, lookup.Settings);
        foreach (CheckServiceNode instance in instances)
        {
            byte[]? address = InstanceTarget.Create(instance, datacenter, lookup).Address;
            if ((lookup.Type == RecordType.Srv ? AddressChoice.GetPort(instance.Service, isWan) : 0) is not { } port) return false;
            if (address is null || !AddressChoice.MatchesFamily(lookup.Type, address) || !seen.Add((GetKey(address), port))) return false;
        }

        return true;
    }

    private async ValueTask<AnswerSection> MakeAddressesAsync(
        IReadOnlyList<CheckServiceNode> instances, string? datacenter, uint ttl, bool isShuffled, DnsLookup lookup)
    {
        var parts = new List<AnswerPart>(instances.Count);
        var seen = new HashSet<UInt128>();
        var hosts = new List<byte[]>();
        foreach (CheckServiceNode instance in instances)
        {
            InstanceTarget target = InstanceTarget.Create(instance, datacenter ?? instance.Node.Datacenter, lookup);
            if (target.Host is { } host) hosts.Add(host);
            if (target.Address is not { } address || !AddressChoice.MatchesFamily(lookup.Type, address) || !seen.Add(GetKey(address)))
                continue;
            parts.Add(new AnswerPart(DnsRecords.Address(null, ttl, address)));
        }

        int limit = lookup.Settings.Config.ARecordLimit;
        if (parts.Count > 0 || hosts.Count == 0) return new AnswerSection(parts, limit > 0 ? limit : AddressesMax, isShuffled);
        // A name can have only one CNAME, so pick a host per query and don't cache the response.
        lookup.IsStorable = false;
        byte[] alias = hosts[isShuffled ? Random.Shared.Next(hosts.Count) : 0];
        parts.Add(new AnswerPart(DnsRecords.Name(null, RecordType.Cname, ttl, alias)));
        foreach (ResourceRecord record in await FollowAsync(alias, ttl, lookup)) parts.Add(new AnswerPart(record));
        return new AnswerSection(parts);
    }

    private async ValueTask<AnswerSection> MakeServicesAsync(
        IReadOnlyList<CheckServiceNode> instances, string? datacenter, uint ttl, bool isShuffled, DnsLookup lookup)
    {
        var parts = new List<AnswerPart>(instances.Count);
        var seen = new HashSet<(string Node, string Address, ushort Port)>();
        string? previous = null;
        List<(AnswerPart Part, byte[] Host)>? hosts = null;
        foreach (CheckServiceNode instance in instances)
        {
            string origin = datacenter ?? instance.Node.Datacenter;
            // Node names are unique only within a datacenter, whose instances are adjacent.
            if (origin != previous) seen.Clear();
            previous = origin;
            bool isWan = NodeRecords.IsWan(origin, lookup.Settings);
            if (AddressChoice.GetPort(instance.Service, isWan) is not { } port) continue;
            if (!seen.Add((instance.Node.Name, AddressChoice.Select(instance.Service, RecordType.Srv, isWan), port))) continue;
            InstanceTarget target = InstanceTarget.Create(instance, origin, lookup);
            byte[]? node = GetName(instance.Node, origin, lookup.Zone);
            // Fall back to an addr name, which is always valid, unlike a node name.
            byte[]? name = target.Host ?? (target.IsNode ? node : null);
            if (name is null && target.Address is not null)
                name = lookup.Zone.GetName(Convert.ToHexStringLower(target.Address), "addr", origin);
            if (name is null) continue;
            var part = new AnswerPart(DnsRecords.Service(null, ttl, ServiceHealth.Weight(instance), port, name));
            if (target.Address is { } address) part.Glue.Add(DnsRecords.Address(name, ttl, address));
            else (hosts ??= []).Add((part, name));
            if (node is not null && lookup.Settings.Config.EnableAdditionalNodeMetaTxt)
                part.Notes.AddRange(NodeText.Create(instance.Node, node, ttl));
            parts.Add(part);
        }

        if (hosts is not null) await FollowAllAsync(hosts, ttl, lookup);
        return new AnswerSection(parts, ServicesMax, isShuffled);
    }

    /// <summary>Returns null if the node has no valid name. A node that another datacenter has imported has none.</summary>
    private static byte[]? GetName(Node node, string datacenter, DnsZone zone) =>
        node.PeerName.Length == 0 ? zone.GetName(node.Name, "node", datacenter)
        : datacenter.Length == 0 ? zone.GetName(node.Name, "node", $"{node.PeerName}.peer") : null;

    /// <summary>Resolves the host names concurrently, each only once.</summary>
    private async ValueTask FollowAllAsync(List<(AnswerPart Part, byte[] Host)> hosts, uint ttl, DnsLookup lookup)
    {
        var searches = new Dictionary<string, Task<IReadOnlyList<ResourceRecord>>>(StringComparer.OrdinalIgnoreCase);
        foreach ((_, byte[] host) in hosts)
        {
            string text = DnsName.Format(host);
            if (!searches.ContainsKey(text)) searches.Add(text, FollowAsync(host, ttl, lookup).AsTask());
        }

        foreach ((AnswerPart part, byte[] host) in hosts) part.Glue.AddRange(await searches[DnsName.Format(host)]);
    }

    /// <summary>Resolves a host name. Keeps only CNAME and address records, and gives them the service's TTL.</summary>
    private async ValueTask<IReadOnlyList<ResourceRecord>> FollowAsync(byte[] host, uint ttl, DnsLookup lookup)
    {
        IReadOnlyList<ResourceRecord> found = await aliases.FollowAsync(host, lookup.Type, lookup);
        return
        [
            .. found.Where(static record => record.Type is RecordType.Cname or RecordType.A or RecordType.Aaaa)
                .Take(lookup.HasEdns ? int.MaxValue : FollowedMax)
                .Select(record => record with { Ttl = ttl }),
        ];
    }

    /// <summary>Returns a key for deduplication, mapping an IPv4 address to its IPv6 equivalent.</summary>
    private static UInt128 GetKey(byte[] address) => address.Length == DnsRecords.AddressBytesV4
        ? (UInt128)(0xffff_0000_0000UL | BinaryPrimitives.ReadUInt32BigEndian(address))
        : BinaryPrimitives.ReadUInt128BigEndian(address);
}
