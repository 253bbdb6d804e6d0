using System.Buffers.Binary;
using System.Text;

namespace Consul.Fast.Net.Protobuf;

/// <summary>
/// Reads proto3 messages. Never throws on bad input: after the first error, <see cref="Failed"/> stays true, the message ends and every
/// read returns a zero value, so a decoder can read a whole message and check once.
/// </summary>
/// <remarks>
/// After each <see cref="ReadTag"/>, the field's value must be read or skipped. A declared length can never exceed the remaining input, so
/// the sender cannot force a large allocation.
/// </remarks>
public ref struct ProtobufReader(ReadOnlySpan<byte> input)
{
    private const int Varint = 0;
    private const int Fixed64 = 1;
    private const int Bytes = 2;
    private const int Fixed32 = 5;

    private readonly ReadOnlySpan<byte> _input = input;
    private int _position;
    private int _end = input.Length;
    private int _kind = -1;

    /// <summary>True after malformed or truncated input.</summary>
    public bool Failed { get; private set; }

    /// <summary>Marks the input as malformed. Decoders call this for values that are well-formed but invalid.</summary>
    public void Fail()
    {
        Failed = true;
        _position = _end;
    }

    /// <summary>Returns the next field number, or 0 at the end of the current message.</summary>
    public int ReadTag()
    {
        if (Failed || _position == _end) return 0;
        ulong tag = TakeVarint();
        _kind = (int)(tag & 7);
        ulong number = tag >> 3;
        if (number is 0 or > 0x1fff_ffff) Fail();
        return Failed ? 0 : (int)number;
    }

    public bool ReadFlag() => ReadUInt64() != 0;

    /// <summary>Reads a varint and truncates it to 32 bits, as other protobuf readers do.</summary>
    public int ReadInt32() => (int)ReadUInt64();

    public long ReadInt64() => (long)ReadUInt64();

    public ulong ReadUInt64()
    {
        if (_kind == Varint) return TakeVarint();
        Fail();
        return 0;
    }

    public double ReadFloat()
    {
        if (_kind == Fixed64) return Take(8) is { Length: 8 } raw ? BinaryPrimitives.ReadDoubleLittleEndian(raw) : 0;
        Fail();
        return 0;
    }

    /// <summary>Reads a string. Invalid UTF-8 becomes U+FFFD.</summary>
    public string ReadText()
    {
        ReadOnlySpan<byte> raw = ReadBytes();
        return raw.IsEmpty ? "" : Encoding.UTF8.GetString(raw);
    }

    /// <summary>Reads a byte string as a slice of the input.</summary>
    public ReadOnlySpan<byte> ReadBytes()
    {
        if (_kind == Bytes) return Take(TakeVarint());
        Fail();
        return default;
    }

    /// <summary>Enters a nested message. Must be paired with <see cref="Leave"/>.</summary>
    /// <returns>The argument for <see cref="Leave"/>.</returns>
    public int Enter()
    {
        int outer = _end;
        int length = ReadBytes().Length;
        _position -= Failed ? 0 : length;
        _end = _position + (Failed ? 0 : length);
        return outer;
    }

    /// <summary>Leaves a nested message and continues after it.</summary>
    public void Leave(int outer)
    {
        _position = Failed ? outer : _end;
        _end = outer;
    }

    public void Skip()
    {
        switch (_kind)
        {
            case Varint:
                TakeVarint();
                break;
            case Fixed64:
                Take(8);
                break;
            case Bytes:
                Take(TakeVarint());
                break;
            case Fixed32:
                Take(4);
                break;
            default:
                // Groups are not supported in proto3.
                Fail();
                break;
        }
    }

    private ulong TakeVarint()
    {
        ulong value = 0;
        for (int shift = 0; shift < 64 && _position < _end; shift += 7)
        {
            byte next = _input[_position++];
            value |= (ulong)(next & 0x7f) << shift;
            if (next < 0x80) return value;
        }

        Fail();
        return 0;
    }

    private ReadOnlySpan<byte> Take(ulong count)
    {
        if (Failed || count > (ulong)(_end - _position))
        {
            Fail();
            return default;
        }

        ReadOnlySpan<byte> taken = _input.Slice(_position, (int)count);
        _position += (int)count;
        return taken;
    }
}
