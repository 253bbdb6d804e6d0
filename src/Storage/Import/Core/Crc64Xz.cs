namespace Consul.Fast.Storage.Import.Core;

/// <summary>CRC-64/XZ, the checksum of the snapshots in Consul's data directory.</summary>
internal static class Crc64Xz
{
    private const ulong Polynomial = 0xC96C5795D7870F42;

    private static readonly ulong[] s_table = [.. Enumerable.Range(0, 256).Select(static value => Divide((ulong)value))];

    /// <summary>Computes a checksum, optionally continuing from the checksum of the preceding bytes.</summary>
    public static ulong Compute(ReadOnlySpan<byte> data, ulong previous = 0)
    {
        ulong crc = ~previous;
        foreach (byte value in data) crc = s_table[(crc ^ value) & 0xff] ^ (crc >> 8);
        return ~crc;
    }

    private static ulong Divide(ulong crc)
    {
        for (int bit = 0; bit < 8; bit++) crc = (crc >> 1) ^ ((crc & 1) * Polynomial);
        return crc;
    }
}
