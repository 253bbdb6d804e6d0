using System.Text;

namespace Consul.Fast.Tests.Harness;

/// <summary>Minimal protobuf encoding and decoding, which shares no code with the agent.</summary>
internal static class Proto
{
    public static byte[] Field(int number, ReadOnlySpan<byte> value) => [.. Varint((number << 3) | 2), .. Varint(value.Length), .. value];

    public static byte[] Field(int number, string text) => Field(number, Encoding.UTF8.GetBytes(text));

    public static byte[] Field(int number, int value) => [.. Varint(number << 3), .. Varint(value)];

    /// <summary>Returns the values at a path of field numbers. A varint is returned in its encoded form.</summary>
    public static IEnumerable<byte[]> Find(byte[] message, params int[] path) =>
        path.Aggregate((IEnumerable<byte[]>)[message], static (messages, number) => messages.SelectMany(each => Values(each, number)));

    public static IEnumerable<string> Texts(byte[] message, params int[] path) => Find(message, path).Select(Encoding.UTF8.GetString);

    public static string Text(byte[] message, params int[] path) => Texts(message, path).LastOrDefault("");

    /// <summary>Decodes the varint at the start of the bytes.</summary>
    public static int Number(byte[] bytes)
    {
        int position = 0;
        return ReadVarint(bytes, ref position);
    }

    /// <summary>Returns the fields of a message in order.</summary>
    public static IEnumerable<(int Number, byte[] Value)> Fields(byte[] message)
    {
        for (int position = 0; position < message.Length;)
        {
            int tag = ReadVarint(message, ref position);
            int length = (tag & 7) switch
            {
                0 => message.AsSpan(position).IndexOfAnyInRange((byte)0, (byte)0x7f) + 1,
                1 => 8,
                2 => ReadVarint(message, ref position),
                5 => 4,
                _ => throw new InvalidDataException($"invalid tag {tag}"),
            };
            yield return (tag >> 3, message[position..(position + length)]);
            position += length;
        }
    }

    private static IEnumerable<byte[]> Values(byte[] message, int number) =>
        Fields(message).Where(field => field.Number == number).Select(static field => field.Value);

    private static int ReadVarint(byte[] bytes, ref int position)
    {
        int value = 0;
        for (int shift = 0; ; shift += 7)
        {
            value |= (bytes[position] & 0x7f) << shift;
            if (bytes[position++] < 0x80) return value;
        }
    }

    private static byte[] Varint(int value) => value < 0x80 ? [(byte)value] : [(byte)(value | 0x80), .. Varint(value >> 7)];
}
