using System.Buffers.Binary;
using System.Numerics;

namespace Consul.Fast.Net.Buffers;

/// <summary>CRC-32C (Castagnoli), using one instruction per eight bytes where the CPU supports it.</summary>
public static class Crc32C
{
    /// <summary>
    /// Computes the checksum of <paramref name="data"/>, optionally continuing from the checksum <paramref name="previous"/>.
    /// </summary>
    public static uint Compute(ReadOnlySpan<byte> data, uint previous = 0)
    {
        var crc = ~previous;
        while (data.Length >= sizeof(ulong))
        {
            crc = BitOperations.Crc32C(crc, BinaryPrimitives.ReadUInt64LittleEndian(data));
            data = data[sizeof(ulong)..];
        }
        foreach (var value in data) crc = BitOperations.Crc32C(crc, value);
        return ~crc;
    }
}
