using Consul.Fast.Gossip.Core.Messages;

namespace Consul.Fast.Gossip.Core.Options;

/// <summary>
/// Settings for membership and failure detection. The defaults suit a LAN, and the presets are memberlist's profiles and Consul's variants
/// of them. <c>n</c> is the number of known nodes, including dead nodes.
/// </summary>
public sealed record SwimOptions
{
    /// <summary>memberlist's LAN profile.</summary>
    public static readonly SwimOptions Lan = new();

    /// <summary>memberlist's WAN profile, with longer intervals and timeouts.</summary>
    public static readonly SwimOptions Wan = new()
    {
        StreamTimeout = TimeSpan.FromSeconds(30),
        SuspicionMult = 6,
        PushPullInterval = TimeSpan.FromSeconds(60),
        ProbeInterval = TimeSpan.FromSeconds(5),
        ProbeTimeout = TimeSpan.FromSeconds(3),
        GossipNodes = 4,
        GossipInterval = TimeSpan.FromMilliseconds(500),
        GossipToTheDeadTime = TimeSpan.FromSeconds(60),
    };

    /// <summary>memberlist's profile for a single machine.</summary>
    public static readonly SwimOptions Local = new()
    {
        StreamTimeout = TimeSpan.FromSeconds(1),
        IndirectChecks = 1,
        RetransmitMult = 2,
        SuspicionMult = 3,
        PushPullInterval = TimeSpan.FromSeconds(15),
        ProbeTimeout = TimeSpan.FromMilliseconds(200),
        GossipInterval = TimeSpan.FromMilliseconds(100),
        GossipToTheDeadTime = TimeSpan.FromSeconds(15),
    };

    /// <summary>Consul's LAN pool: the LAN profile, except that a dead node's name can be reclaimed from another address.</summary>
    public static readonly SwimOptions ConsulLan = Lan with { DeadNodeReclaimTime = TimeSpan.FromSeconds(30) };

    /// <summary>Consul's WAN pool: like the WAN profile, but gossiping to three nodes.</summary>
    public static readonly SwimOptions ConsulWan = Wan with { DeadNodeReclaimTime = TimeSpan.FromSeconds(30), GossipNodes = 3 };

    /// <summary>Converts a Consul profile to dev mode, with short intervals for a single machine.</summary>
    public SwimOptions ForDevelopment() => this with
    {
        SuspicionMult = 3,
        ProbeInterval = TimeSpan.FromMilliseconds(100),
        ProbeTimeout = TimeSpan.FromMilliseconds(100),
        GossipInterval = TimeSpan.FromMilliseconds(100),
    };

    /// <summary>
    /// The timeout for dialing, and for each direction of an exchange on a stream. Enforced by the driver, not by the core.
    /// </summary>
    public TimeSpan StreamTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// The number of nodes that indirectly probe a node that did not ack. Higher values tolerate more packet loss, at the cost of more
    /// traffic.
    /// </summary>
    public int IndirectChecks { get; init; } = 3;

    /// <summary>
    /// A broadcast is sent <c>RetransmitMult x ceil(log10(n + 1))</c> times. Higher values reach all members more reliably, at the cost of
    /// more bandwidth.
    /// </summary>
    public int RetransmitMult { get; init; } = 4;

    /// <summary>
    /// Scales the minimum suspicion timeout, <c>SuspicionMult x max(1, log10(n)) x ProbeInterval</c>. The timeout drops from its maximum to
    /// this minimum after <c>SuspicionMult - 2</c> independent confirmations, or immediately if none are expected. Lower values detect
    /// failures faster, but declare slow members dead more often.
    /// </summary>
    public int SuspicionMult { get; init; } = 4;

    /// <summary>The maximum suspicion timeout, as a multiple of the minimum. With 1, confirmations have no effect.</summary>
    public int SuspicionMaxTimeoutMult { get; init; } = 6;

