using System.Runtime.InteropServices;

namespace Consul.Fast.Storage.State;

/// <summary>
/// Tracks how much of one limit of a <see cref="WriteResultQueue"/> each owner uses. The order depends only on the rows, so a server that
/// rebuilds it from a snapshot evicts the same rows as the others. Rows are identified by their slots. Not thread safe.
/// </summary>
internal sealed class OwnerShares(WriteResultList rows)
{
    private readonly Dictionary<ulong, Share> _byOwner = [];

    /// <summary>A binary heap in the order of <see cref="Share.Precedes"/>.</summary>
    private readonly List<Share> _heap = [];

    /// <summary>By slot, the same owner's next tracked row. Undefined for an owner's newest row.</summary>
    private readonly List<int> _next = [];

    /// <summary>The oldest row of the owner with the largest share. At least one row must be tracked.</summary>
    public int OldestOfLargest => _heap[0].Oldest;

    /// <returns><see cref="WriteResultList.None"/> if no row of the owner is tracked.</returns>
    public int FindOldest(ulong owner) => _byOwner.TryGetValue(owner, out Share? share) ? share.Oldest : WriteResultList.None;

    /// <summary>Tracks a row that is newer than all others.</summary>
    /// <param name="weight">What the row counts against the limit. A row without weight is not tracked.</param>
    public void Add(int slot, int weight)
    {
        if (weight <= 0) return;
        ref readonly WriteResult row = ref rows[slot];
        if (slot >= _next.Count) CollectionsMarshal.SetCount(_next, slot + 1);
        if (_byOwner.TryGetValue(row.Owner, out Share? share)) _next[share.Newest] = slot;
        else
        {
            _byOwner[row.Owner] = share = new Share { Oldest = slot, OldestSequence = row.Sequence, Position = _heap.Count };
            _heap.Add(share);
        }

        share.Newest = slot;
        share.Weight += weight;
        MoveUp(share);
    }

    /// <summary>Stops tracking a row, which must have no weight or be its owner's oldest tracked row.</summary>
    /// <param name="weight">The weight with which the row was added.</param>
    public void Remove(int slot, int weight)
    {
        if (weight <= 0) return;
        ulong owner = rows[slot].Owner;
        Share share = _byOwner[owner];
        if (slot == share.Newest)
        {
            _byOwner.Remove(owner);
            RemoveFromHeap(share);
            return;
        }

        share.Oldest = _next[slot];
        share.OldestSequence = rows[share.Oldest].Sequence;
        share.Weight -= weight;
        MoveDown(share);
    }

    private void RemoveFromHeap(Share share)
    {
        Share last = _heap[^1];
        Swap(share, last);
        _heap.RemoveAt(_heap.Count - 1);
        if (last == share) return;
        MoveUp(last);
        MoveDown(last);
    }

    private void MoveUp(Share share)
    {
        while (share.Position > 0 && _heap[(share.Position - 1) / 2] is var parent && share.Precedes(parent)) Swap(share, parent);
    }

    private void MoveDown(Share share)
    {
        while ((2 * share.Position) + 1 is var left && left < _heap.Count)
        {
            Share child = left + 1 < _heap.Count && _heap[left + 1].Precedes(_heap[left]) ? _heap[left + 1] : _heap[left];
            if (!child.Precedes(share)) return;
            Swap(share, child);
        }
    }

    private void Swap(Share one, Share other)
    {
        (one.Position, other.Position) = (other.Position, one.Position);
        _heap[one.Position] = one;
        _heap[other.Position] = other;
    }

    /// <summary>The tracked rows of one owner; there is at least one.</summary>
    private sealed class Share
    {
        public int Oldest { get; set; }

        public ulong OldestSequence { get; set; }

        public int Newest { get; set; }

        public long Weight { get; set; }

        /// <summary>The position in the heap.</summary>
        public int Position { get; set; }

        /// <summary>The largest share comes first; among equal shares, the one with the oldest row.</summary>
        public bool Precedes(Share other) => Weight != other.Weight ? Weight > other.Weight : OldestSequence < other.OldestSequence;
    }
}
