using System.Buffers;
using Consul.Fast.Net.Buffers;

namespace Consul.Fast.Net.Rpc;

/// <summary>Computes the length and the checksum of an encoding, and passes its bytes to a subclass in pieces. Not thread safe.</summary>
internal abstract class MeasuringWriter : IBufferWriter<byte>
{
    private const int PieceBytes = 32 * 1024;

    private byte[] _buffer = [];
    private int _buffered;
    private uint _checksum;

    /// <summary>The number of bytes that have been passed on.</summary>
    protected long Passed { get; private set; }

    /// <summary>The bytes that follow them.</summary>
    protected ReadOnlySpan<byte> Buffered => _buffer.AsSpan(0, _buffered);

    public void Advance(int count) => _buffered += count;

    public Memory<byte> GetMemory(int sizeHint = 0)
    {
        Reserve(sizeHint);
        return _buffer.AsMemory(_buffered);
    }

    public Span<byte> GetSpan(int sizeHint = 0)
    {
        Reserve(sizeHint);
        return _buffer.AsSpan(_buffered);
    }

    /// <summary>Passes on the remaining bytes.</summary>
    public (long Length, uint Checksum) Complete()
    {
        Drain();
        return (Passed, _checksum);
    }

    /// <summary>Releases the buffer, and prepares the writer for another encoding.</summary>
    public void Reset()
    {
        if (_buffer.Length > 0) BufferPool.Shared.Return(_buffer);
        (_buffer, _buffered, Passed, _checksum) = ([], 0, 0, 0);
    }

    /// <summary>Receives the bytes that start at <see cref="Passed"/>.</summary>
    protected abstract void OnPiece(ReadOnlySpan<byte> piece);

    private void Reserve(int sizeHint)
    {
        if (Math.Max(sizeHint, 1) <= _buffer.Length - _buffered) return;
        Drain();
        if (Math.Max(sizeHint, 1) <= _buffer.Length) return;
        byte[] larger = BufferPool.Shared.Rent(Math.Max(sizeHint, PieceBytes));
        if (_buffer.Length > 0) BufferPool.Shared.Return(_buffer);
        _buffer = larger;
    }

    private void Drain()
    {
        if (_buffered == 0) return;
        OnPiece(Buffered);
        _checksum = Crc32C.Compute(Buffered, _checksum);
        Passed += _buffered;
        _buffered = 0;
    }
}
