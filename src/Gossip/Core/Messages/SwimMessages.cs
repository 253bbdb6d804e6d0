namespace Consul.Fast.Gossip.Core.Messages;

// The bodies of memberlist messages. Strings stay UTF-8 as received, and names are compared as bytes. All memory is borrowed: it is valid
// only during the call that the message is passed to, and must be copied to be retained. Message equality compares memory references, not
// their contents.

/// <summary>A probe of a node, sent as a packet or over a stream.</summary>
/// <param name="SeqNo">The sequence number, echoed in the ack.</param>
/// <param name="Node">The target's name, or empty to accept any receiver.</param>
/// <param name="Source">The address to send the ack to. Empty in messages from older peers.</param>
/// <param name="SourceNode">The sender's name.</param>
internal readonly record struct Ping(uint SeqNo, ReadOnlyMemory<byte> Node, GossipAddress Source, ReadOnlyMemory<byte> SourceNode);

/// <summary>Requests that the receiver probe a node on behalf of the sender.</summary>
/// <param name="SeqNo">The requester's sequence number, echoed in the ack or nack.</param>
/// <param name="Target">The address of the node to probe. Port 0 means the receiver's own bind port.</param>
/// <param name="Node">The name of the node to probe.</param>
/// <param name="Nack">Whether the requester wants a nack if the target does not respond.</param>
/// <param name="Source">The address to send the response to. Empty in messages from older peers.</param>
/// <param name="SourceNode">The requester's name.</param>
internal readonly record struct IndirectPing(
    uint SeqNo,
    GossipAddress Target,
    ReadOnlyMemory<byte> Node,
    bool Nack,
    GossipAddress Source,
    ReadOnlyMemory<byte> SourceNode);

/// <param name="Payload">The sender's version byte and coordinate. An empty payload is encoded as nil.</param>
internal readonly record struct AckResp(uint SeqNo, ReadOnlyMemory<byte> Payload);

/// <summary>The response to an indirect ping when the intermediary is working but the target did not ack.</summary>
internal readonly record struct NackResp(uint SeqNo);

/// <summary>An error response on a stream.</summary>
/// <param name="Error">The error message, for the operator.</param>
internal readonly record struct ErrResp(ReadOnlyMemory<byte> Error);

/// <param name="Node">The suspected node.</param>
/// <param name="From">The node that suspects it.</param>
internal readonly record struct Suspect(uint Incarnation, ReadOnlyMemory<byte> Node, ReadOnlyMemory<byte> From);

/// <param name="Addr">The node's address and port.</param>
/// <param name="Meta">The encoded tags, at most <see cref="MetaMax"/> bytes.</param>
internal readonly record struct Alive(
    uint Incarnation,
    ReadOnlyMemory<byte> Node,
    GossipAddress Addr,
    ReadOnlyMemory<byte> Meta,
    VersionVector Vsn)
{
    public const int MetaMax = 512;
}

/// <summary>Declares a node dead. If <paramref name="From"/> equals <paramref name="Node"/>, the node left gracefully.</summary>
internal readonly record struct Dead(uint Incarnation, ReadOnlyMemory<byte> Node, ReadOnlyMemory<byte> From);

/// <summary>The header of a push/pull. The node states and the user state follow it on the stream.</summary>
/// <param name="Nodes">The number of node states.</param>
/// <param name="UserStateLen">The length of the user state in bytes.</param>
/// <param name="Join">True for a join, and false for a periodic push/pull.</param>
internal readonly record struct PushPullHeader(int Nodes, int UserStateLen, bool Join);

/// <summary>One node's state in a push/pull.</summary>
/// <param name="Addr">Port 0 means the receiver's own bind port.</param>
internal readonly record struct PushNodeState(
    ReadOnlyMemory<byte> Name,
    GossipAddress Addr,
    ReadOnlyMemory<byte> Meta,
    uint Incarnation,
    NodeState State,
    VersionVector Vsn);

/// <summary>The header of a user message on a stream.</summary>
internal readonly record struct UserMsgHeader(int UserMsgLen);
