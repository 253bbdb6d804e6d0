namespace Consul.Fast.Gossip.Wire.Lzw;

/// <summary>Constants of the LZW variant that memberlist uses: LSB first, 8-bit literals, 9- to 12-bit codes.</summary>
internal static class LzwCode
{
    public const int Clear = 256;
    public const int End = 257;
    public const int WidthMin = 9;
    public const int WidthMax = 12;

    /// <summary>Number of possible codes.</summary>
    public const int Count = 1 << WidthMax;

    /// <summary>The encoder resets its table instead of defining this code.</summary>
    public const int EncoderLast = Count - 1;

    /// <summary>Sentinel for "no string".</summary>
    public const int None = -1;

    /// <summary>Returns an upper bound on the encoded size: 12 bits per input byte plus control codes.</summary>
    public static int EncodedBytesMax(int length) => (int)Math.Min(length + (length / 2L) + (length / 1024L) + 8, Array.MaxLength);
}
