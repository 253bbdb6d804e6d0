using System.Buffers;

namespace Consul.Fast.Net.Buffers;

/// <summary>
/// A FIFO byte queue backed by a chain of pooled blocks and written through <see cref="IBufferWriter{T}"/>. An empty queue holds no blocks.
/// </summary>
/// <remarks>Not thread safe. Segments are pooled process-wide, so steady-state use does not allocate.</remarks>
/// <param name="pool">The pool that supplies the blocks.</param>
public sealed class BlockBuffer(MemoryPool<byte> pool) : IBufferWriter<byte>, IDisposable
{
    private Segment? _first;
    private Segment? _last;
    private int _firstOffset;

    /// <summary>Number of bytes written and not yet consumed.</summary>
    public long Length { get; private set; }

    public bool IsEmpty => Length == 0;

    /// <summary>The contiguous readable bytes of the first block; empty only if the queue is empty.</summary>
    public ReadOnlyMemory<byte> FirstSpan
    {
        get
        {
            DropEmptyHead();
            return _first is null ? default : _first.Memory[_firstOffset.._first.Written];
        }
    }

    private int FreeBytes => _last is null ? 0 : _last.Memory.Length - _last.Written;

    public Memory<byte> GetMemory(int sizeHint = 0)
    {
        if (FreeBytes < Math.Max(sizeHint, 1)) AddBlock(sizeHint);
        return _last!.Memory[_last.Written..];
    }

    public Span<byte> GetSpan(int sizeHint = 0)
    {
        if (FreeBytes < Math.Max(sizeHint, 1)) AddBlock(sizeHint);
        return _last!.Memory.Span[_last.Written..];
    }

    public void Advance(int count)
    {
        if (count == 0) return;
        ArgumentOutOfRangeException.ThrowIfGreaterThan((uint)count, (uint)FreeBytes, nameof(count));
        _last!.Written += count;
        Length += count;
    }

    /// <summary>Discards the first <paramref name="count"/> bytes and returns fully consumed blocks to the pool.</summary>
    public void Consume(long count)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(count, Length);
        if (count == 0) return;
        Length -= count;
        while (count > 0)
        {
            int inBlock = (int)Math.Min(count, _first!.Written - _firstOffset);
            _firstOffset += inBlock;
            count -= inBlock;
            if (_firstOffset == _first.Written && count > 0) DropHead();
        }

        if (Length == 0) Clear();
    }

    /// <summary>Copies the first bytes to <paramref name="target"/> and consumes them.</summary>
    public void Take(Span<byte> target)
    {
        while (!target.IsEmpty)
        {
            ReadOnlySpan<byte> head = FirstSpan.Span;
            int count = Math.Min(head.Length, target.Length);
            ArgumentOutOfRangeException.ThrowIfZero(count);
            head[..count].CopyTo(target);
            target = target[count..];
            Consume(count);
        }
    }

    /// <summary>
    /// Moves all bytes to the end of another queue that uses the same pool. Blocks are relinked rather than copied, unless the bytes fit in
    /// the target's last block, so that many small moves share one block.
    /// </summary>
    public void MoveTo(BlockBuffer target)
    {
        ArgumentNullException.ThrowIfNull(target);
        if (IsEmpty) return;
        if (Length <= target.FreeBytes)
        {
            CopyTo(target);
            return;
        }

        if (target.IsEmpty) (target._firstOffset, target._first) = (_firstOffset, _first);
        else AppendTo(target);
        target._last = _last;
        target.Length += Length;
        _first = null;
        _last = null;
        _firstOffset = 0;
        Length = 0;
    }

    /// <summary>Discards all bytes and returns every block to the pool.</summary>
    public void Clear()
    {
        while (_first is not null) DropHead();
        Length = 0;
    }

    public void Dispose() => Clear();

    private void CopyTo(BlockBuffer target)
    {
        while (!IsEmpty)
        {
            ReadOnlySpan<byte> head = FirstSpan.Span;
            head.CopyTo(target.GetSpan(head.Length));
            target.Advance(head.Length);
            Consume(head.Length);
        }
    }

    private void AppendTo(BlockBuffer target)
    {
        // Trim the consumed part of the head, because only the first segment of a chain can have an offset.
        _first!.SkipTo(_firstOffset);
        target._last!.Next = _first;
    }

    private void AddBlock(int sizeHint)
    {
        if (_first is not null && Length == 0) Clear();
        Segment segment = Segment.TakeSpare() ?? new Segment();
        // Switch to large blocks for a large message. Thousands of small blocks would exceed what the pool retains and become garbage each
        // time.
        segment.Rent(pool, Length < PinnedBlockPool.LargeBlock ? sizeHint : Math.Max(sizeHint, PinnedBlockPool.LargeBlock));
        if (_last is null) _first = segment;
        else _last.Next = segment;
        _last = segment;
    }

    private void DropEmptyHead()
    {
        while (_first is not null && _firstOffset == _first.Written && _first.Next is not null) DropHead();
        if (_first is not null && Length == 0) Clear();
    }

    private void DropHead()
    {
        Segment head = _first!;
        _first = head.Next;
        _firstOffset = 0;
        if (_first is null) _last = null;
        head.Return();
    }

    private sealed class Segment
    {
        /// <summary>Enough for 16 MiB in flight in 4 KiB blocks, at a cost of 230 KB.</summary>
        private const int SpareMax = 4096;

        private static readonly Lock s_gate = new();
        private static Segment? s_spare;
        private static int s_spares;

        private IMemoryOwner<byte>? _owner;

        public Segment? Next { get; set; }

        public Memory<byte> Memory { get; private set; }

        public int Written { get; set; }

        public static Segment? TakeSpare()
        {
            lock (s_gate)
            {
                if (s_spare is not { } segment) return null;
                s_spare = segment.Next;
                s_spares--;
                segment.Next = null;
                return segment;
            }
        }

        public void Rent(MemoryPool<byte> pool, int sizeHint)
        {
            _owner = pool.Rent(Math.Max(sizeHint, 1));
            Memory = _owner.Memory;
            Written = 0;
        }

        public void SkipTo(int offset)
        {
            Memory = Memory[offset..];
            Written -= offset;
        }

        /// <summary>Returns the block to its pool and the segment to the shared free list.</summary>
        public void Return()
        {
            _owner!.Dispose();
            _owner = null;
            Memory = default;
            Next = null;
            lock (s_gate)
            {
                if (s_spares == SpareMax) return;
                Next = s_spare;
                s_spare = this;
                s_spares++;
            }
        }
    }
}
