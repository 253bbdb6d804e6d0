using System.Buffers.Binary;

namespace Consul.Fast.Daemon.Dns.Wire;

/// <summary>The result of parsing an incoming message.</summary>
internal enum QueryStatus
{
    /// <summary>A valid query.</summary>
    Valid,

    /// <summary>Not a query. It gets no response, because its source address may be spoofed.</summary>
    Dropped,

    /// <summary>The message cannot be parsed.</summary>
    Malformed,

    /// <summary>The opcode is not supported.</summary>
    Unsupported,
}

/// <summary>A DNS query parsed in place, without copying. Its counts and lengths are treated as untrusted.</summary>
internal readonly ref struct DnsQuery
{
    /// <summary>The size of the type and class fields after the name.</summary>
    private const int TypeAndClassBytes = 4;

    private const int AnswersMax = 1;
    private const int AuthorityMax = 1;
    private const int AdditionalMax = 2;

    private DnsQuery(ReadOnlySpan<byte> message, int nameLength, Edns edns)
    {
        Message = message;
        NameLength = nameLength;
        Edns = edns;
    }

    /// <summary>The whole message.</summary>
    public ReadOnlySpan<byte> Message { get; }

    /// <summary>The length of the name in bytes, including the root label.</summary>
    public int NameLength { get; }

    public Edns Edns { get; }

    public ushort Id => DnsHeader.Id(Message);

    public int Flags => DnsHeader.Flags(Message);

    /// <summary>The query name, in the client's original case.</summary>
    public ReadOnlySpan<byte> Name => Message.Slice(DnsHeader.Bytes, NameLength);

    public RecordType Type => (RecordType)BinaryPrimitives.ReadUInt16BigEndian(Message[(DnsHeader.Bytes + NameLength)..]);

    /// <summary>The question section (name, type and class), which the response echoes.</summary>
    public ReadOnlySpan<byte> Question => Message.Slice(DnsHeader.Bytes, NameLength + TypeAndClassBytes);

    public static QueryStatus TryRead(ReadOnlySpan<byte> message, out DnsQuery query)
    {
        query = default;
        if (message.Length < DnsHeader.Bytes) return QueryStatus.Dropped;
        int flags = DnsHeader.Flags(message);
        if ((flags & DnsHeader.Response) != 0) return QueryStatus.Dropped;
        if (DnsHeader.Opcode(flags) is not (DnsHeader.OpcodeQuery or DnsHeader.OpcodeNotify)) return QueryStatus.Unsupported;
        int answers = DnsHeader.Count(message, 1), authority = DnsHeader.Count(message, 2), additional = DnsHeader.Count(message, 3);
        bool isQuestion = DnsHeader.Count(message, 0) == 1
            && answers <= AnswersMax && authority <= AuthorityMax && additional <= AdditionalMax;
        if (!isQuestion || !TryReadName(message, out int nameLength)) return QueryStatus.Malformed;
        var edns = default(Edns);
        int at = DnsHeader.Bytes + nameLength + TypeAndClassBytes;
        for (int record = answers + authority + additional; record > 0; record--)
        {
            if (!RecordReader.TryRead(message, ref at, out RecordReader read)) return QueryStatus.Malformed;
            if (read.Type != RecordType.Opt || record > additional) continue;
            if (edns.IsThere || !Edns.TryRead(message, read, out edns)) return QueryStatus.Malformed;
        }

        query = new DnsQuery(message, nameLength, edns);
        return QueryStatus.Valid;
    }

    /// <summary>Builds a query for a recursor, with the RD flag set.</summary>
    public static byte[] Make(ushort id, byte[] name, RecordType type)
    {
        const ushort ClassInternet = 1;
        byte[] message = new byte[DnsHeader.Bytes + name.Length + TypeAndClassBytes];
        DnsHeader.Write(message, id, DnsHeader.RecursionDesired, 1, 0, 0, 0);
        name.CopyTo(message, DnsHeader.Bytes);
        BinaryPrimitives.WriteUInt16BigEndian(message.AsSpan(DnsHeader.Bytes + name.Length), (ushort)type);
        BinaryPrimitives.WriteUInt16BigEndian(message.AsSpan(DnsHeader.Bytes + name.Length + 2), ClassInternet);
        return message;
    }

    /// <summary>Reads the question's name. It cannot be compressed, because no name precedes it.</summary>
    private static bool TryReadName(ReadOnlySpan<byte> message, out int length)
    {
        length = 0;
        ReadOnlySpan<byte> name = message[DnsHeader.Bytes..];
        int at = 0;
        while (at < name.Length && name[at] is > 0 and <= DnsName.LabelMax) at += name[at] + 1;
        if (at >= name.Length || name[at] != 0) return false;
        length = at + 1;
        return length <= DnsName.BytesMax && length + TypeAndClassBytes <= name.Length;
    }
}
