namespace Consul.Fast.Net.MsgPack;

/// <summary>The state of a <see cref="MsgPackScanner"/> after a chunk of input.</summary>
public enum MsgPackScanStatus
{
    /// <summary>The value continues past this chunk.</summary>
    NeedMore,

    /// <summary>The value ends in this chunk.</summary>
    Done,

    /// <summary>The input is not valid msgpack.</summary>
    Malformed,

    /// <summary>The value, or its declared length, exceeds the limit.</summary>
    TooLarge,
}

/// <summary>
/// Finds the end of a msgpack value that arrives in chunks. Reads each byte at most once and skips payloads. Its state is constant in size
/// regardless of nesting, because it only counts the values still expected.
/// </summary>
/// <remarks>The default value is ready to use. Use one scanner per value.</remarks>
public struct MsgPackScanner
{
    private long _values;
    private long _skip;
    private uint _head;
    private byte _headLeft;
    private byte _code;
    private bool _started;

    /// <summary>Bytes of the value seen so far; its length once the status is <see cref="MsgPackScanStatus.Done"/>.</summary>
    public long Length { get; private set; }

    /// <summary>True if a value has started and is not yet complete.</summary>
    public readonly bool InProgress => Length > 0;

    /// <summary>Payload bytes declared but not yet seen; a lower bound on the remaining length.</summary>
    public readonly long Announced => _skip;

    /// <summary>Scans the next chunk.</summary>
    /// <param name="piece">The bytes that follow the previous chunk.</param>
    /// <param name="maxBytes">
    /// Maximum value size. A value is rejected as soon as its declared lengths exceed this, before the bytes arrive.
    /// </param>
    /// <param name="used">Bytes of the chunk that belong to the value; the whole chunk unless the value ends in it.</param>
    public MsgPackScanStatus Advance(ReadOnlySpan<byte> piece, long maxBytes, out int used)
    {
        if (!_started)
        {
            _started = true;
            _values = 1;
        }

        int position = 0;
        MsgPackScanStatus status;
        while (true)
        {
            if (_skip == 0 && _headLeft == 0) position = PassShortValues(piece, position, ref _values, maxBytes - Length);
            if (_skip > 0)
            {
                int step = (int)Math.Min(_skip, piece.Length - position);
                position += step;
                _skip -= step;
                if (_skip > 0)
                {
                    status = MsgPackScanStatus.NeedMore;
                    break;
                }
            }

            if (_values == 0 && _headLeft == 0)
            {
                status = MsgPackScanStatus.Done;
                break;
            }

            if (position == piece.Length)
            {
                status = MsgPackScanStatus.NeedMore;
                break;
            }

            if (!TakeHeadByte(piece[position++]))
            {
                status = MsgPackScanStatus.Malformed;
                break;
            }

            // Each remaining value takes at least one byte.
            if (Length + position + _skip + _values > maxBytes)
            {
                status = MsgPackScanStatus.TooLarge;
                break;
            }
        }

        Length += position;
        used = position;
        return status;
    }

    /// <summary>
    /// Fast path: skips short strings, small integers, booleans and nils, as long as they are complete and within the limit.
    /// </summary>
    /// <param name="left">Number of values still expected.</param>
    /// <returns>The position after the skipped values.</returns>
    internal static int PassShortValues(ReadOnlySpan<byte> piece, int position, ref long left, long available)
    {
        long values = left;
        for (; values > 0 && position < piece.Length; values--)
        {
            byte code = piece[position];
            int end = position + 1;
            if (code is >= MsgPackCode.FixRaw and < MsgPackCode.Nil) end += code & 0x1f;
            else if (code is not (< MsgPackCode.FixMap or MsgPackCode.Nil or MsgPackCode.False or MsgPackCode.True)) break;
            if (end > piece.Length || end + values > available) break;
            position = end;
        }

        left = values;
        return position;
    }

    private bool TakeHeadByte(byte value)
    {
        if (_headLeft > 0)
        {
            _head = (_head << 8) | value;
            if (--_headLeft == 0) ApplyLength();
            return true;
        }

        _values--;
        switch (value)
        {
            case < MsgPackCode.FixMap or >= 0xe0:
                return true;
            case < MsgPackCode.FixArray:
                _values += 2 * (value & 0x0f);
                return true;
            case < MsgPackCode.FixRaw:
                _values += value & 0x0f;
                return true;
            case < MsgPackCode.Nil:
                _skip = value & 0x1f;
                return true;
            default:
                return TakeCode(value);
        }
    }

    private bool TakeCode(byte code)
    {
        switch (code)
        {
            case MsgPackCode.Nil or MsgPackCode.False or MsgPackCode.True:
                return true;
            case MsgPackCode.Float32 or MsgPackCode.UInt32 or MsgPackCode.Int32:
                _skip = 4;
                return true;
            case MsgPackCode.Float64 or MsgPackCode.UInt64 or MsgPackCode.Int64:
                _skip = 8;
                return true;
            case MsgPackCode.UInt8 or MsgPackCode.Int8:
                _skip = 1;
                return true;
            case MsgPackCode.UInt16 or MsgPackCode.Int16:
                _skip = 2;
                return true;
            case >= MsgPackCode.FixExt1 and <= MsgPackCode.FixExt16:
                _skip = 1 + (1 << (code - MsgPackCode.FixExt1));
                return true;
            case MsgPackCode.Raw8 or MsgPackCode.Bin8 or MsgPackCode.Ext8:
                return ExpectLength(code, 1);
            case MsgPackCode.Raw16 or MsgPackCode.Bin16 or MsgPackCode.Ext16 or MsgPackCode.Array16 or MsgPackCode.Map16:
                return ExpectLength(code, 2);
            case MsgPackCode.Raw32 or MsgPackCode.Bin32 or MsgPackCode.Ext32 or MsgPackCode.Array32 or MsgPackCode.Map32:
                return ExpectLength(code, 4);
            default:
                return false;
        }
    }

    private bool ExpectLength(byte code, byte lengthBytes)
    {
        _code = code;
        _head = 0;
        _headLeft = lengthBytes;
        return true;
    }

    private void ApplyLength()
    {
        switch (_code)
        {
            case MsgPackCode.Array16 or MsgPackCode.Array32:
                _values += _head;
                break;
            case MsgPackCode.Map16 or MsgPackCode.Map32:
                _values += 2L * _head;
                break;
            case >= MsgPackCode.Ext8 and <= MsgPackCode.Ext32:
                _skip = _head + 1L;
                break;
            default:
                _skip = _head;
                break;
        }
    }
}
