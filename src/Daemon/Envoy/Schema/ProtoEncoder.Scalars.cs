using System.Buffers.Binary;
using System.Buffers.Text;
using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Envoy.Schema;

internal sealed partial class ProtoEncoder
{
    private const int Fixed32WireType = 5;

    /// <param name="keepDefault">Writes a zero or empty value too, because its presence is significant.</param>
    private void WriteScalar(int number, ProtoField field, JsonNode? value, bool keepDefault)
    {
        switch (field.TypeName)
        {
            case "string":
                string text = AsText(value);
                if (keepDefault || text.Length > 0) _writer.WriteItem(number, text);
                break;
            case "bytes":
                byte[] bytes = AsBytes(value);
                if (keepDefault || bytes.Length > 0) _writer.WriteBytes(number, bytes);
                break;
            case "double" or "float":
                double real = AsReal(value);
                if (!keepDefault && real == 0) break;
                if (field.TypeName == "double") _writer.WriteFloat(number, real);
                else WriteSingle(number, (float)real);
                break;
            default:
                ulong varint = AsVarint(field, value);
                if (keepDefault || varint != 0) _writer.WriteVariant(number, varint);
                break;
        }
    }

    private void WriteSingle(int number, float value)
    {
        int tag = (number << 3) | Fixed32WireType;
        for (; tag >= 0x80; tag >>= 7) _writer.WriteRaw([(byte)(tag | 0x80)]);
        Span<byte> rest = [(byte)tag, 0, 0, 0, 0];
        BinaryPrimitives.WriteSingleLittleEndian(rest[1..], value);
        _writer.WriteRaw(rest);
    }

    private ulong AsVarint(ProtoField field, JsonNode? value) => field.TypeName switch
    {
        "bool" => bool.TryParse(GetLiteral(value), out bool flag) ? flag ? 1UL : 0 : throw Error("expected true or false"),
        "int32" => AsInteger(value, int.MinValue, int.MaxValue),
        "int64" => AsInteger(value, long.MinValue, long.MaxValue),
        "uint32" => AsInteger(value, 0, uint.MaxValue),
        "uint64" => AsInteger(value, 0, ulong.MaxValue),
        _ when field.Type?.EnumValues is not { } => throw Error($"type {field.TypeName} is not supported"),
        _ when value?.GetValueKind() == JsonValueKind.Number => AsInteger(value, int.MinValue, int.MaxValue),
        _ => field.Type.EnumValues.TryGetValue(AsText(value), out int known)
            ? (ulong)known
            : throw Error($"unknown value {GoText.Quote(AsText(value))}; expected one of {string.Join(", ", field.Type.EnumValues.Keys)}"),
    };

    private ulong AsInteger(JsonNode? value, long min, ulong max)
    {
        Int128 integer;
        if (value is JsonValue small && small.TryGetValue(out int int32)) integer = int32;
        else if (value is JsonValue large && large.TryGetValue(out long int64)) integer = int64;
        else if (!Int128.TryParse(GetLiteral(value), NumberStyles.Float, CultureInfo.InvariantCulture, out integer))
            throw Error("expected an integer");
        return integer >= min && integer <= max ? (ulong)integer : throw Error($"{integer} is not between {min} and {max}");
    }

    private double AsReal(JsonNode? value) =>
        double.TryParse(GetLiteral(value), NumberStyles.Float, CultureInfo.InvariantCulture, out double real) && double.IsFinite(real)
            ? real
            : throw Error("expected a finite number");

    private string AsText(JsonNode? value) =>
        value is JsonValue scalar && scalar.TryGetValue(out string? text) ? text : throw Error("expected a string");

    /// <summary>Accepts both base64 alphabets, with or without padding.</summary>
    private byte[] AsBytes(JsonNode? value)
    {
        string text = AsText(value).Replace('+', '-').Replace('/', '_');
        return Base64Url.IsValid(text) ? Base64Url.DecodeFromChars(text) : throw Error("expected base64");
    }

    /// <summary>Returns the text of a scalar without quotes, because proto3 JSON allows numbers in strings.</summary>
    private static string? GetLiteral(JsonNode? value) => (value as JsonValue)?.GetValueKind() switch
    {
        null => null,
        JsonValueKind.True => "true",
        JsonValueKind.False => "false",
        _ => value.ToString(),
    };
}
