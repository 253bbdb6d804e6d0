using System.Text;
using Consul.Fast.Net.MsgPack;

namespace Consul.Fast.Storage.Tests;

/// <summary>Formats msgpack values as text with sorted map keys, so that comparisons ignore the order of free-form maps.</summary>
internal static class MsgPackText
{
    public static string Format(ReadOnlySpan<byte> encoded)
    {
        var reader = new MsgPackReader(encoded);
        string text = Next(ref reader);
        Assert.False(reader.Failed);
        Assert.True(reader.AtEnd);
        return text;
    }

    /// <summary>Formats all values nested in a byte string.</summary>
    public static string ForWrapped(ReadOnlySpan<byte> encoded)
    {
        var outer = new MsgPackReader(encoded);
        var reader = new MsgPackReader(outer.ReadBytesInPlace(out _));
        var objects = new List<string>();
        while (!reader.AtEnd) objects.Add(Next(ref reader, unwraps: true));
        return string.Join(' ', objects);
    }

    private static string Next(ref MsgPackReader reader, bool unwraps = false)
    {
        switch (reader.Peek())
        {
            case MsgPackKind.Nil:
                reader.TryReadNil();
                return "null";
            case MsgPackKind.Bool:
                return reader.ReadBool() ? "true" : "false";
            case MsgPackKind.SignedInteger:
                return reader.ReadInt64().ToString();
            case MsgPackKind.UnsignedInteger:
                return reader.ReadUInt64().ToString();
            case MsgPackKind.Float:
                return reader.ReadFloat64().ToString("R") + "f";
            case MsgPackKind.Raw:
                ReadOnlySpan<byte> raw = reader.ReadBytesInPlace(out _);
                // No text starts with a map header byte, so this is an encoded value nested in a byte string.
                return unwraps && raw is [>= 0x80 and < 0x90 or 0xde, ..] ? Format(raw) : '"' + Encoding.Latin1.GetString(raw) + '"';
            case MsgPackKind.Array:
                var items = new List<string>();
                for (int i = reader.ReadArrayHeader(); i > 0; i--) items.Add(Next(ref reader, unwraps));
                return '[' + string.Join(", ", items) + ']';
            case MsgPackKind.Map:
                var pairs = new List<string>();
                for (int i = reader.ReadMapHeader(); i > 0; i--) pairs.Add(Next(ref reader, unwraps) + ": " + Next(ref reader, unwraps));
                pairs.Sort(StringComparer.Ordinal);
                return '{' + string.Join(", ", pairs) + '}';
            default:
                throw new InvalidDataException("not an object of the old dialect");
        }
    }
}
