namespace Consul.Fast.Gossip.Core.Broadcasts;

/// <summary>
/// Broadcasts waiting to be piggybacked. They are selected by fewest transmissions, then largest that fits, then newest. Each transmit
/// count has a tier sorted by size and age, so selection is a binary search.
/// </summary>
/// <remarks>
/// A refutation by this node bypasses the tiers and is sent first, because a false suspicion spreads with every packet. There is at most
/// one, since a newer message about a node invalidates the older message.
/// </remarks>
internal sealed class BroadcastQueue
{
    private readonly List<BroadcastTier> _tiers = [];
    private Broadcast? _urgent;
    private long _lastId;
    private int _lowest;

    public int Count { get; private set; }

    /// <summary>Queues a new broadcast.</summary>
    public void Add(Broadcast broadcast)
    {
        broadcast.Queue = this;
        broadcast.Id = ++_lastId;
        Put(broadcast);
    }

    /// <summary>Removes a broadcast so that it is not sent again.</summary>
    public void Remove(Broadcast broadcast)
    {
        Count--;
        if (broadcast == _urgent) _urgent = null;
        else _tiers[broadcast.Transmits].Remove(broadcast);
    }

    /// <summary>
    /// Dequeues broadcasts that fit in <paramref name="available"/> bytes, counting <paramref name="overhead"/> extra bytes for each, and
    /// appends them to <paramref name="taken"/>. The caller sends them and puts them back.
    /// </summary>
    /// <returns>The number of bytes remaining.</returns>
    public int Take(int available, int overhead, TakenBroadcasts taken)
    {
        if (Count == 0) return available;
        if (_urgent is { } urgent && urgent.Size + overhead <= available && taken.Count < TakenBroadcasts.CountMax)
        {
            _urgent = null;
            Count--;
            taken.Add(urgent);
            available -= urgent.Size + overhead;
        }

        for (int i = _lowest; i < _tiers.Count; i++)
        {
            BroadcastTier tier = _tiers[i];
            if (tier.Count == 0 && i == _lowest) _lowest++;
            while (taken.Count < TakenBroadcasts.CountMax && tier.TakeLargest(available - overhead) is { } broadcast)
            {
                Count--;
                taken.Add(broadcast);
                available -= broadcast.Size + overhead;
            }
        }

        return available;
    }

    /// <summary>Counts a transmission and requeues the broadcast. Returns false instead if it has reached the retransmit limit.</summary>
    public bool TryPutBack(Broadcast broadcast, int limit)
    {
        if (++broadcast.Transmits >= limit) return false;
        Put(broadcast);
        return true;
    }

    /// <summary>
    /// Removes the lowest-priority broadcast: the most transmitted, then the smallest, then the oldest. Returns null if the queue is empty.
    /// </summary>
    public Broadcast? TakeLeastUseful()
    {
        for (int i = _tiers.Count - 1; i >= 0; i--)
        {
            if (_tiers[i].Count == 0) continue;
            Count--;
            return _tiers[i].TakeFirst();
        }

        return null;
    }

    private void Put(Broadcast broadcast)
    {
        Count++;
        if (broadcast.IsUrgent && _urgent is null)
        {
            _urgent = broadcast;
            return;
        }

        while (_tiers.Count <= broadcast.Transmits) _tiers.Add(new BroadcastTier());
        if (broadcast.Transmits < _lowest) _lowest = broadcast.Transmits;
        _tiers[broadcast.Transmits].Add(broadcast);
    }
}

/// <summary>The broadcasts selected for one packet, in send order.</summary>
internal sealed class TakenBroadcasts
{
    /// <summary>A compound message holds 255 parts, and the first may be the message that the broadcasts piggyback on.</summary>
    public const int CountMax = 254;

    private readonly Broadcast[] _items = new Broadcast[CountMax];

    public int Count { get; private set; }

    public Broadcast this[int index] => _items[index];

    public void Add(Broadcast broadcast) => _items[Count++] = broadcast;

    public void Clear() => Count = 0;
}
