using System.Buffers.Binary;
using System.Text;

namespace Consul.Fast.Net.Protobuf;

/// <summary>
/// Writes proto3 messages to an internal, reusable buffer. Zero and empty values are omitted, as proto3 specifies; nested messages and byte
/// strings are always written. Not thread safe.
/// </summary>
public sealed class ProtobufWriter
{
    private const int Varint = 0;
    private const int Fixed64 = 1;
    private const int Bytes = 2;
    private const int VarintMax = 10;

    private byte[] _bytes = new byte[1024];

    public int Length { get; private set; }

    /// <summary>The written bytes; valid until the next write.</summary>
    public Span<byte> Written => _bytes.AsSpan(0, Length);

    public void Clear() => Length = 0;

    public void WriteText(int number, string value)
    {
        if (value.Length > 0) WriteItem(number, value);
    }

    /// <summary>Writes a string even if it is empty, as required in a repeated field or map.</summary>
    public void WriteItem(int number, string value)
    {
        int length = Encoding.UTF8.GetByteCount(value);
        WriteTag(number, Bytes);
        WriteVarint((ulong)length);
        Encoding.UTF8.GetBytes(value, Take(length));
    }

    public void WriteBytes(int number, ReadOnlySpan<byte> value)
    {
        WriteTag(number, Bytes);
        WriteVarint((ulong)value.Length);
        WriteRaw(value);
    }

    public void WriteFlag(int number, bool value) => WriteUInt64(number, value ? 1UL : 0);

    public void WriteInt32(int number, int value) => WriteInt64(number, value);

    /// <summary>Writes a signed integer. Negative values take ten bytes, even in 32-bit fields.</summary>
    public void WriteInt64(int number, long value) => WriteUInt64(number, (ulong)value);

    public void WriteUInt64(int number, ulong value)
    {
        if (value != 0) WriteVariant(number, value);
    }

    /// <summary>Writes an integer even if it is zero, for fields whose presence is significant.</summary>
    public void WriteVariant(int number, ulong value)
    {
        WriteTag(number, Varint);
        WriteVarint(value);
    }

    /// <summary>Writes a double even if it is zero. No Consul message has a standalone double field.</summary>
    public void WriteFloat(int number, double value)
    {
        WriteTag(number, Fixed64);
        BinaryPrimitives.WriteDoubleLittleEndian(Take(8), value);
    }

    /// <summary>Copies already encoded bytes.</summary>
    public void WriteRaw(ReadOnlySpan<byte> encoded) => encoded.CopyTo(Take(encoded.Length));

    /// <summary>Begins a nested message, which extends to the matching <see cref="End"/>.</summary>
    /// <returns>The argument for <see cref="End"/>.</returns>
    public int Begin(int number)
    {
        WriteTag(number, Bytes);
        // Reserve one length byte, which suffices for most messages. End() shifts longer ones.
        Take(1);
        return Length;
    }

    public void End(int start)
    {
        int length = Length - start;
        int more = GetSize((ulong)length) - 1;
        if (more > 0)
        {
            Take(more);
            _bytes.AsSpan(start, length).CopyTo(_bytes.AsSpan(start + more));
        }

        Put(_bytes.AsSpan(start - 1), (ulong)length);
    }

    private void WriteTag(int number, int kind) => WriteVarint(((ulong)number << 3) | (uint)kind);

    private void WriteVarint(ulong value)
    {
        int length = Put(Take(VarintMax), value);
        Length -= VarintMax - length;
    }

    private Span<byte> Take(int count)
    {
        int start = Length;
        if (count > _bytes.Length - start) Array.Resize(ref _bytes, Math.Max(2 * _bytes.Length, checked(start + count)));
        Length += count;
        return _bytes.AsSpan(start, count);
    }

    private static int GetSize(ulong value)
    {
        int size = 1;
        for (; value >= 0x80; value >>= 7) size++;
        return size;
    }

    private static int Put(Span<byte> destination, ulong value)
    {
        int length = 0;
        for (; value >= 0x80; value >>= 7) destination[length++] = (byte)(value | 0x80);
        destination[length++] = (byte)value;
        return length;
    }
}
