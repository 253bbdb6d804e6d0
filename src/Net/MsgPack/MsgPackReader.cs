using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using System.Text;
using Consul.Fast.Net.Text;

namespace Consul.Fast.Net.MsgPack;

/// <summary>
/// Reads msgpack as Consul does: accepts any integer width, nil as the zero value, str8 wherever raw is allowed, and bin only for byte
/// strings. Never throws on bad input: after the first error, <see cref="Failed"/> stays true and every read returns a zero value, so a
/// decoder can read a whole record and check once.
/// </summary>
/// <remarks>
/// A declared length can never exceed the remaining input, so the sender cannot force a large allocation. <see cref="Skip()"/> is iterative
/// and safe at any nesting depth.
/// </remarks>
public ref struct MsgPackReader(ReadOnlySpan<byte> input)
{
    /// <summary>Maximum nesting depth; real records stay below ten.</summary>
    public const int MaxDepth = 64;

    private readonly ReadOnlySpan<byte> _input = input;
    private int _position;
    private int _depth;

    /// <summary>True after malformed or truncated input.</summary>
    public bool Failed { get; private set; }

    /// <summary>Bytes read so far.</summary>
    public readonly int Consumed => _position;

    /// <summary>The input that has not been read yet.</summary>
    public readonly ReadOnlySpan<byte> Remaining => AtEnd ? default : _input[_position..];

    public readonly bool AtEnd => _position >= _input.Length;

    /// <summary>Marks the input as malformed. Decoders call this for values that are well-formed but invalid.</summary>
    public bool Fail()
    {
        Failed = true;
        _position = _input.Length;
        return false;
    }

    /// <summary>Returns the kind of the next object without consuming it.</summary>
    public readonly MsgPackKind Peek() => Failed || AtEnd ? MsgPackKind.None : _input[_position] switch
    {
        < MsgPackCode.FixMap or >= 0xe0 => MsgPackKind.SignedInteger,
        < MsgPackCode.FixArray or MsgPackCode.Map16 or MsgPackCode.Map32 => MsgPackKind.Map,
        < MsgPackCode.FixRaw or MsgPackCode.Array16 or MsgPackCode.Array32 => MsgPackKind.Array,
        < MsgPackCode.Nil or MsgPackCode.Raw8 or MsgPackCode.Raw16 or MsgPackCode.Raw32 => MsgPackKind.Raw,
        MsgPackCode.Nil => MsgPackKind.Nil,
        MsgPackCode.False or MsgPackCode.True => MsgPackKind.Bool,
        MsgPackCode.Bin8 or MsgPackCode.Bin16 or MsgPackCode.Bin32 => MsgPackKind.Bin,
        MsgPackCode.Float32 or MsgPackCode.Float64 => MsgPackKind.Float,
        MsgPackCode.Ext8 or MsgPackCode.Ext16 or MsgPackCode.Ext32 => MsgPackKind.Extension,
        >= MsgPackCode.FixExt1 and <= MsgPackCode.FixExt16 => MsgPackKind.Extension,
        >= MsgPackCode.UInt8 and <= MsgPackCode.UInt64 => MsgPackKind.UnsignedInteger,
        >= MsgPackCode.Int8 and <= MsgPackCode.Int64 => MsgPackKind.SignedInteger,
        _ => MsgPackKind.None,
    };

    /// <summary>Consumes a nil if one comes next.</summary>
    public bool TryReadNil()
    {
        if (Failed || AtEnd || _input[_position] != MsgPackCode.Nil) return false;
        _position++;
        return true;
    }

    /// <summary>Returns the number of pairs that follow, or -1 for nil.</summary>
    public int ReadMapHeader() => ReadHeader(MsgPackCode.FixMap, 0xf0, MsgPackCode.Map16, minBytesPerItem: 2);

    /// <summary>
    /// Begins a struct and returns its number of fields, 0 for nil. Nesting deeper than <see cref="MaxDepth"/> is malformed. Must be paired
    /// with <see cref="LeaveMap"/>.
    /// </summary>
    public int EnterMap()
    {
        if (++_depth > MaxDepth) Fail();
        return Math.Max(ReadMapHeader(), 0);
    }

    public void LeaveMap() => _depth--;

    /// <summary>Returns the number of items that follow, or -1 for nil.</summary>
    public int ReadArrayHeader() => ReadHeader(MsgPackCode.FixArray, 0xf0, MsgPackCode.Array16, minBytesPerItem: 1);

    public bool ReadBool()
    {
        if (!TryTake(1, out ReadOnlySpan<byte> code)) return false;
        switch (code[0])
        {
            case MsgPackCode.True:
            case 1:
                return true;
            case MsgPackCode.False:
            case MsgPackCode.Nil:
            case 0:
                return false;
            default:
                return Fail();
        }
    }

    public ulong ReadUInt64()
    {
        ReadInteger(out ulong value, out bool negative);
        if (negative) Fail();
        return Failed ? 0 : value;
    }

    /// <summary>Reads a signed integer. An unsigned value above the signed range wraps, as in Consul.</summary>
    public long ReadInt64()
    {
        ReadInteger(out ulong value, out _);
        return Failed ? 0 : (long)value;
    }

    public byte ReadByte()
    {
        ulong value = ReadUInt64();
        if (value > byte.MaxValue) Fail();
        return Failed ? (byte)0 : (byte)value;
    }

    public int ReadInt32()
    {
        long value = ReadInt64();
        if (value is < int.MinValue or > int.MaxValue) Fail();
        return Failed ? 0 : (int)value;
    }

    public double ReadFloat64()
    {
        if (AtEnd) return Fail() ? 1 : 0;
        switch (_input[_position])
        {
            case MsgPackCode.Float32:
                return TryTake(5, out ReadOnlySpan<byte> single) ? BinaryPrimitives.ReadSingleBigEndian(single[1..]) : 0;
            case MsgPackCode.Float64:
                return TryTake(9, out ReadOnlySpan<byte> full) ? BinaryPrimitives.ReadDoubleBigEndian(full[1..]) : 0;
            default:
                ReadInteger(out ulong value, out bool negative);
                return negative ? (long)value : value;
        }
    }

    /// <summary>Reads a string; nil yields the empty string. Invalid UTF-8 becomes U+FFFD.</summary>
    public string ReadString()
    {
        ReadOnlySpan<byte> raw = ReadRaw(allowBin: false, out _);
        return raw.IsEmpty ? string.Empty : Encoding.UTF8.GetString(raw);
    }

    /// <summary>Reads a string that recurs in many messages; see <see cref="RecentStrings"/>.</summary>
    public string ReadRecurringString()
    {
        ReadOnlySpan<byte> raw = ReadRaw(allowBin: false, out _);
        return raw.IsEmpty ? string.Empty : RecentStrings.Get(raw);
    }

    /// <summary>Reads a string, typically a map key, as a slice of the input. Nil yields an empty span.</summary>
    public ReadOnlySpan<byte> ReadKey() => ReadRaw(allowBin: false, out _);

    /// <summary>
    /// Reads a copy of a byte string. Both nil and a zero-length raw yield null, matching how Consul decodes them into a nil field.
    /// </summary>
    public byte[]? ReadBytes()
    {
        ReadOnlySpan<byte> raw = ReadRaw(allowBin: true, out _);
        return raw.IsEmpty ? null : raw.ToArray();
    }

    /// <summary>Reads a byte string as a slice of the input. <paramref name="isNil"/> distinguishes nil from empty.</summary>
    public ReadOnlySpan<byte> ReadBytesInPlace(out bool isNil) => ReadRaw(allowBin: true, out isNil);

    /// <summary>Reads an extension's data, without its type, as a slice of the input.</summary>
    public ReadOnlySpan<byte> ReadExtensionInPlace()
    {
        if (!TryTake(1, out ReadOnlySpan<byte> code)) return default;
        long length;
        switch (code[0])
        {
            case >= MsgPackCode.FixExt1 and <= MsgPackCode.FixExt16:
                length = 1L << (code[0] - MsgPackCode.FixExt1);
                break;
            case MsgPackCode.Ext8 or MsgPackCode.Ext16 or MsgPackCode.Ext32:
                length = TryTake(1 << (code[0] - MsgPackCode.Ext8), out ReadOnlySpan<byte> raw) ? ReadBigEndian(raw) : 0;
                break;
            default:
                Fail();
                return default;
        }

        if (length < _input.Length - _position) return TryTake((int)length + 1, out ReadOnlySpan<byte> typed) ? typed[1..] : default;
        Fail();
        return default;
    }

    /// <summary>
    /// Reads a Go timestamp as UTC: 15 bytes, or 16 if the zone offset has seconds. Nil and the zero time yield
    /// <see cref="DateTime.MinValue"/>.
    /// </summary>
    public DateTime ReadTime()
    {
        ReadOnlySpan<byte> raw = ReadRaw(allowBin: true, out bool isNil);
        if (isNil) return DateTime.MinValue;
        if (!(raw.Length == 15 && raw[0] == 1) && !(raw.Length == 16 && raw[0] == 2))
        {
            Fail();
            return DateTime.MinValue;
        }

        long seconds = BinaryPrimitives.ReadInt64BigEndian(raw[1..]);
        int nanoseconds = BinaryPrimitives.ReadInt32BigEndian(raw[9..]);
        if (seconds < 0 || seconds > DateTime.MaxValue.Ticks / TimeSpan.TicksPerSecond || nanoseconds is < 0 or > 999_999_999)
        {
            Fail();
            return DateTime.MinValue;
        }

        return new DateTime((seconds * TimeSpan.TicksPerSecond) + (nanoseconds / 100), DateTimeKind.Utc);
    }

    /// <summary>Skips one object and returns its encoded bytes as a slice of the input.</summary>
    public ReadOnlySpan<byte> ReadEncoded()
    {
        int start = _position;
        Skip();
        return Failed ? default : _input[start.._position];
    }

    /// <summary>Skips one object of any kind and depth.</summary>
    public void Skip()
    {
        for (long left = 1; left > 0 && !Failed;)
        {
            _position = MsgPackScanner.PassShortValues(_input, _position, ref left, available: long.MaxValue);
            if (left > 0) left += SkipHead() - 1;
        }
    }

    /// <summary>Skips an object, but not its children.</summary>
    /// <returns>The number of child objects.</returns>
    private long SkipHead()
    {
        if (AtEnd)
        {
            Fail();
            return 0;
        }

        byte code = _input[_position];
        switch (code)
        {
            case < MsgPackCode.FixMap:
            case >= 0xe0:
            case MsgPackCode.Nil:
            case MsgPackCode.True:
            case MsgPackCode.False:
                _position++;
                return 0;
            case < MsgPackCode.FixArray:
            case MsgPackCode.Map16:
            case MsgPackCode.Map32:
                return ReadMapHeader() * 2L;
            case < MsgPackCode.FixRaw:
            case MsgPackCode.Array16:
            case MsgPackCode.Array32:
                return ReadArrayHeader();
            case < MsgPackCode.Nil:
            case MsgPackCode.Raw8:
            case MsgPackCode.Raw16:
            case MsgPackCode.Raw32:
            case MsgPackCode.Bin8:
            case MsgPackCode.Bin16:
            case MsgPackCode.Bin32:
                ReadRaw(allowBin: true, out _);
                return 0;
            case MsgPackCode.Float32:
                TryTake(5, out _);
                return 0;
            case MsgPackCode.Float64:
                TryTake(9, out _);
                return 0;
            case >= MsgPackCode.UInt8 and <= MsgPackCode.Int64:
                ReadInteger(out _, out _);
                return 0;
            case >= MsgPackCode.FixExt1 and <= MsgPackCode.FixExt16:
            case MsgPackCode.Ext8:
            case MsgPackCode.Ext16:
            case MsgPackCode.Ext32:
                ReadExtensionInPlace();
                return 0;
            default:
                Fail();
                return 0;
        }
    }

    private int ReadHeader(byte fixCode, byte fixMask, byte code16, int minBytesPerItem)
    {
        if (!TryTake(1, out ReadOnlySpan<byte> code)) return 0;
        if (code[0] == MsgPackCode.Nil) return -1;
        long count;
        if ((code[0] & fixMask) == fixCode) count = code[0] & ~fixMask & 0xff;
        else if (code[0] == code16) count = TryTake(2, out ReadOnlySpan<byte> two) ? ReadBigEndian(two) : 0;
        else if (code[0] == code16 + 1) count = TryTake(4, out ReadOnlySpan<byte> four) ? ReadBigEndian(four) : 0;
        else return Fail() ? 1 : 0;
        if (count * minBytesPerItem > _input.Length - _position) return Fail() ? 1 : 0;
        return Failed ? 0 : (int)count;
    }

    /// <summary>
    /// Reads a raw value. Keep a single return: with several, the compiler passes the span through memory, which doubles the cost.
    /// </summary>
    private ReadOnlySpan<byte> ReadRaw(bool allowBin, out bool isNil)
    {
        int code = AtEnd ? -1 : _input[_position++];
        isNil = code == MsgPackCode.Nil;
        int length = code is >= MsgPackCode.FixRaw and <= MsgPackCode.Nil ? code & 0x1f : ReadRawLength(code, allowBin);
        if ((uint)length > (uint)(_input.Length - _position))
        {
            Fail();
            length = 0;
        }

        _position += length;
        return _input.Slice(_position - length, length);
    }

    /// <returns>Negative if the value is not a string or its length overflows.</returns>
    private int ReadRawLength(int code, bool allowBin)
    {
        int lengthBytes = code switch
        {
            >= MsgPackCode.Raw8 and <= MsgPackCode.Raw32 => 1 << (code - MsgPackCode.Raw8),
            >= MsgPackCode.Bin8 and <= MsgPackCode.Bin32 when allowBin => 1 << (code - MsgPackCode.Bin8),
            _ => 0,
        };
        return lengthBytes > 0 && TryTake(lengthBytes, out ReadOnlySpan<byte> length) ? (int)ReadBigEndian(length) : -1;
    }

    /// <summary>Reads an integer of any width as two's complement bits; <paramref name="negative"/> holds the sign.</summary>
    private void ReadInteger(out ulong value, out bool negative)
    {
        value = 0;
        negative = false;
        if (!TryTake(1, out ReadOnlySpan<byte> code)) return;
        byte first = code[0];
        if (first < MsgPackCode.FixMap)
        {
            value = first;
            return;
        }

        if (first >= 0xe0)
        {
            value = (ulong)(sbyte)first;
            negative = true;
            return;
        }

        if (first == MsgPackCode.Nil) return;
        if (first is < MsgPackCode.UInt8 or > MsgPackCode.Int64)
        {
            Fail();
            return;
        }

        bool signed = first >= MsgPackCode.Int8;
        int width = 1 << (first - (signed ? MsgPackCode.Int8 : MsgPackCode.UInt8));
        if (!TryTake(width, out ReadOnlySpan<byte> raw)) return;
        foreach (byte b in raw) value = (value << 8) | b;
        if (!signed) return;
        int unused = 64 - (width * 8);
        long extended = (long)(value << unused) >> unused;
        negative = extended < 0;
        value = (ulong)extended;
    }

    private static long ReadBigEndian(ReadOnlySpan<byte> raw)
    {
        long value = 0;
        foreach (byte b in raw) value = (value << 8) | b;
        return value;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private bool TryTake(int count, out ReadOnlySpan<byte> taken)
    {
        if (Failed || count > _input.Length - _position)
        {
            taken = default;
            return Fail();
        }

        taken = _input.Slice(_position, count);
        _position += count;
        return true;
    }
}
