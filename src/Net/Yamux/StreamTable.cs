namespace Consul.Fast.Net.Yamux;

/// <summary>
/// An open-addressing table of open streams by ID, without boxing or virtual calls. Not thread safe; guarded by the session's lock.
/// </summary>
internal sealed class StreamTable
{
    private const int SlotsMin = 4;

    // The peer chooses stream IDs, so a random multiplier prevents it from forcing hash collisions.
    private static readonly ulong s_multiplier = (ulong)Random.Shared.NextInt64() | 1;

    private Slot[] _slots = new Slot[SlotsMin];
    private int _shift = 64 - 2;

    public int Count { get; private set; }

    public YamuxStream? Find(uint id)
    {
        Slot[] slots = _slots;
        for (int at = GetSlot(id); ; at = (at + 1) & (slots.Length - 1))
        {
            ref Slot slot = ref slots[at];
            if (slot.Stream is null) return null;
            if (slot.Id == id) return slot.Stream;
        }
    }

    /// <summary>Adds a stream whose ID is not in the table.</summary>
    public void Add(uint id, YamuxStream stream)
    {
        if ((Count + 1) * 4 > _slots.Length * 3) Resize(_slots.Length * 2);
        Insert(id, stream);
        Count++;
    }

    public bool Remove(uint id)
    {
        int mask = _slots.Length - 1;
        int at = GetSlot(id);
        for (; ; at = (at + 1) & mask)
        {
            if (_slots[at].Stream is null) return false;
            if (_slots[at].Id == id) break;
        }

        CloseGap(at, mask);
        Count--;
        if (_slots.Length > SlotsMin && Count * 8 < _slots.Length) Resize(_slots.Length / 2);
        return true;
    }

    /// <summary>Removes and returns all streams.</summary>
    public YamuxStream[] Drain()
    {
        var streams = new YamuxStream[Count];
        int count = 0;
        foreach (Slot slot in _slots)
        {
            if (slot.Stream is not null) streams[count++] = slot.Stream;
        }

        Count = 0;
        Resize(SlotsMin);
        return streams;
    }

    private int GetSlot(uint id) => (int)((id * s_multiplier) >> _shift);

    /// <summary>Backward-shift deletion: moves later entries into the gap, unless that would put them before their home slot.</summary>
    private void CloseGap(int gap, int mask)
    {
        for (int at = (gap + 1) & mask; _slots[at].Stream is not null; at = (at + 1) & mask)
        {
            int home = GetSlot(_slots[at].Id);
            if (((at - home) & mask) < ((at - gap) & mask)) continue;
            _slots[gap] = _slots[at];
            gap = at;
        }

        _slots[gap] = default;
    }

    private void Insert(uint id, YamuxStream stream)
    {
        int at = GetSlot(id);
        for (; _slots[at].Stream is not null; at = (at + 1) & (_slots.Length - 1))
            Invariant.Check(_slots[at].Id != id, $"yamux stream ID {id} used by two streams");
        _slots[at] = new Slot { Id = id, Stream = stream };
    }

    private void Resize(int length)
    {
        Slot[] old = _slots;
        int left = Count;
        _slots = new Slot[length];
        _shift = 64 - System.Numerics.BitOperations.Log2((uint)length);
        for (int i = 0; left > 0; i++)
        {
            if (old[i].Stream is not { } stream) continue;
            Insert(old[i].Id, stream);
            left--;
        }
    }

    private struct Slot
    {
        public uint Id;
        public YamuxStream? Stream;
    }
}
