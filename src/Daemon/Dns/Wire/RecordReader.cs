using System.Buffers.Binary;

namespace Consul.Fast.Daemon.Dns.Wire;

/// <summary>One record of a message, read in place.</summary>
/// <param name="NameAt">The offset of the owner name.</param>
/// <param name="DataAt">The offset of the record's data, which is verified to lie within the message.</param>
internal readonly record struct RecordReader(int NameAt, RecordType Type, ushort Class, uint Ttl, int DataAt, int DataLength)
{
    /// <summary>The size of the type, class, TTL and data length fields.</summary>
    private const int FixedBytes = 10;

    /// <param name="at">The offset of the record; advanced past it on return.</param>
    public static bool TryRead(ReadOnlySpan<byte> message, ref int at, out RecordReader record)
    {
        record = default;
        Span<byte> name = stackalloc byte[DnsName.BytesMax];
        int nameAt = at;
        if (!DnsName.TryRead(message, ref at, name, out _) || at + FixedBytes > message.Length) return false;
        ReadOnlySpan<byte> rest = message[at..];
        int length = BinaryPrimitives.ReadUInt16BigEndian(rest[8..]);
        at += FixedBytes;
        if (length > message.Length - at) return false;
        record = new RecordReader(
            nameAt,
            (RecordType)BinaryPrimitives.ReadUInt16BigEndian(rest),
            BinaryPrimitives.ReadUInt16BigEndian(rest[2..]),
            BinaryPrimitives.ReadUInt32BigEndian(rest[4..]),
            at,
            length);
        at += length;
        return true;
    }
}
