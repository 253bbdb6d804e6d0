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
        else WriteSecrets(writer, PeeringSecretsProtobuf.Read(ref reader), hidesSecrets);
        return wrapper.Failed || reader.Failed
            ? throw new InvalidDataException($"a record of type {(int)type} cannot be decoded") : output.WrittenSpan;
    }

    private static void WriteSecrets(MsgPackWriter writer, PeeringSecrets secrets, bool hidesSecrets)
    {
        (string Key, string Value)[] fields =
            [("Establishment", secrets.Establishment), ("Active", secrets.Active), ("Pending", secrets.Pending)];
        writer.WriteMapHeader(1 + fields.Length);
        writer.WriteKey("PeerID"u8);
        writer.WriteString(secrets.PeeringId);
        foreach ((string key, string value) in fields)
        {
            writer.WriteString(key);
            writer.WriteString(hidesSecrets && value.Length > 0 ? Hidden : value);
        }
    }
}
