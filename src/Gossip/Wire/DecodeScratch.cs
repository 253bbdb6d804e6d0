using Consul.Fast.Gossip.Core.Messages;

namespace Consul.Fast.Gossip.Wire;

/// <summary>
/// Reusable lists that let message decoding run without allocations once warm. A decoded message is valid until the next decode with the
/// same scratch. Not thread safe.
/// </summary>
internal sealed class DecodeScratch
{
    public ScratchList<PushNodeState> Nodes;
    public ScratchList<StatusLTime> Statuses;
    public ScratchList<ReadOnlyMemory<byte>> Names;
    public ScratchList<BufferedEvents> Events;
    public ScratchList<BufferedEvent> EventItems;
    public ScratchList<ReadOnlyMemory<byte>> Filters;

    /// <summary>Empties the lists of a push/pull, so that they do not keep its message alive.</summary>
    public void ReleasePushPull()
    {
        Nodes.Release();
        Statuses.Release();
        Names.Release();
        Events.Release();
        EventItems.Release();
    }
}

/// <summary>A reusable list whose contents are exposed as memory.</summary>
internal struct ScratchList<T>
{
    /// <summary>An array that grew beyond this size is released when the list is cleared.</summary>
    private const int RetainedMax = 16384;

    private T[]? _items;

    public int Count { get; private set; }

    public readonly ReadOnlyMemory<T> Memory => _items.AsMemory(0, Count);

    public void Clear()
    {
        if (_items?.Length > RetainedMax) _items = null;
        Count = 0;
    }

    /// <summary>Clears the list, and drops the references in its items.</summary>
    public void Release()
    {
        _items.AsSpan(0, Count).Clear();
        Clear();
    }

    public void Add(T item)
    {
        // Grow based on the actual items, never on a count declared in the message.
        if (_items is null || Count == _items.Length) Array.Resize(ref _items, Math.Max(8, Count * 2));
        _items[Count++] = item;
    }

    /// <summary>Returns the items starting at <paramref name="start"/>.</summary>
    public readonly ReadOnlyMemory<T> From(int start) => _items.AsMemory(start, Count - start);
}
