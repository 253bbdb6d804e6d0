using System.IO.Hashing;

namespace Consul.Fast.Gossip.Wire.Packets;

/// <summary>The packet checksum: CRC-32 with the IEEE polynomial, as in zlib.</summary>
internal static class Checksum
{
    public static uint Compute(ReadOnlySpan<byte> data) => Crc32.HashToUInt32(data);
}
