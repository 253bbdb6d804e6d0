namespace Consul.Fast.Daemon.Dns.Wire;

/// <summary>Parses responses from recursors.</summary>
internal static class ReplyReader
{
    private const int TypeAndClassBytes = 4;

    /// <summary>
    /// Returns whether a message is the response to a query: the ID must match, and so must the question if it is echoed.
    /// </summary>
    public static bool IsResponseTo(ReadOnlySpan<byte> message, in DnsQuery query)
    {
        if (message.Length < DnsHeader.Bytes || DnsHeader.Id(message) != query.Id) return false;
        if ((DnsHeader.Flags(message) & DnsHeader.Response) == 0) return false;
        int questions = DnsHeader.Count(message, 0);
        if (questions == 0) return true;
        ReadOnlySpan<byte> rest = message[DnsHeader.Bytes..];
        return questions == 1 && rest.Length >= query.Question.Length && IsSame(rest[..query.Question.Length], query.Question);
    }

    /// <summary>Returns the CNAME and address records in the answer section, or null if the message is malformed.</summary>
    public static List<ResourceRecord>? TryReadAddresses(ReadOnlySpan<byte> message)
    {
        if (message.Length < DnsHeader.Bytes) return null;
        Span<byte> name = stackalloc byte[DnsName.BytesMax];
        int at = DnsHeader.Bytes;
        for (int question = DnsHeader.Count(message, 0); question > 0; question--)
        {
            if (!DnsName.TryRead(message, ref at, name, out _) || at + TypeAndClassBytes > message.Length) return null;
            at += TypeAndClassBytes;
        }

        var records = new List<ResourceRecord>();
        for (int response = DnsHeader.Count(message, 1); response > 0; response--)
        {
            if (!RecordReader.TryRead(message, ref at, out RecordReader record)) return null;
            byte[]? data = Data(message, record);
            if (data is null) continue;
            int ownerAt = record.NameAt;
            DnsName.TryRead(message, ref ownerAt, name, out int length);
            records.Add(new ResourceRecord(name[..length].ToArray(), record.Type, record.Ttl, data));
        }

        return records;
    }

    /// <summary>Returns the data of a CNAME or address record, or null if the record has another type or is malformed.</summary>
    private static byte[]? Data(ReadOnlySpan<byte> message, in RecordReader record)
    {
        ReadOnlySpan<byte> data = message.Slice(record.DataAt, record.DataLength);
        switch (record.Type)
        {
            case RecordType.A when data.Length == 4:
            case RecordType.Aaaa when data.Length == 16:
                return data.ToArray();
            case RecordType.Cname:
                Span<byte> name = stackalloc byte[DnsName.BytesMax];
                int at = record.DataAt;
                return DnsName.TryRead(message, ref at, name, out int length) ? name[..length].ToArray() : null;
            default:
                return null;
        }
    }

    /// <summary>Compares case-insensitively, because a server may change the case of the name.</summary>
    private static bool IsSame(ReadOnlySpan<byte> left, ReadOnlySpan<byte> right)
    {
        for (int i = 0; i < left.Length; i++)
        {
            int difference = left[i] ^ right[i];
            if (difference != 0 && (difference != 0x20 || !char.IsAsciiLetter((char)left[i]))) return false;
        }

        return true;
    }
}
