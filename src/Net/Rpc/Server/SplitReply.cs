using System.Buffers;
using Consul.Fast.Net.Buffers;
using Consul.Fast.Net.MsgPack;

namespace Consul.Fast.Net.Rpc;

/// <summary>
/// The body of a reply that is written in parts, because there is no memory for all of it. Between the parts it holds only the result,
/// which shares its rows with the state store. An encoder cannot be suspended, so each part runs it again, and keeps only that part's
/// bytes. Not thread safe.
/// </summary>
internal sealed class SplitReply
{
    private readonly Action<IBufferWriter<byte>> _encode;
    private readonly uint _checksum;
    private long _written;

    private SplitReply(Action<IBufferWriter<byte>> encode)
    {
        _encode = encode;
        (Length, _checksum) = Encode(output: null, count: 0);
    }

    public long Length { get; }

    public bool IsWritten => _written == Length;

    /// <summary>Measures the encoding of an immutable value.</summary>
    public static SplitReply Create<T>(RpcEncoder<T> encode, T value) => new(output => encode(new MsgPackWriter(output), value));

    /// <summary>Writes the next bytes.</summary>
    /// <exception cref="InvalidOperationException">The encoding has changed, so the output must not be sent.</exception>
    public void WritePart(IBufferWriter<byte> output, long most)
    {
        long count = Math.Min(most, Length - _written);
        if (Encode(output, count) != (Length, _checksum)) throw new InvalidOperationException("A reply changed while it was being sent.");
        _written += count;
    }

    private (long Length, uint Checksum) Encode(IBufferWriter<byte>? output, long count)
    {
        using var writer = new RangeWriter(output, _written, _written + count);
        _encode(writer);
        return writer.Complete();
    }

    /// <summary>Passes on one range of the bytes written, and computes the length and the checksum of all.</summary>
    private sealed class RangeWriter(IBufferWriter<byte>? output, long start, long end) : IBufferWriter<byte>, IDisposable
    {
        private byte[] _buffer = BufferPool.Shared.Rent(32 * 1024);
        private int _buffered;
        private long _length;
        private uint _checksum;

        public void Advance(int count) => _buffered += count;

        public Memory<byte> GetMemory(int sizeHint = 0)
        {
            if (Math.Max(sizeHint, 1) > _buffer.Length - _buffered) Drain();
            if (sizeHint > _buffer.Length)
            {
                byte[] larger = BufferPool.Shared.Rent(sizeHint);
                BufferPool.Shared.Return(_buffer);
                _buffer = larger;
            }

            return _buffer.AsMemory(_buffered);
        }

        public Span<byte> GetSpan(int sizeHint = 0) => GetMemory(sizeHint).Span;

        public (long Length, uint Checksum) Complete()
        {
            Drain();
            return (_length, _checksum);
        }

        public void Dispose() => BufferPool.Shared.Return(_buffer);

        private void Drain()
        {
            ReadOnlySpan<byte> bytes = _buffer.AsSpan(0, _buffered);
            output?.Write(bytes[(int)Math.Clamp(start - _length, 0, _buffered)..(int)Math.Clamp(end - _length, 0, _buffered)]);
            _checksum = Crc32C.Compute(bytes, _checksum);
            _length += _buffered;
            _buffered = 0;
        }
    }
}
