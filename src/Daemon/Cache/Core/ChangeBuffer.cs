namespace Consul.Fast.Daemon.Cache.Core;

/// <summary>
/// The most recent changes of a query, for readers that hold only a position. A reader that falls behind <see cref="Floor"/> must catch up
/// elsewhere, so slow readers cannot increase memory use. Not thread safe.
/// </summary>
internal sealed class ChangeBuffer<T>(int maxCount, long maxBytes, ulong floor = 0)
    where T : class
{
    private readonly List<(T Change, ulong End, long Bytes)> _changes = [];
    private long _bytes;

    /// <summary>The buffer has every change after this position.</summary>
    public ulong Floor { get; private set; } = floor;

    public bool IsEmpty => _changes.Count == 0;

    /// <summary>The position after the newest change.</summary>
    public ulong End => IsEmpty ? Floor : _changes[^1].End;

    /// <summary>Appends changes and evicts older ones. The new changes are retained at any size, so that they reach the readers.</summary>
    /// <param name="changes">Each change, with the position after it and its size.</param>
    public void Add(params ReadOnlySpan<(T Change, ulong End, long Bytes)> changes)
    {
        int older = _changes.Count, evicted = 0;
        _changes.AddRange(changes);
        foreach ((_, _, long bytes) in changes) _bytes += bytes;
        for (long left = _bytes; evicted < older && (_changes.Count - evicted > maxCount || left > maxBytes); evicted++)
            left -= _changes[evicted].Bytes;
        RemoveOldest(evicted);
    }

    /// <summary>Returns the first retained change after a position, or null.</summary>
    public T? FindAfter(ulong position) => IndexAfter(position) is var first && first < _changes.Count ? _changes[first].Change : null;

    /// <summary>Returns all retained changes after a position.</summary>
    public T[] CopyAfter(ulong position)
    {
        int first = IndexAfter(position);
        var copy = new T[_changes.Count - first];
        for (int i = 0; i < copy.Length; i++) copy[i] = _changes[first + i].Change;
        return copy;
    }

    /// <summary>Removes the changes up to a position that all readers have reached.</summary>
    public void RemoveThrough(ulong position) => RemoveOldest(IndexAfter(position));

    /// <summary>Releases all memory, and continues from a position.</summary>
    public void Reset(ulong position)
    {
        _changes.Clear();
        _changes.TrimExcess();
        (Floor, _bytes) = (position, 0);
    }

    /// <summary>Searches backwards, because most readers are nearly up to date.</summary>
    private int IndexAfter(ulong position)
    {
        int first = _changes.Count;
        while (first > 0 && _changes[first - 1].End > position) first--;
        return first;
    }

    private void RemoveOldest(int count)
    {
        for (int i = 0; i < count; i++) (Floor, _bytes) = (_changes[i].End, _bytes - _changes[i].Bytes);
        _changes.RemoveRange(0, count);
    }
}
