using Consul.Fast.Net.Buffers;

namespace Consul.Fast.Daemon.Http.Direct;

/// <summary>
/// Buffers received data that has not been processed yet. Most requests fit in a small per-connection array; a larger array is rented only
/// while it holds data. Not thread safe.
/// </summary>
internal sealed class DirectInput
{
    private const int SmallSize = 512;
    private const int HeadMax = 8 * 1024;

    private readonly byte[] _small = GC.AllocateUninitializedArray<byte>(SmallSize);
    private byte[]? _large;
    private int _start;
    private int _end;

    /// <summary>Whether the last request was too long for the small array, in which case the next one probably is too.</summary>
    private bool _expectsLarge;

    /// <summary>The number of unprocessed bytes.</summary>
    public int Count => _end - _start;

    public ReadOnlyMemory<byte> Unread => Array.AsMemory(_start, Count);

    private byte[] Array => _large ?? _small;

    /// <summary>Tries to parse request headers at the current position.</summary>
    public HeadKind ReadHead(RequestHead head) => head.Read(Array, _start, _end);

    /// <summary>Returns the body of the request at the current position.</summary>
    public ReadOnlyMemory<byte> Body(RequestHead head) => Array.AsMemory(_start + head.Length, head.BodyLength);

    /// <summary>Consumes a request of the given length.</summary>
    public void Consume(int length)
    {
        _start += length;
        _expectsLarge = length >= SmallSize;
        Rewind();
    }

    /// <summary>Returns the span to receive into. The caller must call <see cref="Add"/> immediately afterwards.</summary>
    public Span<byte> GetBuffer()
    {
        if (Count == 0 && _expectsLarge) Reserve(HeadMax - 1);
        return Array.AsSpan(_end);
    }

    /// <summary>Commits the bytes that were received into the span.</summary>
    public void Add(int count)
    {
        _end += count;
        Rewind();
    }

    /// <summary>
    /// Makes room for the rest of the headers. Returns false if the request cannot be served directly: its headers are too long, or arrive
    /// in fragments as if typed by hand.
    /// </summary>
    public bool TryFreeSpaceForHead()
    {
        if (Count == 0) return true;
        if (_end < Array.Length || Count >= HeadMax) return false;
        Reserve(_start > 0 ? Count : HeadMax - 1);
        return true;
    }

    /// <summary>
    /// Ensures capacity for this many bytes in total, plus one, because a read that fills the array must be followed by another read.
    /// </summary>
    public void Reserve(int length)
    {
        if (_start + length < Array.Length) return;
        byte[] source = Array;
        byte[]? old = _large;
        if (length >= source.Length) _large = BufferPool.Shared.Rent(length + 1);
        source.AsSpan(_start, Count).CopyTo(Array);
        if (old is not null && old != _large) BufferPool.Shared.Return(old);
        _end = Count;
        _start = 0;
    }

    /// <summary>Discards the content and returns the rented array.</summary>
    public void Release()
    {
        _start = _end;
        Rewind();
    }

    private void Rewind()
    {
        if (Count > 0) return;
        _start = 0;
        _end = 0;
        if (_large is null) return;
        BufferPool.Shared.Return(_large);
        _large = null;
    }
}
