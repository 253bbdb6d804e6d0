namespace Consul.Fast.Storage.Watches;

/// <summary>
/// The latest published changes, which show whether a query has missed one while it was evaluated. Without them, a query that takes
/// longer than the interval between unrelated writes would run again and again, and never park. Not thread safe.
/// </summary>
internal sealed class RecentChanges
{
    internal const int Capacity = 2048;

    /// <summary>Longer keys are not retained, which limits the memory of deleted keys to 2 MiB.</summary>
    internal const int KeyBytesMax = 1024;

    /// <summary>Bounds the time for which the hub's lock is held.</summary>
    private const int ComparisonsMax = 32 * Capacity;

    private (Change Change, ulong Version)[]? _ring;
    private long _added;

    /// <summary>All changes after this version are in the ring.</summary>
    private ulong _floor;

    public void Add(ChangeSet changes, ulong version)
    {
        if (changes.Count > Capacity) Reset(version);
        for (int i = 0; i < changes.Count && version > _floor; i++)
        {
            Change change = changes.Changes[i];
            if (change.Key.Length > KeyBytesMax)
            {
                Reset(version);
                return;
            }

            ref (Change Change, ulong Version) slot = ref (_ring ??= new (Change, ulong)[Capacity])[_added++ % Capacity];
            _floor = Math.Max(_floor, slot.Version);
            slot = (change, version);
        }
    }

    /// <summary>Records that anything may have changed up to a version.</summary>
    public void Reset(ulong version) => _floor = version;

    /// <summary>Returns false if nothing in the set has changed after a version, and true if it has or if that is unknown.</summary>
    public bool MayAffect(WatchSet watches, ulong seenVersion)
    {
        if (seenVersion < _floor) return true;
        int comparisons = 0;
        for (long i = _added - 1; i >= Math.Max(_added - Capacity, 0); i--)
        {
            (Change change, ulong version) = _ring![i % Capacity];
            if (version <= seenVersion) break;
            comparisons += watches.Topics.Count;
            if (comparisons > ComparisonsMax || Affects(change, watches)) return true;
        }

        return false;
    }

    private static bool Affects(in Change change, WatchSet watches)
    {
        foreach (WatchSet.Topic topic in watches.Topics)
        {
            if (topic.Table != change.Table) continue;
            ReadOnlySpan<byte> watched = watches.GetKey(topic), changed = change.Key;
            if (topic.IsPrefix ? changed.StartsWith(watched) : changed.SequenceEqual(watched)) return true;
            if (change.IsPrefix && watched.StartsWith(changed)) return true;
        }

        return false;
    }
}
