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
        Domain = running?.Domain ?? NameOf(config.Dns.Domain);
        AltDomain = running is not null ? running.AltDomain : config.Dns.AltDomain.Length == 0 ? null : NameOf(config.Dns.AltDomain);
        NodeTtl = Seconds(config.Dns.NodeTtl);
        Authority = DnsRecords.Authority(
            Domain,
            [.. NameOf("ns")[..^1], .. Domain],
            [.. NameOf("hostmaster")[..^1], .. Domain],
            (config.Dns.Soa.Refresh, config.Dns.Soa.Retry, config.Dns.Soa.Expire, config.Dns.Soa.MinTtl));
        Unknown = Negative(ResponseCode.NameError);
        NoData = Negative(ResponseCode.NoError);
    }

    /// <summary>The unprocessed DNS configuration.</summary>
    public DnsConfig Config => _config;

    /// <summary>The local datacenter.</summary>
    public string Datacenter { get; }

    public string NodeName { get; }

    public bool TranslatesWanAddresses { get; }

    /// <summary>The primary domain in lowercase, used for all target names in answers.</summary>
    public byte[] Domain { get; }

    /// <summary>The alternate domain, which serves the same names; null for none.</summary>
    public byte[]? AltDomain { get; }

    /// <summary>The TTL of node lookups. All TTLs in this class are in seconds.</summary>
    public uint NodeTtl { get; }

    public bool IsRecursive => _config.Recursors.Count > 0;

    /// <summary>The zone's SOA record.</summary>
    public ResourceRecord Authority { get; }

    /// <summary>The NXDOMAIN response: the name does not exist.</summary>
    public StoredAnswer Unknown { get; }

    /// <summary>The NODATA response: the name exists but has no records of the requested type.</summary>
    public StoredAnswer NoData { get; }

    /// <summary>Returns whether a name is in the primary or the alternate domain.</summary>
    /// <param name="name">The name, in lowercase.</param>
    /// <param name="labels">The length in bytes of the labels before the domain.</param>
    public bool IsOurs(ReadOnlySpan<byte> name, out int labels)
    {
        bool isInDomain = DnsName.IsWithin(name, Domain, out labels);
        if (AltDomain is null || !DnsName.IsWithin(name, AltDomain, out int others)) return isInDomain;
        // If both domains match, the more specific one takes precedence.
        labels = isInDomain ? Math.Min(labels, others) : others;
        return true;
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

    private StoredAnswer Negative(ResponseCode code) =>
        new(code, AnswerSection.Empty, new AnswerSection([new AnswerPart(Authority)]));

    private static byte[] NameOf(string domain) =>
        DnsName.Parse(domain.ToLowerInvariant()) ?? throw new ConfigException($"\"{domain}\" is not a valid domain name");
}
