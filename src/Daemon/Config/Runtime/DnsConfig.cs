using Consul.Fast.Daemon.Config.Schema;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Config.Runtime;

/// <summary>DNS interface settings.</summary>
internal sealed record DnsConfig
{
    /// <summary>The DNS domain, with a trailing dot.</summary>
    public string Domain { get; init; } = KeyDefaults.Text("domain");

    /// <summary>The alternate domain, with a trailing dot; empty for none.</summary>
    public string AltDomain { get; init; } = "";

    /// <summary><c>host:port</c> of the upstream servers, in order.</summary>
    public IReadOnlyList<string> Recursors { get; init; } = [];

    public RecursorStrategy RecursorStrategy { get; init; }

    public TimeSpan RecursorTimeout { get; init; } = KeyDefaults.Duration("dns_config.recursor_timeout");

    public bool AllowStale { get; init; } = KeyDefaults.Flag("dns_config.allow_stale");

    public TimeSpan MaxStale { get; init; } = KeyDefaults.Duration("dns_config.max_stale");

    /// <summary>The maximum age of the last results that a client agent serves during an outage; zero for none.</summary>
    public TimeSpan StaleIfError { get; init; }

    public TimeSpan NodeTtl { get; init; }

    /// <summary>TTL by service name; a trailing <c>*</c> matches a prefix.</summary>
    public SortedMap<TimeSpan> ServiceTtl { get; init; } = SortedMap<TimeSpan>.Empty;

    public bool OnlyPassing { get; init; }

    public bool EnableTruncate { get; init; }

    public bool DisableCompression { get; init; }

    public bool EnableAdditionalNodeMetaTxt { get; init; } = KeyDefaults.Flag("dns_config.enable_additional_node_meta_txt");

    public int UdpAnswerLimit { get; init; } = KeyDefaults.Int("dns_config.udp_answer_limit");

    /// <summary>Maximum number of address records in an answer; 0 for no limit.</summary>
    public int ARecordLimit { get; init; }

    public bool UseCache { get; init; }

    public TimeSpan CacheMaxAge { get; init; }

    public SoaConfig Soa { get; init; } = new();
}

/// <summary>The order in which recursors are queried.</summary>
internal enum RecursorStrategy
{
    /// <summary>In the configured order.</summary>
    Sequential,

    /// <summary>In a random order for each query.</summary>
    Random,
}

/// <summary>Fields of the SOA record, in seconds.</summary>
internal sealed record SoaConfig
{
    public uint Refresh { get; init; } = (uint)KeyDefaults.Int("dns_config.soa.refresh");

    public uint Retry { get; init; } = (uint)KeyDefaults.Int("dns_config.soa.retry");

    public uint Expire { get; init; } = (uint)KeyDefaults.Int("dns_config.soa.expire");

    public uint MinTtl { get; init; }
}
