using System.Buffers;

namespace Consul.Fast.Net.Buffers;

/// <summary>A pooled block of received bytes. The segment objects are also pooled, process-wide.</summary>
internal sealed class ReceiveSegment : ReadOnlySequenceSegment<byte>
{
    /// <summary>A full window is 64 blocks of 4 KiB, so this covers 64 streams with full windows, at a cost of 300 KB.</summary>
    private const int SpareMax = 4096;

    private static readonly Lock s_gate = new();
    private static ReceiveSegment? s_spare;
    private static int s_spares;

    private IMemoryOwner<byte>? _owner;
    private Memory<byte> _block;

    public int Written { get; private set; }

    public ReceiveSegment? NextSegment => (ReceiveSegment?)Next;

    /// <summary>The unwritten part of the block.</summary>
    public Memory<byte> Free => _block[Written..];

    /// <summary>Rents an empty segment and links it after <paramref name="previous"/>, if given.</summary>
    public static ReceiveSegment Rent(MemoryPool<byte> pool, ReceiveSegment? previous)
    {
        ReceiveSegment segment = TakeSpare() ?? new ReceiveSegment();
        segment._owner = pool.Rent();
        segment._block = segment._owner.Memory;
        segment.Written = 0;
        segment.Memory = default;
        segment.RunningIndex = previous is null ? 0 : previous.RunningIndex + previous.Written;
        if (previous is not null) previous.Next = segment;
        return segment;
    }

    /// <summary>
    /// Publishes more written bytes. Safe with a concurrent reader: only the memory's length changes, and both the old and the new length
    /// cover the bytes that the reader was given.
    /// </summary>
    public void Advance(int count)
    {
        Written += count;
        Memory = _block[..Written];
    }

    /// <summary>Releases the block and the segment to their pools, and returns the next segment.</summary>
    public ReceiveSegment? Return()
    {
        ReceiveSegment? next = NextSegment;
        _owner!.Dispose();
        _owner = null;
        _block = default;
        Memory = default;
        Next = null;
        lock (s_gate)
        {
            if (s_spares == SpareMax) return next;
            Next = s_spare;
            s_spare = this;
            s_spares++;
        }

        return next;
    }

    private static ReceiveSegment? TakeSpare()
    {
        lock (s_gate)
        {
            ReceiveSegment? segment = s_spare;
            if (segment is null) return null;
            s_spare = segment.NextSegment;
            s_spares--;
            segment.Next = null;
            return segment;
        }
    }
}
