namespace Consul.Fast.Storage.State;

/// <summary>
/// Tracks how much of one limit of a <see cref="WriteResultQueue"/> each owner uses. The order depends only on the rows, so a server that
/// rebuilds it from a snapshot evicts the same rows as the others. Not thread safe.
/// </summary>
/// <param name="weigh">Returns what a row counts against the limit. Rows without weight are not tracked.</param>
internal sealed class OwnerShares(Func<WriteResult, int> weigh)
{
    /// <summary>A smaller queue is not shrunk.</summary>
    private const int RetainedCapacity = 64;

    private readonly Dictionary<ulong, Share> _byOwner = [];

    /// <summary>The largest share first; among equal shares, the one with the oldest row.</summary>
    private readonly SortedSet<Share> _bySize = new(Comparer<Share>.Create(static (left, right) =>
        left.Weight != right.Weight ? right.Weight.CompareTo(left.Weight)
            : left.Rows.Peek().Value.Sequence.CompareTo(right.Rows.Peek().Value.Sequence)));

    /// <summary>The oldest row of the owner with the largest share. At least one row must be tracked.</summary>
    public LinkedListNode<WriteResult> OldestOfLargest => _bySize.Min!.Rows.Peek();

    public LinkedListNode<WriteResult>? FindOldest(ulong owner) => _byOwner.GetValueOrDefault(owner)?.Rows.Peek();

    /// <summary>Tracks a row that is newer than all others.</summary>
    public void Add(LinkedListNode<WriteResult> row)
    {
        if (weigh(row.Value) is not (> 0 and int weight)) return;
        if (_byOwner.TryGetValue(row.Value.Owner, out Share? share)) _bySize.Remove(share);
        else _byOwner[row.Value.Owner] = share = new Share();
        share.Rows.Enqueue(row);
        share.Weight += weight;
        _bySize.Add(share);
    }

    /// <summary>Stops tracking a row, which must have no weight or be its owner's oldest tracked row.</summary>
    public void Remove(WriteResult row)
    {
        if (weigh(row) is not (> 0 and int weight)) return;
        Share share = _byOwner[row.Owner];
        _bySize.Remove(share);
        share.Rows.Dequeue();
        share.Weight -= weight;
        if (share.Rows.Count == 0) _byOwner.Remove(row.Owner);
        else _bySize.Add(share);
        if (share.Rows.Capacity > Math.Max(RetainedCapacity, 8 * share.Rows.Count)) share.Rows.TrimExcess();
    }

    public void Clear()
    {
        _byOwner.Clear();
        _bySize.Clear();
    }

    private sealed class Share
    {
        /// <summary>Oldest first; never empty while the share is tracked.</summary>
        public Queue<LinkedListNode<WriteResult>> Rows { get; } = new();

        public long Weight { get; set; }
    }
}
