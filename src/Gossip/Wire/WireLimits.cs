namespace Consul.Fast.Gossip.Wire;

/// <summary>Limits on input from peers. Allocations never exceed them, regardless of the sizes that a message declares.</summary>
internal static class WireLimits
{
    /// <summary>Largest payload of a UDP datagram over IPv4.</summary>
    public const int DatagramBytesMax = 65507;

    /// <summary>Maximum total decompressed size of a datagram's parts. Legitimate datagrams stay below 64 KiB.</summary>
    public const int DatagramExpandedBytesMax = 128 * 1024;

    /// <summary>Maximum nesting depth of compound and compressed messages. Peers use two levels.</summary>
    public const int DatagramDepthMax = 4;

    /// <summary>Maximum size of a stream message on the wire. Peers reject larger encrypted messages.</summary>
    public const int StreamBytesMax = 20 * 1024 * 1024;

    /// <summary>
    /// How many times its size on the wire a stream message may expand to, where that exceeds <see cref="StreamBytesMax"/>. The state of
    /// 50,000 members does, and compresses to about a quarter.
    /// </summary>
    public const int StreamExpansionMax = 8;

    /// <summary>Maximum entries in each push/pull list: nodes, member status times and left members.</summary>
    public const int MembersMax = 1 << 19;

    /// <summary>Maximum Lamport times, and maximum events, in a push/pull's event buffer. Peers buffer 512 Lamport times.</summary>
    public const int EventsMax = 1 << 16;

    /// <summary>Maximum filters per query, names per filter, and keys per key list.</summary>
    public const int ListMax = 4096;

    public const int LabelBytesMax = 255;

    /// <summary>Maximum parts of a compound message; the count is a single byte.</summary>
    public const int CompoundPartsMax = 255;
}
