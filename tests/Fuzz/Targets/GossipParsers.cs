using Consul.Fast.Gossip.Core.Messages;
using Consul.Fast.Gossip.Wire;
using Consul.Fast.Gossip.Wire.Lzw;
using Consul.Fast.Gossip.Wire.Packets;
using Consul.Fast.Gossip.Wire.Streams;

namespace Consul.Fast.Fuzz.Targets;

/// <summary>Reads an input as a gossip datagram, as a stream and as a single message, without encryption.</summary>
internal static class GossipParsers
{
    private static readonly WireSettings Settings = new();
    private static readonly PacketReader Packets = new(Settings, cipher: null);
    private static readonly LzwEncoder Encoder = new();
    private static readonly LzwDecoder Decoder = new();

    public static void Decode(byte[] input)
    {
        foreach (byte[] message in Unpack(input).Append(input))
        {
            DecodeMessage(message);
            // A Serf message follows the type of a user message.
            if (message.Length > 1) DecodeMessage(message.AsMemory(1));
        }

        byte[] compressed = new byte[(2 * input.Length) + 16], expanded = new byte[input.Length];
        Decoder.Decode(input, compressed, out _);
        int length = Encoder.Encode(input, compressed);
        Assert.Equal(LzwStatus.Done, Decoder.Decode(compressed.AsSpan(0, length), expanded, out _));
        Assert.True(expanded.AsSpan().SequenceEqual(input), "LZW changed the data");
    }

    /// <summary>The vectors, and the messages in them, which checksums and compression would protect from mutations.</summary>
    public static IEnumerable<byte[]> ReadSeeds() =>
        TestData.ReadHexBlocks("tests/Gossip.Tests/Vectors", "*.hex").SelectMany(static vector => Unpack(vector).Append(vector));

    private static List<byte[]> Unpack(byte[] input)
    {
        var messages = new List<byte[]>();
        if (Packets.Open(input.ToArray()) == PacketStatus.Open)
        {
            while (Packets.TryNext(out PacketMessage message)) messages.Add(message.Bytes.ToArray());
        }

        using var stream = new StreamMessageReader(Settings, cipher: null, isReply: false);
        stream.Append(input.AsSpan(0, input.Length / 2));
        stream.Append(input.AsSpan(input.Length / 2));
        if (stream.End() == StreamStatus.Complete) messages.Add(stream.Message.ToArray());
        return messages;
    }

    private static void DecodeMessage(ReadOnlyMemory<byte> message)
    {
        var scratch = new DecodeScratch();
        SwimDecoder.TryDecode(message, out Ping _);
        SwimDecoder.TryDecode(message, out IndirectPing _);
        SwimDecoder.TryDecode(message, out AckResp _);
        SwimDecoder.TryDecode(message, out NackResp _);
        SwimDecoder.TryDecode(message, out ErrResp _);
        SwimDecoder.TryDecode(message, out Suspect _);
        SwimDecoder.TryDecode(message, out Dead _);
        SwimDecoder.TryDecode(message, out Alive _);
        PushPullDecoder.TryDecode(message, scratch, out PushPullState _);
        PushPullDecoder.TryDecode(message, scratch, out SerfPushPull _);
        SerfDecoder.TryDecode(message, out LeaveIntent _);
        SerfDecoder.TryDecode(message, out JoinIntent _);
        SerfDecoder.TryDecode(message, out SerfUserEvent _);
        SerfDecoder.TryDecode(message, scratch, out Query _);
        SerfDecoder.TryDecode(message, out QueryResponse _);
        SerfDecoder.TryDecode(message, out Relay _);
        SerfDecoder.TryDecode(message, out SerfKeyRequest _);
        SerfDecoder.TryDecode(message, out SerfKeyResponse _);
        SerfDecoder.TryDecode(message, out ConflictResponse _);
        SerfDecoder.TryDecodeFilter(message, out _);
        SerfDecoder.TryDecodePingPayload(message.Span, out _);
        TagCodec.TryFind(message, "role"u8, out _);
        ConsulEventPayload.Decode(message);
    }
}
