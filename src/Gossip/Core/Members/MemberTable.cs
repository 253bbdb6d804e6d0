using System.Numerics;
using Consul.Fast.Net;

namespace Consul.Fast.Gossip.Core.Members;

/// <summary>
/// All known nodes, indexed by name, and the failure detector's probe list. A slot's index is its handle while it is in use. Adding a node
/// may reallocate the slots, so a reference to a slot must not be held across <see cref="Add"/>.
/// </summary>
internal sealed class MemberTable
{
    private MemberSlot[] _slots = new MemberSlot[8];
    private int[] _buckets = new int[16];
    private int[] _list = new int[8];
    private int _used;
    private int _free = MemberSlot.None;

    public MemberTable() => Array.Fill(_buckets, MemberSlot.None);

    /// <summary>The number of slots in use by either the failure detector or the Serf layer.</summary>
    public int Count { get; private set; }

    /// <summary>The number of nodes that the failure detector knows, including dead nodes. This is the n in its formulas.</summary>
    public int ListCount { get; private set; }

    /// <summary>The high-water mark of slot indexes. Slots below it may be free.</summary>
    public int End => _used;

    /// <summary>Slots in probe order.</summary>
    public Span<int> List => _list.AsSpan(0, ListCount);

    public ref MemberSlot this[int slot] => ref _slots[slot];

    public bool IsUsed(int slot) => _slots[slot].Identity is not null;

    public int Find(ReadOnlySpan<byte> name) => Find(name, NodeIdentity.ComputeHash(name));

    /// <summary>Adds a node that is not in the table. Neither the failure detector nor the Serf layer knows it yet.</summary>
    public int Add(NodeIdentity identity)
    {
        if (Count >= _buckets.Length) Rehash(_buckets.Length * 2);
        int slot = Allocate();
        ref int bucket = ref _buckets[identity.Hash & (ulong)(_buckets.Length - 1)];
        _slots[slot] = new MemberSlot
        {
            Identity = identity,
            Suspicion = MemberSlot.None,
            Broadcast = MemberSlot.None,
            Coordinate = MemberSlot.None,
            Next = bucket,
        };
        bucket = slot;
        Count++;
        return slot;
    }

    /// <summary>Frees a slot that both the failure detector and the Serf layer have released.</summary>
    public void Remove(int slot)
    {
        ref MemberSlot removed = ref _slots[slot];
        Invariant.Check(!removed.IsListed && removed.Status == StatusByte.None, $"gossip member slot {(uint)slot} freed while in use");
        ref int link = ref _buckets[removed.Identity.Hash & (ulong)(_buckets.Length - 1)];
        while (link != slot) link = ref _slots[link].Next;
        link = removed.Next;
        removed = new MemberSlot { Next = _free };
        _free = slot;
        Count--;
    }

    /// <summary>
    /// Inserts the slot at a random position in the probe list, so that a new node does not wait a whole round for its first probe.
    /// </summary>
    public void AddToProbeList(int slot, SeededRandom random)
    {
        Invariant.Check(!_slots[slot].IsListed, $"gossip member slot {(uint)slot} added to the probe list twice");
        if (ListCount == _list.Length) Array.Resize(ref _list, ListCount * 2);
        int index = ListCount == 0 ? 0 : random.Below(ListCount);
        _list[ListCount] = _list[index];
        _list[index] = slot;
        ListCount++;
        _slots[slot].IsListed = true;
    }

    /// <summary>
    /// Truncates the probe list to <paramref name="count"/> entries. The caller has moved the entries to drop to the end.
    /// </summary>
    public void TrimList(int count) => ListCount = count;

    /// <summary>Moves the nodes from another table, preserving their slots and probe order. The other table is left empty.</summary>
    public void TakeOver(MemberTable other)
    {
        (_slots, _buckets, _list) = (other._slots, other._buckets, other._list);
        (_used, _free, Count, ListCount) = (other._used, other._free, other.Count, other.ListCount);
        other.Clear();
    }

    /// <summary>Preallocates capacity for the given number of nodes.</summary>
    public void Reserve(int count)
    {
        if (count > _slots.Length) Array.Resize(ref _slots, count);
        if (count > _list.Length) Array.Resize(ref _list, count);
        if (count > _buckets.Length) Rehash((int)BitOperations.RoundUpToPowerOf2((uint)count));
    }

    private void Clear()
    {
        _slots = new MemberSlot[8];
        _list = new int[8];
        _buckets = new int[16];
        Array.Fill(_buckets, MemberSlot.None);
        (_used, _free, Count, ListCount) = (0, MemberSlot.None, 0, 0);
    }

    private int Find(ReadOnlySpan<byte> name, ulong hash)
    {
        int slot = _buckets[hash & (ulong)(_buckets.Length - 1)];
        while (slot != MemberSlot.None)
        {
            NodeIdentity identity = _slots[slot].Identity;
            if (identity.Hash == hash && name.SequenceEqual(identity.Name)) return slot;
            slot = _slots[slot].Next;
        }

        return MemberSlot.None;
    }

    private int Allocate()
    {
        if (_free != MemberSlot.None)
        {
            int slot = _free;
            _free = _slots[slot].Next;
            return slot;
        }

        if (_used == _slots.Length) Array.Resize(ref _slots, _used * 2);
        return _used++;
    }

    private void Rehash(int size)
    {
        _buckets = new int[size];
        Array.Fill(_buckets, MemberSlot.None);
        for (int slot = 0; slot < _used; slot++)
        {
            if (_slots[slot].Identity is not { } identity) continue;
            ref int bucket = ref _buckets[identity.Hash & (ulong)(size - 1)];
            _slots[slot].Next = bucket;
            bucket = slot;
        }
    }
}
