using System.Buffers;
using System.Buffers.Binary;
using System.Text;

namespace Consul.Fast.Net.MsgPack;

/// <summary>
/// Writes the old msgpack format that Consul uses: strings and bytes are both "raw" (never str8 or bin), integers use the shortest form and
/// are unsigned if non-negative, and floats keep their full width.
/// </summary>
/// <remarks>A stateless wrapper around the caller's buffer that needs no flush. Not thread safe.</remarks>
public readonly ref struct MsgPackWriter(IBufferWriter<byte> output)
{
    private readonly IBufferWriter<byte> _output = output;

    public IBufferWriter<byte> Output => _output;

    public void WriteNil() => WriteByte(MsgPackCode.Nil);

    public void WriteBool(bool value) => WriteByte(value ? MsgPackCode.True : MsgPackCode.False);

    public void WriteMapHeader(int count) => WriteHeader(count, MsgPackCode.FixMap, 15, MsgPackCode.Map16);

    public void WriteArrayHeader(int count) => WriteHeader(count, MsgPackCode.FixArray, 15, MsgPackCode.Array16);

    public void WriteUInt64(ulong value)
    {
        Span<byte> span = _output.GetSpan(9);
        int length;
        if (value < 128)
        {
            span[0] = (byte)value;
            length = 1;
        }
        else if (value <= byte.MaxValue)
        {
            span[0] = MsgPackCode.UInt8;
            span[1] = (byte)value;
            length = 2;
        }
        else if (value <= ushort.MaxValue)
        {
            span[0] = MsgPackCode.UInt16;
            BinaryPrimitives.WriteUInt16BigEndian(span[1..], (ushort)value);
            length = 3;
        }
        else if (value <= uint.MaxValue)
        {
            span[0] = MsgPackCode.UInt32;
            BinaryPrimitives.WriteUInt32BigEndian(span[1..], (uint)value);
            length = 5;
        }
        else
        {
            span[0] = MsgPackCode.UInt64;
            BinaryPrimitives.WriteUInt64BigEndian(span[1..], value);
            length = 9;
        }

        _output.Advance(length);
    }

    public void WriteInt64(long value)
    {
        if (value >= 0)
        {
            WriteUInt64((ulong)value);
            return;
        }

        Span<byte> span = _output.GetSpan(9);
        int length;
        if (value >= -32)
        {
            span[0] = (byte)value;
            length = 1;
        }
        else if (value >= sbyte.MinValue)
        {
            span[0] = MsgPackCode.Int8;
            span[1] = (byte)value;
            length = 2;
        }
        else if (value >= short.MinValue)
        {
            span[0] = MsgPackCode.Int16;
            BinaryPrimitives.WriteInt16BigEndian(span[1..], (short)value);
            length = 3;
        }
        else if (value >= int.MinValue)
        {
            span[0] = MsgPackCode.Int32;
            BinaryPrimitives.WriteInt32BigEndian(span[1..], (int)value);
            length = 5;
        }
        else
        {
            span[0] = MsgPackCode.Int64;
            BinaryPrimitives.WriteInt64BigEndian(span[1..], value);
            length = 9;
        }

        _output.Advance(length);
    }

    public void WriteFloat32(float value)
    {
        Span<byte> span = _output.GetSpan(5);
        span[0] = MsgPackCode.Float32;
        BinaryPrimitives.WriteSingleBigEndian(span[1..], value);
        _output.Advance(5);
    }

    public void WriteFloat64(double value)
    {
        Span<byte> span = _output.GetSpan(9);
        span[0] = MsgPackCode.Float64;
        BinaryPrimitives.WriteDoubleBigEndian(span[1..], value);
        _output.Advance(9);
    }

    /// <summary>Writes a non-null byte string; see <see cref="WriteBytesOrNil"/> for optional ones.</summary>
    public void WriteBytes(ReadOnlySpan<byte> value)
    {
        WriteBytesHeader(value.Length);
        _output.Write(value);
    }

    /// <summary>Writes the header of a byte string. The caller then writes the bytes.</summary>
    public void WriteBytesHeader(int length) => WriteHeader(length, MsgPackCode.FixRaw, 31, MsgPackCode.Raw16);

    /// <summary>Formats the header of a byte string into a span of at least 5 bytes, and returns the header's length.</summary>
    public static int FormatBytesHeader(int length, Span<byte> span) =>
        FormatHeader(length, MsgPackCode.FixRaw, 31, MsgPackCode.Raw16, span);

    /// <summary>Writes nil for a null array and an empty raw for an empty array, because replicas distinguish the two.</summary>
    public void WriteBytesOrNil(byte[]? value)
    {
        if (value is null) WriteNil();
        else WriteBytes(value);
    }

    public void WriteString(string value)
    {
        int length = Encoding.UTF8.GetByteCount(value);
        WriteBytesHeader(length);
        if (length == 0) return;
        Span<byte> span = _output.GetSpan(length);
        Encoding.UTF8.GetBytes(value, span);
        _output.Advance(length);
    }

    /// <summary>Writes UTF-8 text that is known at compile time, usually a map key.</summary>
    public void WriteKey(ReadOnlySpan<byte> utf8Key)
    {
        if (utf8Key.Length > 31)
        {
            WriteBytes(utf8Key);
            return;
        }

        Span<byte> span = _output.GetSpan(utf8Key.Length + 1);
        span[0] = (byte)(MsgPackCode.FixRaw | utf8Key.Length);
        utf8Key.CopyTo(span[1..]);
        _output.Advance(utf8Key.Length + 1);
    }

    /// <summary>Writes a timestamp in Go's 15-byte binary form, marked as UTC (zone <c>ff ff</c>).</summary>
    public void WriteTime(DateTime utc)
    {
        Span<byte> raw = stackalloc byte[15];
        long ticks = utc.Ticks;
        raw[0] = 1;
        BinaryPrimitives.WriteInt64BigEndian(raw[1..], ticks / TimeSpan.TicksPerSecond);
        BinaryPrimitives.WriteInt32BigEndian(raw[9..], (int)(ticks % TimeSpan.TicksPerSecond * 100));
        BinaryPrimitives.WriteInt16BigEndian(raw[13..], -1);
        WriteBytes(raw);
    }

    /// <summary>Copies an already encoded object.</summary>
    public void WriteRaw(ReadOnlySpan<byte> encoded) => _output.Write(encoded);

    private void WriteByte(byte value)
    {
        _output.GetSpan(1)[0] = value;
        _output.Advance(1);
    }

    private void WriteHeader(int count, byte fixCode, int fixMax, byte code16) =>
        _output.Advance(FormatHeader(count, fixCode, fixMax, code16, _output.GetSpan(5)));

    private static int FormatHeader(int count, byte fixCode, int fixMax, byte code16, Span<byte> span)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(count);
        if (count <= fixMax)
        {
            span[0] = (byte)(fixCode | count);
            return 1;
        }

        if (count <= ushort.MaxValue)
        {
            span[0] = code16;
            BinaryPrimitives.WriteUInt16BigEndian(span[1..], (ushort)count);
            return 3;
        }

        span[0] = (byte)(code16 + 1);
        BinaryPrimitives.WriteUInt32BigEndian(span[1..], (uint)count);
        return 5;
    }
}
