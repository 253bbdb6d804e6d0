using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using Consul.Fast.Net.MsgPack;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.Commands;

/// <summary>
/// Encodes and decodes commands in the wire format: the message type byte followed by one msgpack map. Decoders take the body without the
/// type byte, return false for malformed input and never allocate more than a small multiple of the input size. The same maps, without the
/// type byte, are the bodies of the corresponding RPCs.
/// </summary>
public static class CommandCodec
{
    /// <summary>Flag in the type byte: servers that do not know the type skip the entry.</summary>
    internal const byte IgnoreUnknown = 0x80;

    public static void Encode(RegisterRequest request, IBufferWriter<byte> output) =>
        RegisterRequestCodec.Write(Start(CommandType.Register, output), request);

    public static void Encode(DeregisterRequest request, IBufferWriter<byte> output) =>
        DeregisterRequestCodec.Write(Start(CommandType.Deregister, output), request);

    public static void Encode(KvsRequest request, IBufferWriter<byte> output) =>
        KvsRequestCodec.Write(Start(CommandType.Kvs, output), request);

    public static void Encode(SessionRequest request, IBufferWriter<byte> output) =>
        SessionRequestCodec.Write(Start(CommandType.Session, output), request);

    public static void Encode(TombstoneRequest request, IBufferWriter<byte> output) =>
        TombstoneRequestCodec.Write(Start(CommandType.Tombstone, output), request);

    public static void Encode(AutopilotRequest request, IBufferWriter<byte> output) =>
        AutopilotRequestCodec.Write(Start(CommandType.Autopilot, output), request);

    public static void Encode(SystemMetadataRequest request, IBufferWriter<byte> output) =>
        SystemMetadataRequestCodec.Write(Start(CommandType.SystemMetadata, output), request);

    public static void Encode(PreparedQueryRequest request, IBufferWriter<byte> output) =>
        PreparedQueryRequestCodec.Write(Start(CommandType.PreparedQuery, output), request);

    public static void Encode(TxnRequest request, IBufferWriter<byte> output) =>
        TxnRequestCodec.Write(Start(CommandType.Txn, output), request);

    public static void Encode(CARequest request, IBufferWriter<byte> output) =>
        CARequestCodec.Write(Start(CommandType.ConnectCa, output), request);

    /// <summary>Encodes the command with the flag that lets servers skip an unknown type.</summary>
    public static void Encode(CALeafRequest request, IBufferWriter<byte> output) =>
        CALeafRequestCodec.Write(Start(CommandType.ConnectCaLeaf, output, IgnoreUnknown), request);

    public static void Encode(ConfigEntryRequest request, IBufferWriter<byte> output) =>
        ConfigEntryRequestCodec.Write(Start(CommandType.ConfigEntry, output), request);

    public static void Encode(IntentionRequest request, IBufferWriter<byte> output) =>
        IntentionRequestCodec.Write(Start(CommandType.Intention, output), request);

    public static void Encode(FederationStateRequest request, IBufferWriter<byte> output) =>
        FederationStateRequestCodec.Write(Start(CommandType.FederationState, output), request);

    /// <summary>Encodes a batch of coordinates with the flag that lets servers skip an unknown type.</summary>
    public static void Encode(IReadOnlyList<Coordinate> batch, IBufferWriter<byte> output) =>
        MsgPackCollections.WriteList(Start(CommandType.CoordinateBatch, output, IgnoreUnknown), batch, CoordinateCodec.Write);

    /// <summary>Encodes a command that changes nothing, for an envelope that only retains a reply.</summary>
    public static void EncodeNoOp(IBufferWriter<byte> output) => Start(CommandType.NoOp, output, IgnoreUnknown);

    public static bool TryDecode(ReadOnlySpan<byte> body, [NotNullWhen(true)] out RegisterRequest? request) =>
        TryDecode(body, RegisterRequestCodec.Read, out request);

    public static bool TryDecode(ReadOnlySpan<byte> body, [NotNullWhen(true)] out DeregisterRequest? request) =>
        TryDecode(body, DeregisterRequestCodec.Read, out request);

    public static bool TryDecode(ReadOnlySpan<byte> body, [NotNullWhen(true)] out KvsRequest? request) =>
        TryDecode(body, KvsRequestCodec.Read, out request);

    public static bool TryDecode(ReadOnlySpan<byte> body, [NotNullWhen(true)] out SessionRequest? request) =>
        TryDecode(body, SessionRequestCodec.Read, out request);

    public static bool TryDecode(ReadOnlySpan<byte> body, [NotNullWhen(true)] out TombstoneRequest? request) =>
        TryDecode(body, TombstoneRequestCodec.Read, out request);

    public static bool TryDecode(ReadOnlySpan<byte> body, [NotNullWhen(true)] out AutopilotRequest? request) =>
        TryDecode(body, AutopilotRequestCodec.Read, out request);

    public static bool TryDecode(ReadOnlySpan<byte> body, [NotNullWhen(true)] out TxnRequest? request) =>
        TryDecode(body, TxnRequestCodec.Read, out request);

    internal static bool TryDecode<T>(
        ReadOnlySpan<byte> body, MsgPackCollections.ItemReader<T> read, [NotNullWhen(true)] out T? request)
        where T : class
    {
        var reader = new MsgPackReader(body);
        request = read(ref reader);
        return !reader.Failed;
    }

    /// <summary>Writes the type byte; the body follows.</summary>
    internal static MsgPackWriter Start(CommandType type, IBufferWriter<byte> output, byte flags = 0)
    {
        output.GetSpan(1)[0] = (byte)((byte)type | flags);
        output.Advance(1);
        return new MsgPackWriter(output);
    }
}
