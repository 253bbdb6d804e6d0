using System.Text;
using Consul.Fast.Net.MsgPack;

namespace Consul.Fast.Storage.Records;

/// <summary>
/// The msgpack codec for free-form maps. Raw, binary and extension values decode as strings, and integers preserve their signedness.
/// </summary>
public static class FreeMapCodec
{
    public static void Write(MsgPackWriter writer, FreeMap? map)
    {
        if (map is null)
        {
            writer.WriteNil();
            return;
        }

        for (var walk = new FreeMapWalk(map); walk.Next();)
        {
            if (walk.Key is { } key) writer.WriteString(key);
            if (walk.Part == FreeMapPart.MapBegin) writer.WriteMapHeader(walk.Count);
            else if (walk.Part == FreeMapPart.ListBegin) writer.WriteArrayHeader(walk.Count);
            else if (walk.Part == FreeMapPart.Scalar) WriteScalar(writer, walk.Value);
        }
    }

    public static FreeMap? Read(ref MsgPackReader reader)
    {
        int count = reader.ReadMapHeader();
        if (count < 0) return null;
        var builder = new FreeMapBuilder();
        builder.BeginMap(count);
        while (true)
        {
            if (builder.IsFull || reader.Failed)
            {
                if (builder.End() is { } map) return map;
                continue;
            }

            if (builder.IsInMap) builder.Key(reader.ReadString());
            MsgPackKind kind = reader.Peek();
            if (kind == MsgPackKind.Map) builder.BeginMap(reader.ReadMapHeader());
            else if (kind == MsgPackKind.Array) builder.BeginList(reader.ReadArrayHeader());
            else builder.Add(ReadScalar(ref reader, kind));
        }
    }

    private static void WriteScalar(MsgPackWriter writer, object? value)
    {
        switch (value)
        {
            case null:
                writer.WriteNil();
                break;
            case bool flag:
                writer.WriteBool(flag);
                break;
            case long number:
                writer.WriteInt64(number);
                break;
            case ulong number:
                writer.WriteUInt64(number);
                break;
            case double number:
                writer.WriteFloat64(number);
                break;
            case string text:
                writer.WriteString(text);
                break;
            default:
                throw new InvalidOperationException($"A free-form map cannot hold a {value.GetType().Name}.");
        }
    }

    private static object? ReadScalar(ref MsgPackReader reader, MsgPackKind kind)
    {
        switch (kind)
        {
            case MsgPackKind.Nil:
                reader.TryReadNil();
                return null;
            case MsgPackKind.Bool:
                return reader.ReadBool();
            case MsgPackKind.SignedInteger:
                return reader.ReadInt64();
            case MsgPackKind.UnsignedInteger:
                return reader.ReadUInt64();
            case MsgPackKind.Float:
                return reader.ReadFloat64();
            case MsgPackKind.Raw:
                return reader.ReadString();
            case MsgPackKind.Bin:
                return Encoding.UTF8.GetString(reader.ReadBytesInPlace(out _));
            case MsgPackKind.Extension:
                return Encoding.UTF8.GetString(reader.ReadExtensionInPlace());
            default:
                reader.Fail();
                return null;
        }
    }
}
