namespace Consul.Fast.Daemon.Client;

/// <summary>An LRU cache of server replies with a TTL per entry. Also caches negative results. Thread safe.</summary>
/// <param name="limit">Maximum number of entries.</param>
/// <param name="lifetime">How long an entry is fresh. Expired entries are retained for use while no server is reachable.</param>
internal sealed class AgedCache<T>(int limit, TimeSpan lifetime, TimeProvider time)
    where T : class
{
    private readonly Lock _gate = new();
    private readonly Dictionary<string, LinkedListNode<Entry>> _entries = new(StringComparer.Ordinal);
    private readonly LinkedList<Entry> _byUse = [];

    /// <summary>Gets an entry, even if it has expired.</summary>
    /// <param name="freshUntil">The expiry timestamp.</param>
    public bool TryGet(string key, out T? value, out long freshUntil)
    {
        lock (_gate)
        {
            if (!_entries.TryGetValue(key, out LinkedListNode<Entry>? node))
            {
                (value, freshUntil) = (null, 0);
                return false;
            }

            _byUse.Remove(node);
            _byUse.AddFirst(node);
            (value, freshUntil) = (node.Value.Value, node.Value.FreshUntil);
            return true;
        }
    }

    /// <summary>Stores a server's reply, or extends the TTL of a cached value.</summary>
    /// <returns>The expiry timestamp.</returns>
    public long Set(string key, T? value)
    {
        long freshUntil = time.GetTimestamp() + (long)(lifetime.TotalSeconds * time.TimestampFrequency);
        lock (_gate)
        {
            if (_entries.Remove(key, out LinkedListNode<Entry>? old)) _byUse.Remove(old);
            _entries.Add(key, _byUse.AddFirst(new Entry(key, value, freshUntil)));
            if (_entries.Count > limit)
            {
                _entries.Remove(_byUse.Last!.Value.Key);
                _byUse.RemoveLast();
            }
        }

        return freshUntil;
    }

    public void Drop(string key)
    {
        lock (_gate)
        {
            if (_entries.Remove(key, out LinkedListNode<Entry>? node)) _byUse.Remove(node);
        }
    }

    private readonly record struct Entry(string Key, T? Value, long FreshUntil);
}
