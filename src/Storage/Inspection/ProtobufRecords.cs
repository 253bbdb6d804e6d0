using System.Buffers;
using Consul.Fast.Net.MsgPack;
using Consul.Fast.Net.Protobuf;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.Inspection;

/// <summary>Converts the snapshot records of peerings from protobuf to msgpack, which names its fields.</summary>
internal static class ProtobufRecords
{
    private const string Hidden = "<hidden>";

    /// <summary>Returns a record of any other type unchanged.</summary>
    /// <param name="hidesSecrets">Replaces each peering secret with a placeholder.</param>
    /// <exception cref="InvalidDataException">The record is malformed.</exception>
    public static ReadOnlySpan<byte> ToMsgPack(CommandType type, ReadOnlySpan<byte> record, bool hidesSecrets)
    {
        if (type is not (CommandType.PeeringWrite or CommandType.TrustBundleWrite or CommandType.PeeringSecrets)) return record;
        var wrapper = new MsgPackReader(record);
        var reader = new ProtobufReader(wrapper.ReadBytesInPlace(out _));
        var output = new ArrayBufferWriter<byte>();
        var writer = new MsgPackWriter(output);
        if (type == CommandType.PeeringWrite) ClusterPeeringCodec.Write(writer, ClusterPeeringProtobuf.Read(ref reader));
        else if (type == CommandType.TrustBundleWrite) PeeringTrustBundleCodec.Write(writer, PeeringTrustBundleProtobuf.Read(ref reader));
        else PrintedSecretsCodec.Write(writer, ToPrinted(PeeringSecretsProtobuf.Read(ref reader), hidesSecrets));
        return wrapper.Failed || reader.Failed
            ? throw new InvalidDataException($"a record of type {(int)type} cannot be decoded") : output.WrittenSpan;
    }

    private static PrintedSecrets ToPrinted(PeeringSecrets secrets, bool hidesSecrets)
    {
        return new()
        {
            PeeringId = secrets.PeeringId,
            Establishment = Print(secrets.Establishment),
            Active = Print(secrets.Active),
            Pending = Print(secrets.Pending),
        };

        string Print(string secret) => hidesSecrets && secret.Length > 0 ? Hidden : secret;
    }
}

/// <summary>The msgpack form of <see cref="PeeringSecrets"/>, which has no generated codec so that no response can include it.</summary>
[ConsulStruct]
internal sealed record PrintedSecrets
{
    [Field("PeerID")]
    public string PeeringId { get; init; } = "";

    public string Establishment { get; init; } = "";

    public string Active { get; init; } = "";

    public string Pending { get; init; } = "";
}
