global using Field = System.Collections.Generic.KeyValuePair<string, object?>;
using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.Json;
using Consul.Fast.Net.MsgPack;

namespace Consul.Fast.Fuzz.Mutation;

/// <summary>
/// The common form of JSON and msgpack. A value is null, a boolean, a number, a string, an <c>object?[]</c> or a <c>Field[]</c>, and is
/// never modified. A string holds one byte per character (Latin-1), so that it need not be valid UTF-8.
/// </summary>
internal static class Tree
{
    private const int DepthMax = 48;

    public static byte[] ToBytes(string text) => Encoding.Latin1.GetBytes(text);

    public static string ToText(ReadOnlySpan<byte> bytes) => Encoding.Latin1.GetString(bytes);

    /// <summary>Converts an ordinary string to the bytes of its UTF-8 form.</summary>
    public static string FromUnicode(string text) => ToText(Encoding.UTF8.GetBytes(text));

    public static object? Get(this Field[] map, string key) => Array.Find(map, field => field.Key == key).Value;

    /// <summary>Reads consecutive msgpack values. Returns null if the bytes are anything else.</summary>
    public static object?[]? ReadMsgPack(ReadOnlySpan<byte> bytes)
    {
        var reader = new MsgPackReader(bytes);
        var values = new List<object?>();
        while (!reader.AtEnd && !reader.Failed) values.Add(Read(ref reader, depth: 0));
        return reader.Failed ? null : [.. values];
    }

    /// <summary>Reads consecutive msgpack values, and returns the maps among them.</summary>
    public static Field[][] ReadMaps(ReadOnlySpan<byte> bytes) => [.. (ReadMsgPack(bytes) ?? []).OfType<Field[]>()];

    public static byte[] WriteMsgPack(params IEnumerable<object?> values)
    {
        var output = new ArrayBufferWriter<byte>();
        foreach (object? value in values) Write(new MsgPackWriter(output), value);
        return output.WrittenSpan.ToArray();
    }

    /// <summary>Reads a JSON object or array. Returns null if the bytes are anything else.</summary>
    public static object? ReadJson(byte[] bytes)
    {
        if (bytes is not [(byte)'{' or (byte)'[', ..]) return null;
        try
        {
            using var document = JsonDocument.Parse(bytes);
            return Convert(document.RootElement);
        }
        catch (Exception ex) when (ex is JsonException or InvalidOperationException)
        {
            return null;
        }
    }

    public static string WriteJson(object? value) => value switch
    {
        null => "null",
        bool flag => flag ? "true" : "false",
        string text => $"\"{string.Concat(text.Select(static c => c is < ' ' or '"' or '\\' ? $"\\u{(int)c:x4}" : c.ToString()))}\"",
        Field[] map => $"{{{string.Join(',', map.Select(static field => $"{WriteJson(field.Key)}:{WriteJson(field.Value)}"))}}}",
        object?[] items => $"[{string.Join(',', items.Select(WriteJson))}]",
        _ => ((IFormattable)value).ToString(null, CultureInfo.InvariantCulture),
    };

    /// <summary>Returns a readable form of an input.</summary>
    public static string Describe(byte[] input) =>
        string.Join('\n', (ReadDocuments(input) ?? [ToText(input)]).Select(WriteJson)).Replace("\\u0022", "\\\"", StringComparison.Ordinal);

    /// <summary>Like <see cref="ReadMsgPack"/>, but requires a map, because ASCII text is also a sequence of integers.</summary>
    public static object?[]? ReadDocuments(ReadOnlySpan<byte> bytes) =>
        !Ascii.IsValid(bytes) && ReadMsgPack(bytes) is { } values && values.Any(static value => value is Field[]) ? values : null;

    public static object? Convert(JsonElement json) => json.ValueKind switch
    {
        JsonValueKind.Object =>
            json.EnumerateObject().Select(static each => new Field(FromUnicode(each.Name), Convert(each.Value))).ToArray(),
        JsonValueKind.Array => json.EnumerateArray().Select(Convert).ToArray(),
        JsonValueKind.String => FromUnicode(json.GetString()!),
        JsonValueKind.Number when json.TryGetInt64(out long number) => number,
        JsonValueKind.Number when json.TryGetUInt64(out ulong number) => number,
        JsonValueKind.Number => json.GetDouble(),
        JsonValueKind.Null => null,
        _ => json.GetBoolean(),
    };

    private static object? Read(ref MsgPackReader reader, int depth)
    {
        switch (depth > DepthMax ? MsgPackKind.None : reader.Peek())
        {
            case MsgPackKind.Nil when reader.TryReadNil(): return null;
            case MsgPackKind.Bool: return reader.ReadBool();
            case MsgPackKind.SignedInteger: return reader.ReadInt64();
            case MsgPackKind.UnsignedInteger: return reader.ReadUInt64();
            case MsgPackKind.Float: return reader.ReadFloat64();
            case MsgPackKind.Raw or MsgPackKind.Bin: return ToText(reader.ReadBytesInPlace(out _));
            case MsgPackKind.Array:
                var items = new List<object?>();
                for (int left = reader.ReadArrayHeader(); left > 0 && !reader.Failed; left--) items.Add(Read(ref reader, depth + 1));
                return items.ToArray();
            case MsgPackKind.Map:
                var fields = new List<Field>();
                for (int left = reader.ReadMapHeader(); left > 0 && !reader.Failed; left--)
                    fields.Add(new Field(ToText(reader.ReadBytesInPlace(out _)), Read(ref reader, depth + 1)));
                return fields.ToArray();
            default: return reader.Fail();
        }
    }

    private static void Write(MsgPackWriter writer, object? value)
    {
        switch (value)
        {
            case bool flag: writer.WriteBool(flag); break;
            case long number: writer.WriteInt64(number); break;
            case ulong number: writer.WriteUInt64(number); break;
            case double number: writer.WriteFloat64(number); break;
            case string text: writer.WriteBytes(ToBytes(text)); break;
            case Field[] map:
                writer.WriteMapHeader(map.Length);
                foreach (Field field in map)
                {
                    Write(writer, field.Key);
                    Write(writer, field.Value);
                }

                break;
            case object?[] items:
                writer.WriteArrayHeader(items.Length);
                foreach (object? item in items) Write(writer, item);
                break;
            default: writer.WriteNil(); break;
        }
    }
}
