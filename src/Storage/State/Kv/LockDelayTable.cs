using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Storage.State;

/// <summary>
/// Keys that temporarily cannot be locked because their holder's session was invalidated. Local to this server and based on its clock; not
/// part of the replicated state. Thread safe.
/// </summary>
internal sealed class LockDelayTable(TimeProvider time)
{
    /// <summary>Once the table reaches this size, an insert first removes expired entries.</summary>
    private const int SweepSize = 1024;

    private readonly Lock _gate = new();
    private readonly Dictionary<byte[], long> _expiries = new(BytesComparer.Instance);
    private int _count;
    private int _sweepAt = SweepSize;
    private long _lastExpiry = long.MinValue;

    /// <summary>The time until all current delays have ended.</summary>
    public TimeSpan LongestRemaining
    {
        get
        {
            long now = time.GetTimestamp();
            lock (_gate) return now < _lastExpiry ? time.GetElapsedTime(now, _lastExpiry) : TimeSpan.Zero;
        }
    }

    public void Add(byte[] key, TimeSpan delay)
    {
        long expiry = time.GetTimestamp() + (long)(delay.TotalSeconds * time.TimestampFrequency);
        lock (_gate)
        {
            if (_expiries.Count >= _sweepAt) Sweep();
            _expiries[key] = expiry;
            _lastExpiry = Math.Max(_lastExpiry, expiry);
            _count = _expiries.Count;
        }
    }

    /// <summary>Returns a key's remaining lock-delay, or zero if there is none.</summary>
    public TimeSpan Remaining(ReadOnlySpan<byte> key)
    {
        if (Volatile.Read(ref _count) == 0) return TimeSpan.Zero;
        lock (_gate)
        {
            if (!_expiries.GetAlternateLookup<ReadOnlySpan<byte>>().TryGetValue(key, out long expiry)) return TimeSpan.Zero;
            long now = time.GetTimestamp();
            if (now < expiry) return time.GetElapsedTime(now, expiry);
            _expiries.GetAlternateLookup<ReadOnlySpan<byte>>().Remove(key);
            _count = _expiries.Count;
            return TimeSpan.Zero;
        }
    }

    private void Sweep()
    {
        long now = time.GetTimestamp();
        foreach ((byte[] key, long expiry) in _expiries)
        {
            if (expiry <= now) _expiries.Remove(key);
        }

        _sweepAt = Math.Max(SweepSize, _expiries.Count * 2);
    }
}
