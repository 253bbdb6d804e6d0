namespace Consul.Fast.Gossip.Core.Broadcasts;

/// <summary>
/// The broadcasts with one transmit count, sorted by size and then from oldest to newest. After a join, a tier holds a broadcast for every
/// member of the pool, so it is split into blocks, and a change moves the items of only one block.
/// </summary>
internal sealed class BroadcastTier
{
    private const int BlockMax = 256;

    /// <summary>There is always a block, and only a sole block can be empty.</summary>
    private readonly List<List<Broadcast>> _blocks = [[]];

    public int Count { get; private set; }

    public void Add(Broadcast broadcast)
    {
        (int number, int index) = FindLast(broadcast.Size, broadcast.Id);
        List<Broadcast> block = _blocks[number];
        block.Insert(index + 1, broadcast);
        Count++;
        if (block.Count < BlockMax) return;
        _blocks.Insert(number + 1, block[(BlockMax / 2)..]);
        block.RemoveRange(BlockMax / 2, BlockMax / 2);
    }

    public void Remove(Broadcast broadcast) => RemoveAt(FindLast(broadcast.Size, broadcast.Id));

    /// <summary>Removes the newest of the largest broadcasts that fit. Returns null if none does.</summary>
    public Broadcast? TakeLargest(int sizeMax) => FindLast(sizeMax, long.MaxValue) is { Index: >= 0 } found ? RemoveAt(found) : null;

    public Broadcast TakeFirst() => RemoveAt((0, 0));

    private static bool IsAfter(Broadcast broadcast, int size, long id) =>
        broadcast.Size > size || (broadcast.Size == size && broadcast.Id > id);

    /// <summary>Finds the last broadcast that does not sort after this size and ID. The index is -1 if there is none.</summary>
    private (int Block, int Index) FindLast(int size, long id)
    {
        int number = 0, index = -1;
        for (int end = _blocks.Count; end - number > 1;)
        {
            int middle = (number + end) / 2;
            if (IsAfter(_blocks[middle][0], size, id)) end = middle;
            else number = middle;
        }

        List<Broadcast> block = _blocks[number];
        for (int end = block.Count; end - index > 1;)
        {
            int middle = (index + end) / 2;
            if (IsAfter(block[middle], size, id)) end = middle;
            else index = middle;
        }

        return (number, index);
    }

    private Broadcast RemoveAt((int Block, int Index) position)
    {
        List<Broadcast> block = _blocks[position.Block];
        Broadcast removed = block[position.Index];
        block.RemoveAt(position.Index);
        if (block.Count == 0 && _blocks.Count > 1) _blocks.RemoveAt(position.Block);
        Count--;
        return removed;
    }
}
