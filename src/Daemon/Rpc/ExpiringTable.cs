namespace Consul.Fast.Daemon.Rpc;

/// <summary>
/// A table that is bounded by the size of its entries, and drops the idle ones. It has two generations. Using an entry moves it to the
/// young one; the old one is dropped when the young one reaches half of the limit, and at every <see cref="ExpiringTable.Period"/>.
/// Thread safe.
/// </summary>
/// <param name="limit">In bytes.</param>
internal sealed class ExpiringTable<TKey, TValue>(long limit, TimeProvider time)
    where TKey : notnull
    where TValue : class
{
    private readonly Lock _gate = new();
    private Dictionary<TKey, (TValue Value, long Bytes)> _young = [];
    private Dictionary<TKey, (TValue Value, long Bytes)> _old = [];
    private long _youngBytes;
    private bool _isExpiring;

    /// <summary>The size of the largest entry that may be stored.</summary>
    public long EntryBytesMax => limit / 4;

    public int Count
    {
        get
        {
            lock (_gate) return _young.Count + _old.Count;
        }
    }

    public TValue? Find(TKey key)
    {
        lock (_gate)
        {
            if (_young.TryGetValue(key, out (TValue Value, long Bytes) entry)) return entry.Value;
            if (!_old.Remove(key, out entry)) return null;
            AddYoung(key, entry.Value, entry.Bytes);
            return entry.Value;
        }
    }

    public void Set(TKey key, TValue value, long bytes)
    {
        lock (_gate)
        {
            Remove(key);
            AddYoung(key, value, bytes);
            if (_isExpiring) return;
            _isExpiring = true;
        }

        _ = ExpireAsync();
    }

    public void Remove(TKey key)
    {
        lock (_gate)
        {
            if (_young.Remove(key, out (TValue Value, long Bytes) entry)) _youngBytes -= entry.Bytes;
            else _old.Remove(key);
        }
    }

    private void AddYoung(TKey key, TValue value, long bytes)
    {
        if (_youngBytes + bytes > limit / 2) Age();
        _young.Add(key, (value, bytes));
        _youngBytes += bytes;
    }

    private void Age() => (_old, _young, _youngBytes) = (_young, [], 0);

    /// <summary>Runs only while the table has entries, so the table needs no disposal.</summary>
    private async Task ExpireAsync()
    {
        while (true)
        {
            await Task.Delay(ExpiringTable.Period, time).ConfigureAwait(false);
            lock (_gate)
            {
                Age();
                _isExpiring = _old.Count > 0;
                if (!_isExpiring) return;
            }
        }
    }
}

internal static class ExpiringTable
{
    /// <summary>An idle entry is dropped after one to two periods.</summary>
    public static readonly TimeSpan Period = TimeSpan.FromSeconds(20);
}
