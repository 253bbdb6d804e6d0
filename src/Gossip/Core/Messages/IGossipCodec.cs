using System.Buffers;

namespace Consul.Fast.Gossip.Core.Messages;

/// <summary>
/// The encoding operations that the core needs: message sizes for filling packets, Serf messages that are queued or nested as bytes, and
/// nested payloads. The methods are stateless, and never throw on malformed input from a peer. Called on the loop that owns the core.
/// </summary>
/// <remarks>Every size and every encoded message includes its type byte.</remarks>
internal interface IGossipCodec
{
    int Size(in Ping message);

    int Size(in AckResp message);

    int Size(in Suspect message);

    int Size(in Alive message);

    int Size(in Dead message);

    void Encode(in LeaveIntent message, IBufferWriter<byte> output);

    void Encode(in JoinIntent message, IBufferWriter<byte> output);

    void Encode(in SerfUserEvent message, IBufferWriter<byte> output);

    void Encode(in Query message, IBufferWriter<byte> output);

    void Encode(in QueryResponse message, IBufferWriter<byte> output);

    void Encode(in Relay message, IBufferWriter<byte> output);

    void Encode(in SerfKeyRequest message, IBufferWriter<byte> output);

    void Encode(in SerfKeyResponse message, IBufferWriter<byte> output);

    void Encode(in ConflictResponse message, IBufferWriter<byte> output);

    /// <summary>Encodes a node name filter: a type byte and an array.</summary>
    void EncodeFilter(ReadOnlySpan<ReadOnlyMemory<byte>> nodes, IBufferWriter<byte> output);

    /// <summary>Encodes a tag expression filter: a type byte and a struct.</summary>
    void EncodeFilter(ReadOnlySpan<byte> tag, ReadOnlySpan<byte> expression, IBufferWriter<byte> output);

    /// <summary>Encodes an ack's payload: a version byte and the coordinate.</summary>
    void EncodePingPayload(in VivaldiCoordinate coordinate, IBufferWriter<byte> output);

    /// <summary>
    /// Decodes an ack's payload. Returns false if it is empty or malformed, or has a different version or dimensionality.
    /// </summary>
    bool TryDecodePingPayload(ReadOnlySpan<byte> payload, out VivaldiCoordinate coordinate);

    /// <summary>Decodes a query filter. Returns false for unknown types and malformed filters, which match no node. May allocate.</summary>
    bool TryDecodeFilter(ReadOnlyMemory<byte> filter, out QueryFilter decoded);

    /// <param name="message">The type byte and body.</param>
    bool TryDecode(ReadOnlyMemory<byte> message, out SerfKeyRequest decoded);

    bool TryDecode(ReadOnlyMemory<byte> message, out SerfKeyResponse decoded);

    bool TryDecode(ReadOnlyMemory<byte> message, out ConflictResponse decoded);

    /// <summary>Finds a tag's value in encoded metadata. Returns false if the tag is absent or the metadata is malformed.</summary>
    bool TryFindTag(ReadOnlyMemory<byte> meta, ReadOnlySpan<byte> tag, out ReadOnlyMemory<byte> value);
}
