using System.Net;
using System.Text;
using System.Text.Json;
using System.Text.Unicode;
using Consul.Fast.Net.MsgPack;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.Inspection;

/// <summary>
/// Converts a snapshot record to JSON without its codec, so that unknown records and fields appear too. Consul encodes text, bytes and
/// times alike, so they are distinguished by field name and content. The records of peerings are protobuf, and show only their known
/// fields, without the secrets.
/// </summary>
public static class RawRecordJson
{
    /// <summary>Bounds the recursion, and stays below the default limit of a JSON writer.</summary>
    private const int DepthMax = 500;

    /// <exception cref="InvalidDataException">The record is malformed or nested too deeply.</exception>
    public static void Write(Utf8JsonWriter json, CommandType type, ReadOnlySpan<byte> record)
    {
        ArgumentNullException.ThrowIfNull(json);
        var reader = new MsgPackReader(ProtobufRecords.ToMsgPack(type, record, hidesSecrets: true));
        if (type == CommandType.ConfigEntry)
        {
            // The request follows its kind inside a byte string; see ConfigEntryRequestCodec.
            reader = new MsgPackReader(reader.ReadBytesInPlace(out _));
            reader.Skip();
        }

        WriteValue(json, type, "", ref reader);
    }

    private static void WriteValue(Utf8JsonWriter json, CommandType type, string field, ref MsgPackReader reader)
    {
        if (json.CurrentDepth > DepthMax) throw new InvalidDataException($"a record of type {(int)type} is nested too deeply");
        switch (reader.Peek())
        {
            case MsgPackKind.Map:
                json.WriteStartObject();
                for (int left = reader.ReadMapHeader(); left > 0; left--)
                {
                    string key = ReadKey(ref reader);
                    json.WritePropertyName(key);
                    WriteValue(json, type, key, ref reader);
                }

                json.WriteEndObject();
                break;
            case MsgPackKind.Array:
                json.WriteStartArray();
                for (int left = reader.ReadArrayHeader(); left > 0; left--) WriteValue(json, type, field, ref reader);
                json.WriteEndArray();
                break;
            case MsgPackKind.Raw or MsgPackKind.Bin:
                WriteBytes(json, type, field, reader.ReadEncoded());
                break;
            default:
                WriteScalar(json, ref reader);
                break;
        }

        if (reader.Failed) throw new InvalidDataException($"a record of type {(int)type} cannot be decoded");
    }

    private static string ReadKey(ref MsgPackReader reader) => reader.Peek() switch
    {
        MsgPackKind.Raw or MsgPackKind.Bin => Encoding.UTF8.GetString(reader.ReadBytesInPlace(out _)),
        MsgPackKind.SignedInteger => FormattableString.Invariant($"{reader.ReadInt64()}"),
        _ => FormattableString.Invariant($"{reader.ReadUInt64()}"),
    };

    private static void WriteBytes(Utf8JsonWriter json, CommandType type, string field, ReadOnlySpan<byte> encoded)
    {
        ReadOnlySpan<byte> bytes = new MsgPackReader(encoded).ReadBytesInPlace(out _);
        MsgPackReader timeReader = new(encoded), inner = new(bytes);
        GoTime time = GoTimeCodec.Read(ref timeReader);
        switch ((type, field))
        {
            case (CommandType.ConfigEntry, "Entry") when inner.Peek() == MsgPackKind.Map:
                WriteValue(json, type, "", ref inner);
                break;
            case (_, "IP") when (int)type is 32 or 33 && bytes.Length is 4 or 16:
                var address = new IPAddress(bytes);
                json.WriteStringValue((address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address).ToString());
                break;
            case (CommandType.Kvs or CommandType.WriteResult or CommandType.KvVersion, "Value"):
            case (CommandType.ChunkingState, "Data") or (_, ""):
                json.WriteBase64StringValue(bytes);
                break;
            default:
                if (!timeReader.Failed) json.WriteStringValue(time.ToString());
                else if (Utf8.IsValid(bytes)) json.WriteStringValue(bytes);
                else json.WriteBase64StringValue(bytes);
                break;
        }
    }

    private static void WriteScalar(Utf8JsonWriter json, ref MsgPackReader reader)
    {
        switch (reader.Peek())
        {
            case MsgPackKind.Nil:
                reader.TryReadNil();
                json.WriteNullValue();
                break;
            case MsgPackKind.Bool:
                json.WriteBooleanValue(reader.ReadBool());
                break;
            case MsgPackKind.SignedInteger:
                json.WriteNumberValue(reader.ReadInt64());
                break;
            case MsgPackKind.UnsignedInteger:
                json.WriteNumberValue(reader.ReadUInt64());
                break;
            case MsgPackKind.Float:
                double number = reader.ReadFloat64();
                if (double.IsFinite(number)) json.WriteNumberValue(number);
                else json.WriteStringValue(FormattableString.Invariant($"{number}"));
                break;
            default:
                json.WriteBase64StringValue(reader.ReadEncoded());
                break;
        }
    }
}
