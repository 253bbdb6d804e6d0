using System.Buffers;

namespace Consul.Fast.Net.Buffers;

/// <summary>
/// A pipe reader's buffer: the received bytes in a chain of pooled blocks, and the count of bytes not yet examined. An empty chain holds no
/// blocks.
/// </summary>
/// <remarks>Not thread safe. This is a mutable struct, embedded in its owner to save an allocation, and must not be copied.</remarks>
internal struct ReceiveChain(MemoryPool<byte> pool)
{
    private readonly MemoryPool<byte> _pool = pool;
    private ReceiveSegment? _first;
    private ReceiveSegment? _last;
    private int _firstOffset;
    private long _length;
    private long _unexamined;

    /// <summary>Number of unconsumed bytes. May be read without the owner's lock, but can then be slightly stale.</summary>
    public readonly long Length => Volatile.Read(in _length);

    /// <summary>True if there are bytes that the reader has not examined.</summary>
    public readonly bool HasNew => _unexamined > 0;

    /// <summary>All buffered bytes; valid until they are consumed.</summary>
    public readonly ReadOnlySequence<byte> Bytes =>
        _first is null ? default : new ReadOnlySequence<byte>(_first, _firstOffset, _last!, _last!.Written);

    /// <summary>
    /// Returns space for at least <paramref name="bytesMin"/> bytes at the end. Call <see cref="Commit"/> with the number of bytes written.
    /// </summary>
    public Memory<byte> Reserve(int bytesMin)
    {
        if (_last is null || _last.Free.Length < bytesMin) AddSegment();
        return _last!.Free;
    }

    public void Commit(int count)
    {
        _last!.Advance(count);
        _length += count;
        _unexamined += count;
    }

    public void Append(ReadOnlySpan<byte> bytes)
    {
        while (!bytes.IsEmpty)
        {
            Span<byte> buffer = Reserve(1).Span;
            int count = Math.Min(buffer.Length, bytes.Length);
            bytes[..count].CopyTo(buffer);
            Commit(count);
            bytes = bytes[count..];
        }
    }

    /// <summary>Releases the consumed bytes and records the examined position. Returns the number of bytes consumed.</summary>
    public int Take(SequencePosition consumed, SequencePosition examined)
    {
        // The read returned an empty buffer, so everything received since is unexamined.
        if (consumed.GetObject() is not ReceiveSegment target || _first is null) return 0;
        long start = _first.RunningIndex + _firstOffset;
        long end = start + _length;
        long taken = target.RunningIndex + consumed.GetInteger() - start;
        long seen = examined.GetObject() is ReceiveSegment last ? last.RunningIndex + examined.GetInteger() : start;
        if (taken < 0 || taken > _length || seen < start + taken || seen > end)
            throw new InvalidOperationException("The position is not within what was read.");
        _unexamined = end - seen;
        _length -= taken;
        DropTo(target, consumed.GetInteger());
        return (int)taken;
    }

    /// <summary>Releases a reserved block if nothing was written to it.</summary>
    public void ReleaseIfEmpty()
    {
        if (_length == 0) Clear();
    }

    /// <summary>Discards all bytes.</summary>
    public void Clear()
    {
        while (_first is not null) _first = _first.Return();
        _last = null;
        _firstOffset = 0;
        _length = 0;
        _unexamined = 0;
    }

    private void AddSegment()
    {
        ReceiveSegment segment = ReceiveSegment.Rent(_pool, _last);
        _first ??= segment;
        _last = segment;
    }

    private void DropTo(ReceiveSegment target, int offset)
    {
        while (_first != target) _first = _first!.Return();
        _firstOffset = offset;
        if (_length == 0)
        {
            Clear();
        }
        else if (_firstOffset == _first.Written && _first.NextSegment is not null)
        {
            _first = _first.Return();
            _firstOffset = 0;
        }
    }
}
