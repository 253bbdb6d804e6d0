using System.Buffers.Binary;

namespace Consul.Fast.Daemon.Dns.Wire;

/// <summary>A query's EDNS OPT record: the client's UDP payload size and optional client subnet.</summary>
internal readonly struct Edns
{
    /// <summary>The size of an OPT record without options: root name, type, class, TTL and data length.</summary>
    private const int RecordBytes = 11;

    /// <summary>The size of an option's code and length.</summary>
    private const int OptionHeadBytes = 4;

    private const int SubnetCode = 8;

    /// <summary>The size of the address family and the source and scope prefix lengths.</summary>
    private const int SubnetHeadBytes = 4;

    private const int FamilyV4 = 1;
    private const int FamilyV6 = 2;
    private const int AddressBytesMin = 4;
    private const int AddressBytesMax = 16;

    private readonly UInt128 _subnet;
    private readonly byte _family;

    private Edns(ushort payloadSize)
    {
        IsThere = true;
        PayloadSize = payloadSize;
    }

    private Edns(ushort payloadSize, byte family, byte prefix, UInt128 subnet)
        : this(payloadSize)
    {
        HasSubnet = true;
        _family = family;
        SubnetPrefix = prefix;
        _subnet = subnet;
    }

    public bool IsThere { get; }

    /// <summary>The EDNS version. Only version 0 exists.</summary>
    public byte Version { get; private init; }

    /// <summary>The maximum UDP response size that the client advertises.</summary>
    public ushort PayloadSize { get; }

    /// <summary>Whether the query has an EDNS client subnet option.</summary>
    public bool HasSubnet { get; }

    /// <summary>The prefix length of the client subnet.</summary>
    public byte SubnetPrefix { get; }

    /// <summary>The size of the response's OPT record in bytes.</summary>
    public int ReplyBytes => !IsThere ? 0 : HasSubnet ? RecordBytes + OptionHeadBytes + SubnetHeadBytes + SubnetBytes : RecordBytes;

    private int SubnetBytes => (SubnetPrefix + 7) / 8;

    /// <param name="record">An OPT record of the message.</param>
    /// <returns>False if an option overruns the record or has an invalid subnet.</returns>
    public static bool TryRead(ReadOnlySpan<byte> message, in RecordReader record, out Edns edns)
    {
        edns = new Edns(record.Class);
        // An OPT record applies to the whole message, so its owner must be the root.
        if (message[record.NameAt] != 0) return false;
        if ((byte)(record.Ttl >> 16) is > 0 and var version)
        {
            // The options of an unknown version cannot be interpreted.
            edns = edns with { Version = version };
            return true;
        }

        ReadOnlySpan<byte> options = message.Slice(record.DataAt, record.DataLength);
        while (options.Length > 0)
        {
            if (options.Length < OptionHeadBytes) return false;
            int code = BinaryPrimitives.ReadUInt16BigEndian(options);
            int length = BinaryPrimitives.ReadUInt16BigEndian(options[2..]);
            options = options[OptionHeadBytes..];
            if (length > options.Length) return false;
            if (code == SubnetCode && !edns.HasSubnet && !TryReadSubnet(options[..length], record.Class, out edns)) return false;
            options = options[length..];
        }

        return true;
    }

    /// <summary>Writes the client subnet's address and returns its length, 4 or 16 bytes.</summary>
    public int WriteSubnet(Span<byte> target)
    {
        Span<byte> address = stackalloc byte[AddressBytesMax];
        BinaryPrimitives.WriteUInt128BigEndian(address, _subnet);
        int length = _family == FamilyV6 ? AddressBytesMax : AddressBytesMin;
        address[..length].CopyTo(target);
        return length;
    }

    /// <summary>Writes the response's OPT record, which is <see cref="ReplyBytes"/> long.</summary>
    /// <param name="isForSubnet">Whether the response is valid only for the client's subnet.</param>
    public void WriteReply(Span<byte> target, bool isForSubnet)
    {
        int length = ReplyBytes;
        target[..length].Clear();
        BinaryPrimitives.WriteUInt16BigEndian(target[1..], (ushort)RecordType.Opt);
        BinaryPrimitives.WriteUInt16BigEndian(target[3..], PayloadSize);
        if (!HasSubnet) return;
        BinaryPrimitives.WriteUInt16BigEndian(target[9..], (ushort)(length - RecordBytes));
        Span<byte> option = target[RecordBytes..];
        BinaryPrimitives.WriteUInt16BigEndian(option, SubnetCode);
        BinaryPrimitives.WriteUInt16BigEndian(option[2..], (ushort)(SubnetHeadBytes + SubnetBytes));
        option[5] = _family;
        option[6] = SubnetPrefix;
        option[7] = isForSubnet ? SubnetPrefix : (byte)0;
        Span<byte> address = stackalloc byte[AddressBytesMax];
        WriteSubnet(address);
        address[..SubnetBytes].CopyTo(option[(OptionHeadBytes + SubnetHeadBytes)..]);
    }

    /// <summary>Writes an OPT record with the extended response code BADVERS, which is <see cref="ReplyBytes"/> long.</summary>
    public void WriteBadVersion(Span<byte> target)
    {
        const int ExtendedCodeAt = 5;
        WriteReply(target, isForSubnet: false);
        target[ExtendedCodeAt] = 1;
    }

    private static bool TryReadSubnet(ReadOnlySpan<byte> option, ushort payloadSize, out Edns edns)
    {
        edns = default;
        if (option.Length < SubnetHeadBytes) return false;
        int family = BinaryPrimitives.ReadUInt16BigEndian(option);
        byte prefix = option[2];
        // Family 0 is allowed if the prefix length is zero.
        int bitsMax = family switch { 0 => 0, FamilyV4 => 32, FamilyV6 => 128, _ => -1 };
        ReadOnlySpan<byte> bytes = option[SubnetHeadBytes..];
        if (prefix > bitsMax || option[3] > bitsMax || bytes.Length > Math.Max(0, bitsMax / 8)) return false;
        Span<byte> address = stackalloc byte[AddressBytesMax];
        address.Clear();
        bytes.CopyTo(address);
        // Discard the address bits beyond the prefix.
        UInt128 mask = prefix == 0 ? UInt128.Zero : UInt128.MaxValue << (128 - prefix);
        edns = new Edns(payloadSize, (byte)family, prefix, BinaryPrimitives.ReadUInt128BigEndian(address) & mask);
        return true;
    }
}