    /// <summary>
    /// The interval between full state syncs with a random node, or zero to disable them. Above 32 nodes, it is multiplied by
    /// <c>ceil(log2(n / 32)) + 1</c>.
    /// </summary>
    public TimeSpan PushPullInterval { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>The interval between probes, each of a different node. A full round takes n intervals.</summary>
    public TimeSpan ProbeInterval { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>
    /// How long to wait for a direct ack before probing indirectly. Should exceed the 99th percentile of the round-trip time. Any time
    /// beyond the probe interval has no effect.
    /// </summary>
    public TimeSpan ProbeTimeout { get; init; } = TimeSpan.FromMilliseconds(500);

    /// <summary>
    /// The exclusive upper bound of the node's health score, which stretches a probe to <c>(score + 1)</c> intervals. 1 disables this
    /// scaling.
    /// </summary>
    public int AwarenessMax { get; init; } = 8;

    /// <summary>Whether a probe of a suspect node includes the suspect message, so that the node can refute it immediately.</summary>
    public bool NotifySuspects { get; init; } = true;

    /// <summary>
    /// Whether this node pings a suspect itself before it considers the suspect dead. If false, it accepts any node's dead message, as
    /// memberlist does.
    /// </summary>
    public bool ChallengeSuspects { get; init; } = true;

    /// <summary>The number of nodes that receive the queued broadcasts in each gossip round.</summary>
    public int GossipNodes { get; init; } = 3;

    /// <summary>The interval between gossip rounds.</summary>
    public TimeSpan GossipInterval { get; init; } = TimeSpan.FromMilliseconds(200);

    /// <summary>
    /// How long dead nodes still receive gossip, so that they can refute their death. After that, the failure detector removes them.
    /// </summary>
    public TimeSpan GossipToTheDeadTime { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>How long a node must be dead before its name can be reclaimed from another address. Zero means never.</summary>
    public TimeSpan DeadNodeReclaimTime { get; init; }

    /// <summary>The maximum packet size in bytes before encryption, which limits how many broadcasts are packed into a packet.</summary>
    public int PacketBytesMax { get; init; } = 1400;

    /// <summary>Whether to fall back to a TCP ping when a UDP ping is not acked.</summary>
    public bool StreamPings { get; init; } = true;

    /// <summary>The networks from which nodes are admitted. If empty, all nodes are admitted.</summary>
    public IReadOnlyList<AddressRange> AllowedNetworks { get; init; } = [];

    /// <summary>Returns whether the network allowlist permits the address.</summary>
    public bool Allows(GossipAddress address)
    {
        for (int i = 0; i < AllowedNetworks.Count; i++)
        {
            if (address.IsWithin(AllowedNetworks[i].Network, AllowedNetworks[i].Bits)) return true;
        }

        return AllowedNetworks.Count == 0;
    }

    /// <exception cref="ArgumentException">A setting, or a combination of settings, is invalid.</exception>
    public void Validate()
    {
        Check(ProbeInterval > TimeSpan.Zero, "probe interval must be positive");
        Check(ProbeTimeout > TimeSpan.Zero, "probe timeout must be positive");
        Check(GossipInterval > TimeSpan.Zero, "gossip interval must be positive");
        Check(PushPullInterval >= TimeSpan.Zero, "push/pull interval must not be negative");
        Check(GossipNodes >= 0 && IndirectChecks >= 0, "numbers of nodes must not be negative");
        Check(RetransmitMult > 0 && SuspicionMult > 0 && SuspicionMaxTimeoutMult > 0, "multipliers must be positive");
        Check(AwarenessMax >= 1, "awareness maximum must be at least 1");
        Check(PacketBytesMax >= 2 * Alive.MetaMax, "packet budget must have room for a node with full metadata");
    }

    private static void Check(bool holds, string otherwise)
    {
        if (!holds) throw new ArgumentException(otherwise);
    }
}

/// <summary>A network in CIDR form.</summary>
/// <param name="Bits">The prefix length.</param>
public readonly record struct AddressRange(GossipAddress Network, int Bits);
