using System.Buffers;

namespace Consul.Fast.Daemon.Http.Direct;

/// <summary>
/// What a client has sent and nobody has answered yet. Most requests fit into a small array that stays with the connection; a larger one
/// is borrowed while it holds something. One user at a time.
/// </summary>
internal sealed class DirectInput
{
    private const int SmallSize = 512;
    private const int HeadMax = 8 * 1024;

    private readonly byte[] _small = GC.AllocateUninitializedArray<byte>(SmallSize);
    private byte[]? _large;
    private int _start;
    private int _end;

    /// <summary>Whether the last request was too long for the small array; the next one will hardly be shorter.</summary>
    private bool _expectsLarge;

    /// <summary>Bytes that nobody has answered yet.</summary>
    public int Count => _end - _start;

    public ReadOnlyMemory<byte> Unread => Array.AsMemory(_start, Count);

    private byte[] Array => _large ?? _small;

    /// <summary>Looks whether a request begins here.</summary>
    public HeadKind ReadHead(RequestHead head) => head.Read(Array, _start, _end);

    /// <summary>The body of the request that begins here.</summary>
    public ReadOnlyMemory<byte> Body(RequestHead head) => Array.AsMemory(_start + head.Length, head.BodyLength);

    /// <summary>Ends a request of this length.</summary>
    public void Consume(int length)
    {
        _start += length;
        _expectsLarge = length >= SmallSize;
        Rewind();
    }

    /// <summary>Where what comes next belongs; <see cref="Add"/> follows at once.</summary>
    public Span<byte> GetRoom()
    {
        if (Count == 0 && _expectsLarge) Reserve(HeadMax - 1);
        return Array.AsSpan(_end);
    }

    /// <summary>Takes what was received into the room.</summary>
    public void Add(int count)
    {
        _end += count;
        Rewind();
    }

    /// <summary>
    /// Makes room for the rest of a head. False when it will not be a plain one: it is too long, or comes in parts as if somebody typed it.
    /// </summary>
    public bool TryMakeRoomForHead()
    {
        if (Count == 0) return true;
        if (_end < Array.Length || Count >= HeadMax) return false;
        Reserve(_start > 0 ? Count : HeadMax - 1);
        return true;
    }

    /// <summary>Makes room for this many bytes in all, and one more: a read that fills the array must be followed by another.</summary>
    public void Reserve(int length)
    {
        if (_start + length < Array.Length) return;
        byte[] source = Array;
        byte[]? old = _large;
        if (length >= source.Length) _large = ArrayPool<byte>.Shared.Rent(length + 1);
        source.AsSpan(_start, Count).CopyTo(Array);
        if (old is not null && old != _large) ArrayPool<byte>.Shared.Return(old);
        _end = Count;
        _start = 0;
    }

    /// <summary>Gives back what is borrowed.</summary>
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
        ArrayPool<byte>.Shared.Return(_large);
        _large = null;
    }
}
