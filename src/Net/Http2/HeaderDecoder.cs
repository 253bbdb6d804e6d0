using System.Text;

namespace Consul.Fast.Net.Http2;

/// <summary>The outcome of decoding a header block.</summary>
internal enum HeaderBlockResult
{
    Decoded,

    /// <summary>The header list exceeds the limit, so some fields were dropped. The dynamic table is still up to date.</summary>
    TooLarge,

    /// <summary>The block is invalid, so later blocks on the connection cannot be decoded either.</summary>
    Malformed,
}

/// <summary>HPACK decoder (RFC 7541) for one connection. Not thread safe.</summary>
internal sealed class HeaderDecoder
{
    /// <summary>Maximum size of a request's header list, in HPACK's accounting. Real requests have only a few short fields.</summary>
    public const int ListMax = 64 * 1024;

    private const byte Indexed = 0x80;
    private const byte IncrementalIndexing = 0x40;
    private const byte Resize = 0x20;
    private const byte Huffman = 0x80;

    /// <summary>Larger than any valid length or index.</summary>
    private const int NumberMax = 1 << 20;

    private readonly HeaderTable _table = new();

    /// <summary>Decodes a complete header block.</summary>
    public HeaderBlockResult Decode(ReadOnlySpan<byte> block, List<HeaderField> fields)
    {
        long size = 0;
        while (!block.IsEmpty)
        {
            byte kind = block[0];
            if ((kind & (Indexed | IncrementalIndexing | Resize)) == Resize)
            {
                if (size > 0 || !TryNumber(ref block, 5, out int limit) || !_table.TryLimit(limit)) return HeaderBlockResult.Malformed;
                continue;
            }

            if (!TryField(ref block, kind, out HeaderField field)) return HeaderBlockResult.Malformed;
            size += HeaderTable.GetSize(field);
            if (size <= ListMax) fields.Add(field);
        }

        return size <= ListMax ? HeaderBlockResult.Decoded : HeaderBlockResult.TooLarge;
    }

    private bool TryField(ref ReadOnlySpan<byte> block, byte kind, out HeaderField field)
    {
        field = default;
        if (kind >= Indexed) return TryNumber(ref block, 7, out int known) && _table.TryGet(known, out field);
        bool isRetained = (kind & IncrementalIndexing) != 0;
        if (!TryNumber(ref block, isRetained ? 6 : 4, out int named)) return false;
        string name;
        if (named == 0)
        {
            if (!TryText(ref block, out name)) return false;
        }
        else
        {
            if (!_table.TryGet(named, out HeaderField like)) return false;
            name = like.Name;
        }

        if (!TryText(ref block, out string value)) return false;
        field = new HeaderField(name, value);
        if (isRetained) _table.Add(field);
        return true;
    }

    /// <summary>Reads an HPACK integer with a prefix of the given number of bits.</summary>
    private static bool TryNumber(ref ReadOnlySpan<byte> block, int bits, out int number)
    {
        number = 0;
        if (block.IsEmpty) return false;
        int most = (1 << bits) - 1;
        number = block[0] & most;
        block = block[1..];
        if (number < most) return true;
        for (int shift = 0; shift <= 21 && !block.IsEmpty; shift += 7)
        {
            byte next = block[0];
            block = block[1..];
            number += (next & 0x7f) << shift;
            if (number > NumberMax) return false;
            if (next < 0x80) return true;
        }

        return false;
    }

    private static bool TryText(ref ReadOnlySpan<byte> block, out string text)
    {
        text = "";
        if (block.IsEmpty) return false;
        bool isShort = (block[0] & Huffman) != 0;
        if (!TryNumber(ref block, 7, out int length) || length > block.Length) return false;
        ReadOnlySpan<byte> bytes = block[..length];
        block = block[length..];
        if (!isShort)
        {
            text = Encoding.Latin1.GetString(bytes);
            return true;
        }

        int most = HuffmanCode.DecodedMax(length);
        Span<byte> buffer = most <= 512 ? stackalloc byte[512] : new byte[most];
        int count = HuffmanCode.Decode(bytes, buffer);
        if (count < 0) return false;
        text = Encoding.Latin1.GetString(buffer[..count]);
        return true;
    }
}
