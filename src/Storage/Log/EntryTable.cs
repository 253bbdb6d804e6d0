namespace Consul.Fast.Storage.Log;

/// <summary>The location of an entry's record.</summary>
/// <param name="Address">Address of the record's first byte.</param>
/// <param name="Length">Length of the record, excluding any frame headers within it.</param>
/// <param name="Back">Distance in bytes from the start of the record's batch to <paramref name="Address"/>.</param>
internal readonly record struct EntryLocation(long Address, int Length, int Back);

/// <summary>Maps a contiguous range of Raft indexes to record locations.</summary>
internal sealed class EntryTable
{
    private EntryLocation[] _ring = new EntryLocation[1024];

    public int Count { get; private set; }

    /// <summary>Lowest index; 0 when empty.</summary>
    public ulong First { get; private set; }

    /// <summary>Highest index; 0 when empty.</summary>
    public ulong Last => Count == 0 ? 0 : First + (ulong)Count - 1;

    public EntryLocation this[ulong index] => _ring[Slot(index)];

    public bool Contains(ulong index) => Count > 0 && index - First < (ulong)Count;

    /// <summary>Adds an entry, replacing any entries at or after its index.</summary>
    /// <returns>False if the entry would leave a gap.</returns>
    public bool TryAdd(ulong index, EntryLocation location)
    {
        if (Count > 0 && index > Last + 1) return false;
        RemoveFrom(index);
        if (Count == 0) First = index;
        EnsureCapacity(Count + 1);
        Count++;
        _ring[Slot(index)] = location;
        return true;
    }

    public void EnsureCapacity(int count)
    {
        while (count > _ring.Length) Grow();
    }

    /// <summary>Removes an entry and everything after it.</summary>
    public void RemoveFrom(ulong index)
    {
        if (Count == 0 || index > Last) return;
        if (index <= First) Clear();
        else Count = (int)(index - First);
    }

    /// <summary>Removes an entry and everything before it.</summary>
    public void RemoveTo(ulong index)
    {
        if (Count == 0 || index < First) return;
        if (index >= Last)
        {
            Clear();
            return;
        }
        Count -= (int)(index - First + 1);
        First = index + 1;
    }

    public void Clear()
    {
        Count = 0;
        First = 0;
    }

    private int Slot(ulong index) => (int)(index & (ulong)(_ring.Length - 1));

    private void Grow()
    {
        var larger = new EntryLocation[_ring.Length * 2];
        for (var index = First; index <= Last; index++) larger[index & (ulong)(larger.Length - 1)] = _ring[Slot(index)];
        _ring = larger;
    }
}
