namespace Consul.Fast.Storage.State;

/// <summary>
/// A linked list of results, oldest first. Rows are stored inline in pages and linked by slot number, so a row is no object for the GC, and
/// adding one reuses the slot of a removed one. A page is copied before its first change after a <see cref="Freeze"/>. Not thread safe.
/// </summary>
internal sealed class WriteResultList
{
    /// <summary>The slot number that ends a list.</summary>
    public const int None = -1;

    /// <summary>Keeps a page out of the large object heap, and quick to copy.</summary>
    private const int PageSize = 256;

    private readonly List<Page> _pages = [];
    private int _firstFree = None;

    public int Count { get; private set; }

    /// <summary>The number of slots that have been used, which is the highest <see cref="Count"/> so far.</summary>
    public int SlotCount { get; private set; }

    public int First { get; private set; } = None;

    public int Last { get; private set; } = None;

    public ref readonly WriteResult this[int slot] => ref Read(slot).Row;

    public int GetNext(int slot) => Read(slot).Next;

    /// <returns>The row's slot, which is valid until the row is removed.</returns>
    public int Append(in WriteResult row)
    {
        int slot = TakeFreeSlot();
        Edit(slot) = new Slot { Row = row, Previous = Last, Next = None };
        if (Last == None) First = slot;
        else Edit(Last).Next = slot;
        Count++;
        return Last = slot;
    }

    public void Replace(int slot, in WriteResult row) => Edit(slot).Row = row;

    public void Remove(int slot)
    {
        ref Slot removed = ref Edit(slot);
        if (removed.Previous == None) First = removed.Next;
        else Edit(removed.Previous).Next = removed.Next;
        if (removed.Next == None) Last = removed.Previous;
        else Edit(removed.Next).Previous = removed.Previous;
        removed = new Slot { Next = _firstFree };
        _firstFree = slot;
        Count--;
    }

    /// <summary>Returns the current rows, without copying them. Any thread may enumerate the result, which never changes.</summary>
    public IEnumerable<WriteResult> Freeze()
    {
        var pages = new Slot[_pages.Count][];
        for (int i = 0; i < pages.Length; i++) _pages[i] = new Page(pages[i] = _pages[i].Slots, IsFrozen: true);
        return Enumerate(pages, First);
    }

    private static IEnumerable<WriteResult> Enumerate(Slot[][] pages, int first)
    {
        for (int slot = first; slot != None; slot = pages[slot / PageSize][slot % PageSize].Next)
            yield return pages[slot / PageSize][slot % PageSize].Row;
    }

    private int TakeFreeSlot()
    {
        if (_firstFree is not None and int slot)
        {
            _firstFree = Read(slot).Next;
            return slot;
        }

        if (SlotCount == _pages.Count * PageSize) _pages.Add(new Page(new Slot[PageSize], IsFrozen: false));
        return SlotCount++;
    }

    private ref readonly Slot Read(int slot) => ref _pages[slot / PageSize].Slots[slot % PageSize];

    private ref Slot Edit(int slot)
    {
        Page page = _pages[slot / PageSize];
        if (page.IsFrozen) _pages[slot / PageSize] = page = new Page([.. page.Slots], IsFrozen: false);
        return ref page.Slots[slot % PageSize];
    }

    private readonly record struct Page(Slot[] Slots, bool IsFrozen);

    private struct Slot
    {
        public WriteResult Row;
        public int Previous;

        /// <summary>The next row or, in a free slot, the next free slot.</summary>
        public int Next;
    }
}
