using System.Net;

namespace Consul.Fast.Daemon.Config.Runtime;

/// <summary>Gossip settings.</summary>
internal sealed record GossipConfig
{
    public GossipPoolConfig Lan { get; init; } = new();

    public GossipPoolConfig Wan { get; init; } = GossipPoolConfig.WanDefaults;

    /// <summary>The Base64 gossip key; empty for no encryption. A keyring file in the data directory takes precedence.</summary>
    public string EncryptKey { get; init; } = "";

    public bool EncryptVerifyIncoming { get; init; } = true;

    public bool EncryptVerifyOutgoing { get; init; } = true;

    public bool DisableKeyringFile { get; init; }

    /// <summary>How long a failed member is retained before it is reaped; zero means 72 hours.</summary>
    public TimeSpan ReconnectTimeoutLan { get; init; }

    public TimeSpan ReconnectTimeoutWan { get; init; }

    /// <summary>Clients only: the reconnect timeout advertised to other members; zero for none.</summary>
    public TimeSpan AdvertiseReconnectTimeout { get; init; }
}

/// <summary>Tuning for one gossip pool. The properties default to the LAN pool's values.</summary>
internal sealed record GossipPoolConfig
{
    public static readonly GossipPoolConfig WanDefaults = new()
    {
        GossipInterval = TimeSpan.FromMilliseconds(500),
        ProbeInterval = TimeSpan.FromSeconds(5),
        ProbeTimeout = TimeSpan.FromSeconds(3),
        SuspicionMult = 6,
    };

    public TimeSpan GossipInterval { get; init; } = TimeSpan.FromMilliseconds(200);

    /// <summary>Peers per gossip round.</summary>
    public int GossipNodes { get; init; } = 3;

    public TimeSpan ProbeInterval { get; init; } = TimeSpan.FromSeconds(1);

    public TimeSpan ProbeTimeout { get; init; } = TimeSpan.FromMilliseconds(500);

    public int SuspicionMult { get; init; } = 4;

    public int RetransmitMult { get; init; } = 4;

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

    public TimeSpan RetryIntervalLan { get; init; } = TimeSpan.FromSeconds(30);

    public TimeSpan RetryIntervalWan { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>Maximum number of join attempts; 0 for unlimited.</summary>
    public int RetryMaxLan { get; init; }

    public int RetryMaxWan { get; init; }

    public bool RejoinAfterLeave { get; init; }
}
