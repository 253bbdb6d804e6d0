using System.Buffers;
using Consul.Fast.Gossip.Core.Messages;

namespace Consul.Fast.Gossip.Wire;

/// <summary>Implements the core's codec with the memberlist and Serf wire format. Stateless and thread safe.</summary>
internal sealed class GossipCodec : IGossipCodec
{
    public static readonly GossipCodec Instance = new();

    private GossipCodec()
    {
    }

    public int Size(in Ping message) => WireSize.Measure(message);

    public int Size(in AckResp message) => WireSize.Measure(message);

    public int Size(in Suspect message) => WireSize.Measure(message);

    public int Size(in Alive message) => WireSize.Measure(message);

    public int Size(in Dead message) => WireSize.Measure(message);

    public void Encode(in LeaveIntent message, IBufferWriter<byte> output) => SerfEncoder.Encode(message, output);

    public void Encode(in JoinIntent message, IBufferWriter<byte> output) => SerfEncoder.Encode(message, output);

    public void Encode(in SerfUserEvent message, IBufferWriter<byte> output) => SerfEncoder.Encode(message, output);

    public void Encode(in Query message, IBufferWriter<byte> output) => SerfEncoder.Encode(message, output);

    public void Encode(in QueryResponse message, IBufferWriter<byte> output) => SerfEncoder.Encode(message, output);

    public void Encode(in Relay message, IBufferWriter<byte> output) => SerfEncoder.Encode(message, output);

    public void Encode(in SerfKeyRequest message, IBufferWriter<byte> output) => SerfEncoder.Encode(message, output);

    public void Encode(in SerfKeyResponse message, IBufferWriter<byte> output) => SerfEncoder.Encode(message, output);

    public void Encode(in ConflictResponse message, IBufferWriter<byte> output) => SerfEncoder.Encode(message, output);

    public void EncodeFilter(ReadOnlySpan<ReadOnlyMemory<byte>> nodes, IBufferWriter<byte> output) =>
        SerfEncoder.EncodeFilter(nodes, output);

    public void EncodeFilter(ReadOnlySpan<byte> tag, ReadOnlySpan<byte> expression, IBufferWriter<byte> output) =>
        SerfEncoder.EncodeFilter(tag, expression, output);

    public void EncodePingPayload(in VivaldiCoordinate coordinate, IBufferWriter<byte> output) =>
        SerfEncoder.EncodePingPayload(coordinate, output);

    public bool TryDecodePingPayload(ReadOnlySpan<byte> payload, out VivaldiCoordinate coordinate) =>
        SerfDecoder.TryDecodePingPayload(payload, out coordinate);

    public bool TryDecodeFilter(ReadOnlyMemory<byte> filter, out QueryFilter decoded) =>
        SerfDecoder.TryDecodeFilter(filter, out decoded);

    public bool TryDecode(ReadOnlyMemory<byte> message, out SerfKeyRequest decoded) => SerfDecoder.TryDecode(message, out decoded);

    public bool TryDecode(ReadOnlyMemory<byte> message, out SerfKeyResponse decoded) => SerfDecoder.TryDecode(message, out decoded);

    public bool TryDecode(ReadOnlyMemory<byte> message, out ConflictResponse decoded) => SerfDecoder.TryDecode(message, out decoded);

    public bool TryFindTag(ReadOnlyMemory<byte> meta, ReadOnlySpan<byte> tag, out ReadOnlyMemory<byte> value) =>
        TagCodec.TryFind(meta, tag, out value);
}
