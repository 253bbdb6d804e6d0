using Consul.Fast.Daemon.Cache.Core;

namespace Consul.Fast.Daemon.Dns.Outages;

/// <summary>A server's reply to a catalog read.</summary>
/// <param name="Bytes">The estimated memory usage.</param>
/// <param name="ReadAt">The timestamp at which the read started.</param>
/// <param name="Lag">How stale the server's own state was.</param>
internal readonly record struct LastResult(object Value, long Bytes, long ReadAt, TimeSpan Lag);

/// <summary>Holds the last result of each read, and evicts the results that servers confirmed least recently. Thread safe.</summary>
/// <param name="limit">In bytes. One result may use half of it.</param>
internal sealed class LastResultTable(long limit)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<CacheKey, LinkedListNode<(CacheKey Key, LastResult Last)>> _entries = [];
    private readonly LinkedList<(CacheKey Key, LastResult Last)> _newestFirst = [];
    private long _bytes;

    /// <summary>The start of the latest read that removed a result. Reads from before that time add no results.</summary>
    private long _invalidatedAt;

    public bool IsEmpty => Volatile.Read(ref _bytes) == 0;

    public LastResult? Find(in CacheKey key)
    {
        lock (_gate) return _entries.TryGetValue(key, out var node) ? node.Value.Last : null;
    }

    /// <summary>Stores a result, unless that of a later read has overtaken it. Replacing a result does not allocate.</summary>
    public void Set(in CacheKey key, in LastResult result)
    {
        lock (_gate)
        {
            if (_entries.TryGetValue(key, out var node))
            {
                if (node.Value.Last.ReadAt > result.ReadAt) return;
                _bytes -= node.Value.Last.Bytes;
                _newestFirst.Remove(node);
                node.ValueRef.Last = result;
                _newestFirst.AddFirst(node);
            }
            else
            {
                if (result.ReadAt < _invalidatedAt) return;
                _entries.Add(key, _newestFirst.AddFirst((key, result)));
            }

            _bytes += result.Bytes;
            if (result.Bytes > limit / 2) Remove(key);
            while (_bytes > limit) Remove(_newestFirst.Last!.Value.Key);
        }
    }

    /// <summary>Removes a result after a denial or an empty reply. The late reply to an earlier read cannot bring it back.</summary>
    public void Invalidate(in CacheKey key, long readAt)
    {
        lock (_gate)
        {
            if (Remove(key)) _invalidatedAt = Math.Max(_invalidatedAt, readAt);
        }
    }

    private bool Remove(in CacheKey key)
    {
        if (!_entries.Remove(key, out var node)) return false;
        _bytes -= node.Value.Last.Bytes;
        _newestFirst.Remove(node);
        return true;
    }
}
