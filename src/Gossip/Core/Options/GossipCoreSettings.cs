using Consul.Fast.Gossip.Core.Messages;

namespace Consul.Fast.Gossip.Core.Options;

/// <summary>The settings of a gossip core.</summary>
/// <param name="Name">The local node's name, in UTF-8.</param>
/// <param name="Address">The advertised address and port.</param>
/// <param name="Meta">The local node's tags. They are encoded only once, because peers compare the raw bytes.</param>
/// <param name="Vsn">The advertised protocol versions.</param>
/// <param name="BindPort">Replaces port 0 in messages from older peers.</param>
/// <param name="Seed">The seed for all random choices.</param>
/// <param name="Clocks">The Lamport times read from the snapshot, or zero if there is no snapshot.</param>
internal sealed record GossipCoreSettings(
    SwimOptions Swim,
    SerfOptions Serf,
    byte[] Name,
    GossipAddress Address,
    byte[] Meta,
    VersionVector Vsn,
    ushort BindPort,
    ulong Seed,
    LamportTimes Clocks = default);

/// <summary>Serf's three Lamport clocks as stored in a snapshot: the last time seen, rather than the next time.</summary>
internal readonly record struct LamportTimes(ulong Member, ulong Event, ulong Query);
