using System.Buffers;

namespace Consul.Fast.Storage.Log;

/// <summary>
/// The encoded records of a batch, in a chain of reusable blocks. A follower that catches up writes batches of 8 MiB, and an array that
/// doubles to that size would leave four times as much on the large object heap. Not thread safe.
/// </summary>
internal sealed class BatchBuffer : IBufferWriter<byte>
{
    private const int FirstBlockSize = 64 << 10;
    private const int BlockSizeMin = 256 << 10;

    /// <summary>Added to a large request, which is the worst case of a compression, so that compressed records share a block.</summary>
    private const int SpareBytes = 64 << 10;

    /// <summary>The maximum total size of the blocks that are kept for the next batch.</summary>
    private const int RetainedBytesMax = 4 << 20;

    private readonly List<Block> _blocks = [new Block(FirstBlockSize)];
    private int _position;

    public int WrittenCount => checked((int)(Current.RunningIndex + Current.Memory.Length));

    /// <summary>Valid until the next write or <see cref="Clear"/>.</summary>
    public ReadOnlySequence<byte> Written => new(_blocks[0], 0, Current, Current.Memory.Length);

    private Block Current => _blocks[_position];

    public Memory<byte> GetMemory(int sizeHint = 0)
    {
        if (Current.Free.Length < Math.Max(sizeHint, 1)) StartBlock(Math.Max(sizeHint + SpareBytes, BlockSizeMin));
        return Current.Free;
    }

    public Span<byte> GetSpan(int sizeHint = 0) => GetMemory(sizeHint).Span;

    public void Advance(int count) => Current.Advance(count);

    public void Clear()
    {
        int count = 0;
        for (long bytes = 0; count < _blocks.Count && bytes + _blocks[count].Capacity <= RetainedBytesMax; count++)
        {
            bytes += _blocks[count].Capacity;
            _blocks[count].Clear();
        }
        _blocks.RemoveRange(count, _blocks.Count - count);
        _position = 0;
    }

    private void StartBlock(int capacity)
    {
        int next = _position + 1;
        if (next == _blocks.Count) _blocks.Add(new Block(capacity));
        else if (_blocks[next].Capacity < capacity) _blocks[next] = new Block(capacity);
        Current.Link(_blocks[next]);
        _position = next;
    }

    /// <summary>Its <see cref="ReadOnlySequenceSegment{T}.Memory"/> is the written part.</summary>
    private sealed class Block(int capacity) : ReadOnlySequenceSegment<byte>
    {
        private readonly byte[] _bytes = GC.AllocateUninitializedArray<byte>(capacity);

        public int Capacity => _bytes.Length;

        public Memory<byte> Free => _bytes.AsMemory(Memory.Length);

        public void Advance(int count) => Memory = _bytes.AsMemory(0, Memory.Length + count);

        public void Link(Block next) => (Next, next.RunningIndex) = (next, RunningIndex + Memory.Length);

        public void Clear() => (Memory, Next) = (default, null);
    }
}
