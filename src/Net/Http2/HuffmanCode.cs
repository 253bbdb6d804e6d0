namespace Consul.Fast.Net.Http2;

/// <summary>HPACK's static Huffman code (RFC 7541, appendix B). The code is canonical, so the code lengths fully define it.</summary>
internal static class HuffmanCode
{
    private const int ShortestCode = 5;
    private const int LongestCode = 30;

    /// <summary>The EOS symbol, whose prefix pads the last byte of a string.</summary>
    private const int End = 256;

    /// <summary>Code length of each symbol, in bits.</summary>
    private static readonly byte[] s_lengths =
    [
        13, 23, 28, 28, 28, 28, 28, 28, 28, 24, 30, 28, 28, 30, 28, 28, 28, 28, 28, 28, 28, 28, 30, 28, 28, 28, 28, 28, 28, 28, 28, 28,
        6, 10, 10, 12, 13, 6, 8, 11, 10, 10, 8, 11, 8, 6, 6, 6, 5, 5, 5, 6, 6, 6, 6, 6, 6, 6, 7, 8, 15, 6, 12, 10,
        13, 6, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 8, 7, 8, 13, 19, 13, 14, 6,
        15, 5, 6, 5, 6, 5, 6, 6, 6, 5, 7, 7, 6, 6, 6, 5, 6, 7, 6, 5, 5, 6, 7, 7, 7, 7, 7, 15, 11, 14, 13, 28,
        20, 22, 20, 20, 22, 22, 22, 23, 22, 23, 23, 23, 23, 23, 24, 23, 24, 24, 22, 23, 24, 23, 23, 23, 23, 21, 22, 23, 22, 23, 23, 24,
        22, 21, 20, 22, 22, 23, 23, 21, 23, 22, 22, 24, 21, 22, 23, 23, 21, 21, 22, 21, 23, 22, 23, 23, 20, 22, 22, 22, 23, 22, 22, 23,
        26, 26, 20, 19, 22, 23, 22, 25, 26, 26, 26, 27, 27, 26, 24, 25, 19, 21, 26, 27, 27, 26, 27, 24, 21, 21, 26, 26, 28, 27, 27, 27,
        20, 24, 20, 21, 22, 21, 21, 23, 22, 22, 25, 25, 24, 24, 26, 23, 26, 27, 26, 26, 27, 27, 27, 27, 27, 28, 27, 27, 27, 27, 27, 26,
        30,
    ];

    /// <summary>All symbols, sorted by code.</summary>
    private static readonly short[] s_symbols =
        [.. Enumerable.Range(0, s_lengths.Length).OrderBy(static symbol => s_lengths[symbol]).Select(static symbol => (short)symbol)];

    /// <summary>For each code length: the first code, and the number of symbols with shorter codes.</summary>
    private static readonly (uint Code, int Before)[] s_first = FirstCodes();

    /// <summary>Returns the maximum decoded length for an encoded length.</summary>
    public static int DecodedMax(int encoded) => encoded * 8 / ShortestCode;

    /// <returns>The decoded length, or -1 if the input is malformed.</returns>
    public static int Decode(ReadOnlySpan<byte> encoded, Span<byte> text)
    {
        int length = 0;
        ulong bits = 0;
        int count = 0;
        int next = 0;
        while (true)
        {
            for (; count < LongestCode && next < encoded.Length; count += 8) bits = (bits << 8) | encoded[next++];
            (int symbol, int size) = Find(bits, count);
            if (size == 0) return count < 8 && (bits & Ones(count)) == Ones(count) ? length : -1;
            if (symbol == End) return -1;
            text[length++] = (byte)symbol;
            count -= size;
        }
    }

    /// <summary>
    /// Decodes the symbol at the start of the low <paramref name="count"/> bits. The size is 0 if there are too few bits.
    /// </summary>
    private static (int Symbol, int Size) Find(ulong bits, int count)
    {
        for (int size = ShortestCode; size <= Math.Min(count, LongestCode); size++)
        {
            uint code = (uint)((bits >> (count - size)) & Ones(size));
            (uint first, int before) = s_first[size];
            int symbols = s_first[size + 1].Before - before;
            if (code - first < symbols) return (s_symbols[before + (int)(code - first)], size);
        }

        return default;
    }

    private static ulong Ones(int count) => (1UL << count) - 1;

    private static (uint Code, int Before)[] FirstCodes()
    {
        var first = new (uint Code, int Before)[LongestCode + 2];
        for (int size = 1; size < first.Length; size++)
        {
            int symbols = s_lengths.Count(length => length == size - 1);
            first[size] = ((first[size - 1].Code + (uint)symbols) << 1, first[size - 1].Before + symbols);
        }

        return first;
    }
}
