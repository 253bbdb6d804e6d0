namespace Consul.Fast.Net.Names;

/// <summary>
/// Schedules lookups. Previously fast names go first and may use all threads, slow names may use half, and new names must leave some free.
/// Unresponsive names therefore delay only each other, however many there are. Not thread safe.
/// </summary>
internal sealed class LookupQueue
{
    private const int Standings = 3;

    /// <summary>Maximum number of remembered names. The table is cleared when it is full.</summary>
    private const int KnownMax = 4096;

    private readonly LinkedList<Lookup>[] _waiting = [new(), new(), new()];
    private readonly int[] _running = new int[Standings];

    /// <summary>For each standing, the maximum number of threads used by names of that standing or worse.</summary>
    private readonly int[] _shares;
    private readonly Dictionary<string, NameLatencyClass> _known = new(StringComparer.OrdinalIgnoreCase);

    public LookupQueue(int threads) => _shares = [threads, threads - Math.Max(1, threads / 8), Math.Max(1, threads / 2)];

    public int Waiting => _waiting[0].Count + _waiting[1].Count + _waiting[2].Count;

    public Lookup Add(string host)
    {
        var lookup = new Lookup(host, _known.GetValueOrDefault(host, NameLatencyClass.Unknown));
        _waiting[(int)lookup.LatencyClass].AddLast(lookup.ListNode);
        return lookup;
    }

    /// <summary>Removes a queued lookup. Returns false if a thread has already picked it up.</summary>
    public bool Remove(Lookup lookup)
    {
        if (lookup.ListNode.List is null) return false;
        _waiting[(int)lookup.LatencyClass].Remove(lookup.ListNode);
        return true;
    }

    /// <summary>Dequeues the next lookup. Returns null if none is queued or no thread is available.</summary>
    public Lookup? Take()
    {
        for (int standing = 0; standing < Standings; standing++)
        {
            if (BusyFrom(standing) >= _shares[standing]) return null;
            if (_waiting[standing].First is not { } first) continue;
            _waiting[standing].RemoveFirst();
            _running[standing]++;
            return first.Value;
        }

        return null;
    }

    /// <summary>Releases a finished lookup's thread and records whether the name was slow.</summary>
    public void Ended(Lookup lookup, bool wasSlow)
    {
        _running[(int)lookup.LatencyClass]--;
        if (_known.Count >= KnownMax) _known.Clear();
        _known[lookup.Host] = wasSlow ? NameLatencyClass.Slow : NameLatencyClass.Quick;
    }

    private int BusyFrom(int standing)
    {
        int busy = 0;
        for (; standing < Standings; standing++) busy += _running[standing];
        return busy;
    }
}
