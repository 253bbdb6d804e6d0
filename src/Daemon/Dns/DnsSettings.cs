using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Dns.Wire;

namespace Consul.Fast.Daemon.Dns;

/// <summary>The DNS configuration, preprocessed for building responses. Immutable; a reload creates a new instance.</summary>
internal sealed class DnsSettings
{
    private readonly DnsConfig _config;

    /// <param name="running">The current settings, whose domains are retained until a restart. Null at startup.</param>
    public DnsSettings(AgentConfig config, DnsSettings? running = null)
    {
        _config = config.Dns;
        Datacenter = config.Node.Datacenter;
        NodeName = config.Node.Name;
        TranslatesWanAddresses = running?.TranslatesWanAddresses ?? config.Node.TranslateWanAddresses;
        Zone = new DnsZone(running?.Zone.Domain ?? GetName(config.Dns.Domain), config.Dns.Soa);
        byte[]? alt = running is not null ? running.AltZone?.Domain
            : config.Dns.AltDomain.Length == 0 ? null : GetName(config.Dns.AltDomain);
        AltZone = alt is null ? null : new DnsZone(alt, config.Dns.Soa);
        NodeTtl = Seconds(config.Dns.NodeTtl);
    }

    /// <summary>The unprocessed DNS configuration.</summary>
    public DnsConfig Config => _config;

    /// <summary>The local datacenter.</summary>
    public string Datacenter { get; }

    public string NodeName { get; }

    public bool TranslatesWanAddresses { get; }

    /// <summary>The primary domain, which PTR records point into.</summary>
    public DnsZone Zone { get; }

    /// <summary>The alternate domain, which serves the same names; null for none.</summary>
    public DnsZone? AltZone { get; }

    /// <summary>The TTL of node lookups. All TTLs in this class are in seconds.</summary>
    public uint NodeTtl { get; }

    public bool IsRecursive => _config.Recursors.Count > 0;

    /// <summary>Returns the zone that contains a name, or null. If both do, the more specific one takes precedence.</summary>
    /// <param name="name">The name, in lowercase.</param>
    /// <param name="labels">The length in bytes of the labels before the domain.</param>
    public DnsZone? FindZone(ReadOnlySpan<byte> name, out int labels)
    {
        bool isInPrimary = DnsName.IsWithin(name, Zone.Domain, out labels);
        if (AltZone is null || !DnsName.IsWithin(name, AltZone.Domain, out int altLabels) || (isInPrimary && labels <= altLabels))
            return isInPrimary ? Zone : null;
        labels = altLabels;
        return AltZone;
    }

    /// <summary>Returns a service's TTL: from an exact match, or else from the longest matching prefix.</summary>
    /// <param name="service">The queried service name, in lowercase.</param>
    public uint ServiceTtl(string service)
    {
        if (_config.ServiceTtl.TryGetValue(service, out TimeSpan exact)) return Seconds(exact);
        (int length, TimeSpan ttl) = (-1, TimeSpan.Zero);
        foreach ((string key, TimeSpan value) in _config.ServiceTtl)
        {
            if (key.EndsWith('*') && key.Length > length && service.StartsWith(key[..^1], StringComparison.Ordinal))
                (length, ttl) = (key.Length, value);
        }

        return Seconds(ttl);
    }

    /// <summary>Converts a TTL to whole seconds, rounding down.</summary>
    public static uint Seconds(TimeSpan ttl) => (uint)Math.Clamp(ttl.TotalSeconds, 0, int.MaxValue);

    private static byte[] GetName(string domain) =>
        DnsName.Parse(domain.ToLowerInvariant()) ?? throw new ConfigException($"\"{domain}\" is not a valid domain name");
}
