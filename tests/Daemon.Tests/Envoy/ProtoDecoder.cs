using System.Buffers.Binary;
using System.Text;
using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Envoy.Schema;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Tests.Envoy;

/// <summary>
/// Decodes Envoy's messages to proto3 JSON in snake case, with enums by name, 64-bit integers as numbers, and only the fields that were
/// encoded. Unknown fields fail the test.
/// </summary>
internal static class ProtoDecoder
{
    public static JsonObject Decode(string message, ReadOnlySpan<byte> encoded)
    {
        // Parsing makes the values readable as any numeric type.
        return JsonNode.Parse(DecodeFields(ProtoType.Get(message), encoded).ToJsonString())!.AsObject();
    }

    /// <summary>Returns the JSON as <see cref="Decode"/> would return it.</summary>
    public static JsonObject Canonicalize(string message, JsonObject json) => Decode(message, ProtoJson.Encode(message, json));

    private static JsonObject DecodeFields(ProtoType type, ReadOnlySpan<byte> encoded)
    {
        var json = new JsonObject();
        foreach (WireField wire in Split(encoded).OrderBy(static wire => wire.Number))
        {
            ProtoField field = type.Fields.FirstOrDefault(known => known.Number == wire.Number)
                ?? throw new InvalidDataException($"{type.Name} has no field {wire.Number}");
            if (field.MapKey is { } key)
            {
                List<WireField> entry = Split(wire.Bytes);
                (json[field.Name] ??= new JsonObject())[DecodeValue(key, Find(entry, 1))!.ToString()] = DecodeValue(field, Find(entry, 2));
            }
            else if (field.IsList)
            {
                JsonArray items = (json[field.Name] ??= new JsonArray()).AsArray();
                foreach (WireField item in Unpack(field, wire)) items.Add(DecodeValue(field, item));
            }
            else
            {
                json[field.Name] = DecodeValue(field, wire);
            }
        }

        return json;
    }

    private static JsonNode? DecodeValue(ProtoField field, WireField wire) => field.TypeName switch
    {
        "string" => Encoding.UTF8.GetString(wire.Bytes),
        "bytes" => Convert.ToBase64String(wire.Bytes),
        "bool" => wire.Bits != 0,
        "int32" or "int64" => (long)wire.Bits,
        "uint32" or "uint64" => wire.Bits,
        "double" => BitConverter.UInt64BitsToDouble(wire.Bits),
        "float" => BitConverter.UInt32BitsToSingle((uint)wire.Bits),
        _ when field.Type!.EnumValues is { } values => values.First(value => value.Value == (int)wire.Bits).Key,
        _ => DecodeMessage(field.Type, wire.Bytes),
    };

    private static JsonNode? DecodeMessage(ProtoType type, byte[] encoded)
    {
        List<WireField> fields = Split(encoded);
        switch (type.Name)
        {
            case ProtoType.Any:
                ProtoType inner = ProtoType.Get(ProtoType.ParseUrl(Encoding.UTF8.GetString(Find(fields, 1).Bytes)));
                JsonNode? value = DecodeMessage(inner, Find(fields, 2).Bytes);
                return ProtoJson.Any(inner.Name, inner.IsWellKnown ? new JsonObject { ["value"] = value } : value!.AsObject());
            case "google.protobuf.Duration":
                return ProtoJson.Duration(((long)Find(fields, 1).Bits * GoDuration.Second) + (long)Find(fields, 2).Bits);
            case "google.protobuf.Struct":
                return DecodeFields(type, encoded)["fields"]?.DeepClone() ?? new JsonObject();
            case "google.protobuf.ListValue":
                return DecodeFields(type, encoded)["values"]?.DeepClone() ?? new JsonArray();
            case "google.protobuf.Value":
                return fields[0].Number == 1 ? null : DecodeValue(type.Fields[fields[0].Number - 1], fields[0]);
            default:
                return type.IsWrapper ? DecodeValue(type.Fields[0], Find(fields, 1)) : DecodeFields(type, encoded);
        }
    }

    /// <summary>Go writes a list of integers or enums as one field.</summary>
    private static List<WireField> Unpack(ProtoField field, WireField wire)
    {
        if (wire.Bytes.Length == 0 || field.TypeName is "string" or "bytes" || field.Type is { EnumValues: null }) return [wire];
        var items = new List<WireField>();
        for (ReadOnlySpan<byte> rest = wire.Bytes; !rest.IsEmpty;) items.Add(new(wire.Number, TakeVarint(ref rest), []));
        return items;
    }

    private static WireField Find(List<WireField> fields, int number) => fields.Find(field => field.Number == number) ?? new(number, 0, []);

    private static List<WireField> Split(ReadOnlySpan<byte> rest)
    {
        var fields = new List<WireField>();
        while (!rest.IsEmpty)
        {
            ulong tag = TakeVarint(ref rest);
            int number = (int)(tag >> 3);
            fields.Add((tag & 7) switch
            {
                0 => new(number, TakeVarint(ref rest), []),
                1 => new(number, BinaryPrimitives.ReadUInt64LittleEndian(Take(8, ref rest)), []),
                2 => new(number, 0, Take((int)TakeVarint(ref rest), ref rest)),
                5 => new(number, BinaryPrimitives.ReadUInt32LittleEndian(Take(4, ref rest)), []),
                _ => throw new InvalidDataException($"field {number} has wire type {tag & 7}"),
            });
        }

        return fields;
    }

    private static byte[] Take(int count, ref ReadOnlySpan<byte> rest)
    {
        byte[] taken = rest[..count].ToArray();
        rest = rest[count..];
        return taken;
    }

    private static ulong TakeVarint(ref ReadOnlySpan<byte> rest)
    {
        ulong value = 0;
        for (int shift = 0; ; shift += 7)
        {
            byte next = Take(1, ref rest)[0];
            value |= (ulong)(next & 0x7f) << shift;
            if (next < 0x80) return value;
        }
    }

    private sealed record WireField(int Number, ulong Bits, byte[] Bytes);
}
