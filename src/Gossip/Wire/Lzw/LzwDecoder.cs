using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using System.Runtime.Intrinsics;

namespace Consul.Fast.Gossip.Wire.Lzw;

/// <summary>The result of decompression.</summary>
internal enum LzwStatus : byte
{
    Done,

    /// <summary>The input has an undefined code or no end code.</summary>
    Malformed,

    /// <summary>The output exceeds the limit.</summary>
    TooLarge,
}

/// <summary>
/// LZW decompressor. Reuses its tables between calls, so it is not thread safe. Every table entry is the previous string plus the following
/// byte, so it already appears in the output and can be copied from there.
/// </summary>
internal sealed class LzwDecoder
{
    private readonly int[] _offsets = new int[LzwCode.Count];
    private readonly int[] _lengths = new int[LzwCode.Count];

    /// <summary>The codes below the clear code are single bytes.</summary>
    public LzwDecoder() => _lengths.AsSpan(0, LzwCode.Clear).Fill(1);

    /// <summary>Computes the decompressed length without decompressing, so that the output can be sized.</summary>
    public LzwStatus Measure(ReadOnlySpan<byte> input, int max, out int length)
    {
        CodeReader codes = new(input);
        long total = 0;
        int previous = LzwCode.None;
        length = 0;
        while (codes.TryRead(out int code))
        {
            if (code == LzwCode.End)
            {
                length = (int)total;
                return LzwStatus.Done;
            }

            if (code == LzwCode.Clear)
            {
                codes.Clear();
                previous = LzwCode.None;
                continue;
            }

            if (code > codes.Last || (code == codes.Last && previous == LzwCode.None && !codes.IsFull)) return LzwStatus.Malformed;
            if (previous != LzwCode.None) _lengths[codes.Last] = _lengths[previous] + 1;
            total += _lengths[code];
            if (total > max) return LzwStatus.TooLarge;
            previous = codes.Advance() ? code : LzwCode.None;
        }

        return LzwStatus.Malformed;
    }

    /// <summary>Decompresses into <paramref name="output"/>, whose length is the size limit. May overwrite all of it.</summary>
    public LzwStatus Decode(ReadOnlySpan<byte> input, Span<byte> output, out int written)
    {
        CodeReader codes = new(input);
        int previous = LzwCode.None;
        int previousOffset = 0;
        written = 0;
        while (codes.TryRead(out int code))
        {
            if (code == LzwCode.End) return LzwStatus.Done;
            if (code == LzwCode.Clear)
            {
                codes.Clear();
                previous = LzwCode.None;
                continue;
            }

            if (code > codes.Last || (code == codes.Last && previous == LzwCode.None && !codes.IsFull)) return LzwStatus.Malformed;
            if (previous != LzwCode.None)
            {
                _offsets[codes.Last] = previousOffset;
                _lengths[codes.Last] = _lengths[previous] + 1;
            }

            int length = _lengths[code];
            if (length > output.Length - written) return LzwStatus.TooLarge;
            if (code < LzwCode.Clear) output[written] = (byte)code;
            else Copy(output, _offsets[code], written, length);
            previousOffset = written;
            written += length;
            previous = codes.Advance() ? code : LzwCode.None;
        }

        return LzwStatus.Malformed;
    }

    /// <summary>
    /// Copies an earlier string. The newest entry may overlap the destination by one byte, which is then the first byte of the copy.
    /// </summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static void Copy(Span<byte> output, int from, int to, int length)
    {
        // Most strings are short. A copy of fixed size is faster for those, and the following strings overwrite its excess.
        if (length <= Vector128<byte>.Count && output.Length - to >= Vector128<byte>.Count)
            Vector128.Create<byte>(output[from..]).CopyTo(output[to..]);
        else
            output.Slice(from, length).CopyTo(output[to..]);
        if (from + length > to) output[to + length - 1] = output[to];
    }

    /// <summary>Reads variable-width codes and tracks the newest table entry.</summary>
    private ref struct CodeReader(ReadOnlySpan<byte> input)
    {
        private readonly ReadOnlySpan<byte> _input = input;
        private ulong _bits;
        private int _count;
        private int _position;
        private int _width = LzwCode.WidthMin;

        /// <summary>The code being defined.</summary>
        public int Last { get; private set; } = LzwCode.End;

        /// <summary>True if the table is full. The last code is already defined, and no more are added until a clear code.</summary>
        public bool IsFull { get; private set; }

        public void Clear()
        {
            _width = LzwCode.WidthMin;
            Last = LzwCode.End;
            IsFull = false;
        }

        /// <summary>Advances to the next code. Returns false if the table is full, so the string just read starts no entry.</summary>
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        public bool Advance()
        {
            Last++;
            if (Last < 1 << _width) return true;
            if (_width < LzwCode.WidthMax)
            {
                _width++;
                return true;
            }

            Last--;
            IsFull = true;
            return false;
        }

        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        public bool TryRead(out int code)
        {
            if (_count < _width && _input.Length - _position >= sizeof(uint))
            {
                _bits |= (ulong)BinaryPrimitives.ReadUInt32LittleEndian(_input[_position..]) << _count;
                _position += sizeof(uint);
                _count += 32;
            }

            while (_count < _width)
            {
                if (_position == _input.Length)
                {
                    code = 0;
                    return false;
                }

                _bits |= (ulong)_input[_position++] << _count;
                _count += 8;
            }

            code = (int)(_bits & ((1u << _width) - 1));
            _bits >>= _width;
            _count -= _width;
            return true;
        }
    }
}
