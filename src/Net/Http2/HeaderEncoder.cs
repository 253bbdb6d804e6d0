using System.Text;

namespace Consul.Fast.Net.Http2;

/// <summary>Stateless HPACK encoder. Writes literal headers, without the dynamic table or Huffman coding.</summary>
public static class HeaderEncoder
{
    /// <summary>The static table entry for <c>:status: 200</c>, which every response uses.</summary>
    private const byte Ok = 0x88;

    /// <summary>A dynamic table size update to 0, which is within any limit that a peer can set.</summary>
    internal static ReadOnlySpan<byte> EmptyTableUpdate => [0x20];

    /// <summary>Encodes response headers with status 200.</summary>
    public static byte[] EncodeResponse(params ReadOnlySpan<HeaderField> fields) => [Ok, .. Encode(fields)];

    public static byte[] Encode(params ReadOnlySpan<HeaderField> fields)
    {
        var block = new List<byte>();
        foreach (HeaderField field in fields)
        {
            // Literal header field without indexing, with a new name.
            block.Add(0);
            Add(block, field.Name);
            Add(block, field.Value);
        }

        return [.. block];
    }

    private static void Add(List<byte> block, string text)
    {
        const int Most = 0x7f;
        byte[] bytes = Encoding.Latin1.GetBytes(text);
        int rest = bytes.Length;
        block.Add((byte)Math.Min(rest, Most));
        if (rest >= Most)
        {
            for (rest -= Most; rest >= 0x80; rest >>= 7) block.Add((byte)(rest | 0x80));
            block.Add((byte)rest);
        }

        block.AddRange(bytes);
    }
}
