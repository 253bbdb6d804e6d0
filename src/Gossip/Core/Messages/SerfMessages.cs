namespace Consul.Fast.Gossip.Core.Messages;

// The bodies of Serf messages. As in the memberlist messages, memory is borrowed and valid only during the call.

/// <summary>A node's intent to leave, or an operator's force-leave of that node.</summary>
/// <param name="Prune">Whether to remove the node immediately instead of retaining it as left.</param>
internal readonly record struct LeaveIntent(ulong LTime, ReadOnlyMemory<byte> Node, bool Prune);

internal readonly record struct JoinIntent(ulong LTime, ReadOnlyMemory<byte> Node);

/// <summary>The user state of a push/pull.</summary>
/// <param name="LTime">The sender's member clock.</param>
/// <param name="StatusLTimes">Every member, with the Lamport time of its last intent.</param>
/// <param name="LeftMembers">The names of the members that left.</param>
/// <param name="EventLTime">The sender's event clock.</param>
/// <param name="Events">The occupied slots of the event buffer. The wire format's nil entries are omitted.</param>
/// <param name="QueryLTime">The sender's query clock.</param>
internal readonly record struct SerfPushPull(
    ulong LTime,
    ReadOnlyMemory<StatusLTime> StatusLTimes,
    ReadOnlyMemory<ReadOnlyMemory<byte>> LeftMembers,
    ulong EventLTime,
    ReadOnlyMemory<BufferedEvents> Events,
    ulong QueryLTime);

internal readonly record struct StatusLTime(ReadOnlyMemory<byte> Node, ulong LTime);

/// <summary>The user events with the same Lamport time.</summary>
internal readonly record struct BufferedEvents(ulong LTime, ReadOnlyMemory<BufferedEvent> Events);

internal readonly record struct BufferedEvent(ReadOnlyMemory<byte> Name, ReadOnlyMemory<byte> Payload);

/// <param name="CC">Whether the event can be coalesced: a newer event with the same name may replace it.</param>
internal readonly record struct SerfUserEvent(ulong LTime, ReadOnlyMemory<byte> Name, ReadOnlyMemory<byte> Payload, bool CC);

[Flags]
internal enum QueryFlags : uint
{
    None = 0,

    /// <summary>In a query, requests an ack. In a response, marks it as the ack.</summary>
    Ack = 1,

    NoBroadcast = 2,
}

/// <param name="Id">Distinguishes queries with the same Lamport time. Named <c>ID</c> on the wire.</param>
/// <param name="Addr">The address to send responses to.</param>
/// <param name="SourceNode">The name of the node that sent the query.</param>
/// <param name="Filters">
/// The filters, all of which must match. Each is a type byte and a body; see <see cref="IGossipCodec.TryDecodeFilter"/>.
/// </param>
/// <param name="RelayFactor">The number of other nodes through which each response is also relayed.</param>
/// <param name="Timeout">The timeout, measured from receipt. Encoded in nanoseconds.</param>
/// <param name="Payload">An empty payload is encoded as nil.</param>
internal readonly record struct Query(
    ulong LTime,
    uint Id,
    GossipAddress Addr,
    ReadOnlyMemory<byte> SourceNode,
    ReadOnlyMemory<ReadOnlyMemory<byte>> Filters,
    QueryFlags Flags,
    byte RelayFactor,
    TimeSpan Timeout,
    ReadOnlyMemory<byte> Name,
    ReadOnlyMemory<byte> Payload);

/// <param name="From">The name of the responding node.</param>
internal readonly record struct QueryResponse(
    ulong LTime,
    uint Id,
    ReadOnlyMemory<byte> From,
    QueryFlags Flags,
    ReadOnlyMemory<byte> Payload);

/// <summary>A decoded query filter.</summary>
/// <param name="Nodes">For a node filter, the names of the nodes that match.</param>
/// <param name="Tag">For a tag filter, the tag name.</param>
/// <param name="Expr">For a tag filter, an unanchored regular expression for the tag's value.</param>
internal readonly record struct QueryFilter(
    QueryFilterType Type,
    ReadOnlyMemory<ReadOnlyMemory<byte>> Nodes,
    ReadOnlyMemory<byte> Tag,
    ReadOnlyMemory<byte> Expr);

/// <summary>The type byte of a query filter. The values are part of the wire format.</summary>
internal enum QueryFilterType : byte
{
    Node = 0,
    Tag = 1,
}

/// <summary>A response to relay. The inner message is forwarded to the destination unchanged.</summary>
/// <param name="DestAddr">
/// The destination address. Its port is an int on the wire, and a value above 65535 makes the address invalid.
/// </param>
/// <param name="DestName">The name of the destination node.</param>
/// <param name="Inner">The Serf type byte and body.</param>
internal readonly record struct Relay(GossipAddress DestAddr, ReadOnlyMemory<byte> DestName, ReadOnlyMemory<byte> Inner);

/// <param name="Key">The key, or empty for a list operation.</param>
internal readonly record struct SerfKeyRequest(ReadOnlyMemory<byte> Key);

/// <param name="Result">False if the operation failed.</param>
/// <param name="Message">The error message, or an informational message.</param>
/// <param name="Keys">The keys in base64, primary first. An empty list is encoded as nil.</param>
/// <param name="PrimaryKey">The primary key in base64. Empty except for a list operation.</param>
internal readonly record struct SerfKeyResponse(
    bool Result,
    ReadOnlyMemory<byte> Message,
    ReadOnlyMemory<ReadOnlyMemory<byte>> Keys,
    ReadOnlyMemory<byte> PrimaryKey);

/// <summary>A member's response to a name conflict query: its record of the contested name.</summary>
/// <param name="IsKnown">False for the nil response of a member that does not know the name.</param>
/// <param name="Meta">The tags, encoded as node metadata. On the wire, this message has them as a string map.</param>
/// <param name="Status">The numeric value of <see cref="Membership.MemberStatus"/>.</param>
internal readonly record struct ConflictResponse(
    bool IsKnown,
    ReadOnlyMemory<byte> Name,
    GossipAddress Addr,
    ReadOnlyMemory<byte> Meta,
    int Status,
    VersionVector Vsn);
