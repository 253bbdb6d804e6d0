using System.Buffers.Binary;
using System.Text;

namespace Consul.Fast.Daemon.Dns.Wire;

/// <summary>Builds resource records. A null owner means the query name.</summary>
internal static class DnsRecords
{
    /// <summary>The size of an IPv4 address; IPv6 addresses have 16 bytes.</summary>
    public const int AddressBytesV4 = 4;

    /// <summary>The size of an SRV record's priority, weight and port.</summary>
    private const int ServiceHeadBytes = 6;

    private const ushort ServicePriority = 1;

    /// <summary>The size of an SOA record's serial number and four timers.</summary>
    private const int AuthorityTailBytes = 20;

    private const int TextMax = 255;

    /// <param name="address">4 or 16 bytes.</param>
    public static ResourceRecord Address(byte[]? owner, uint ttl, byte[] address) =>
        new(owner, address.Length == AddressBytesV4 ? RecordType.A : RecordType.Aaaa, ttl, address);

    /// <param name="type">A record type whose data is a single name.</param>
    public static ResourceRecord Name(byte[]? owner, RecordType type, uint ttl, byte[] name) => new(owner, type, ttl, name, NameAt: 0);

    public static ResourceRecord Service(byte[]? owner, uint ttl, ushort weight, ushort port, byte[] target)
    {
        byte[] data = new byte[ServiceHeadBytes + target.Length];
        BinaryPrimitives.WriteUInt16BigEndian(data, ServicePriority);
        BinaryPrimitives.WriteUInt16BigEndian(data.AsSpan(2), weight);
        BinaryPrimitives.WriteUInt16BigEndian(data.AsSpan(4), port);
        target.CopyTo(data, ServiceHeadBytes);
        return new ResourceRecord(owner, RecordType.Srv, ttl, data, ServiceHeadBytes);
    }

    /// <summary>Builds a TXT record, splitting text longer than 255 bytes into several strings.</summary>
    public static ResourceRecord Text(byte[]? owner, uint ttl, string text)
    {
        ReadOnlySpan<byte> rest = Encoding.UTF8.GetBytes(text);
        var data = new List<byte>(rest.Length + 1);
        do
        {
            int length = Math.Min(rest.Length, TextMax);
            data.Add((byte)length);
            data.AddRange(rest[..length]);
            rest = rest[length..];
        }
        while (rest.Length > 0);
        return new ResourceRecord(owner, RecordType.Txt, ttl, [.. data]);
    }

    /// <summary>Builds the SOA record. Its serial number is filled in for each response.</summary>
    /// <param name="times">Refresh, retry, expire and minimum TTL. The minimum is also the record's TTL.</param>
    public static ResourceRecord Authority(
        byte[] owner, byte[] server, byte[] mailbox, (uint Refresh, uint Retry, uint Expire, uint Minimum) times)
    {
        byte[] data = new byte[server.Length + mailbox.Length + AuthorityTailBytes];
        server.CopyTo(data, 0);
        mailbox.CopyTo(data, server.Length);
        Span<byte> tail = data.AsSpan(server.Length + mailbox.Length);
        BinaryPrimitives.WriteUInt32BigEndian(tail[4..], times.Refresh);
        BinaryPrimitives.WriteUInt32BigEndian(tail[8..], times.Retry);
        BinaryPrimitives.WriteUInt32BigEndian(tail[12..], times.Expire);
        BinaryPrimitives.WriteUInt32BigEndian(tail[16..], times.Minimum);
        return new ResourceRecord(owner, RecordType.Soa, times.Minimum, data);
    }
}
