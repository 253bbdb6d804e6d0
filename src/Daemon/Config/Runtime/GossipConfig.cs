using System.Net;
using Consul.Fast.Daemon.Config.Schema;

namespace Consul.Fast.Daemon.Config.Runtime;

/// <summary>Gossip settings.</summary>
internal sealed record GossipConfig
{
    public GossipPoolConfig Lan { get; init; } = new("gossip_lan");

    public GossipPoolConfig Wan { get; init; } = new("gossip_wan");

    /// <summary>The Base64 gossip key; empty for no encryption. A keyring file in the data directory takes precedence.</summary>
    public string EncryptKey { get; init; } = "";

    public bool EncryptVerifyIncoming { get; init; } = KeyDefaults.Flag("encrypt_verify_incoming");

    public bool EncryptVerifyOutgoing { get; init; } = KeyDefaults.Flag("encrypt_verify_outgoing");

    public bool DisableKeyringFile { get; init; }

    /// <summary>How long a failed member is retained before it is reaped; zero if unset, which selects the default.</summary>
    public TimeSpan ReconnectTimeoutLan { get; init; }

    public TimeSpan ReconnectTimeoutWan { get; init; }

    /// <summary>Clients only: the reconnect timeout advertised to other members; zero for none.</summary>
    public TimeSpan AdvertiseReconnectTimeout { get; init; }
}

/// <summary>Tuning for one gossip pool.</summary>
/// <param name="Block">The path of the pool's configuration block, which determines the defaults.</param>
internal sealed record GossipPoolConfig(string Block)
{
    public TimeSpan GossipInterval { get; init; } = KeyDefaults.Duration($"{Block}.gossip_interval");

    /// <summary>Peers per gossip round.</summary>
    public int GossipNodes { get; init; } = KeyDefaults.Int($"{Block}.gossip_nodes");

    public TimeSpan ProbeInterval { get; init; } = KeyDefaults.Duration($"{Block}.probe_interval");

    public TimeSpan ProbeTimeout { get; init; } = KeyDefaults.Duration($"{Block}.probe_timeout");

    public int SuspicionMult { get; init; } = KeyDefaults.Int($"{Block}.suspicion_mult");

    public int RetransmitMult { get; init; } = KeyDefaults.Int($"{Block}.retransmit_mult");

    /// <summary>The networks from which gossip is accepted; null for all.</summary>
    public IReadOnlyList<IPNetwork>? AllowedCidrs { get; init; }
}

/// <summary>Settings for joining the cluster.</summary>
internal sealed record JoinConfig
{
    /// <summary>Addresses joined once at startup. The agent exits if the join fails.</summary>
    public IReadOnlyList<string> StartLan { get; init; } = [];

    public IReadOnlyList<string> StartWan { get; init; } = [];

    public IReadOnlyList<string> RetryLan { get; init; } = [];

    public IReadOnlyList<string> RetryWan { get; init; } = [];

    public TimeSpan RetryIntervalLan { get; init; } = KeyDefaults.Duration("retry_interval");

    public TimeSpan RetryIntervalWan { get; init; } = KeyDefaults.Duration("retry_interval_wan");

    /// <summary>Maximum number of join attempts; 0 for unlimited.</summary>
    public int RetryMaxLan { get; init; }

    public int RetryMaxWan { get; init; }

    public bool RejoinAfterLeave { get; init; }
}
