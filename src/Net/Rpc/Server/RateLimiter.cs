namespace Consul.Fast.Net.Rpc;

/// <summary>A token bucket for this node's outgoing RPCs. An RPC takes a token or fails immediately; it never waits. Thread safe.</summary>
public sealed class RateLimiter
{
    private readonly Lock _gate = new();
    private readonly TimeProvider _time;
    private double _rate;
    private double _burst;
    private double _tokens;
    private long _filledAt;
    private bool _unlimited;

    /// <param name="ratePerSecond">Tokens added per second. Negative means unlimited; zero allows only the initial burst.</param>
    /// <param name="burst">The bucket's capacity and initial token count.</param>
    public RateLimiter(double ratePerSecond, int burst, TimeProvider? time = null)
    {
        _time = time ?? TimeProvider.System;
        Reload(ratePerSecond, burst);
    }

    /// <summary>Sets new limits and fills the bucket.</summary>
    public void Reload(double ratePerSecond, int burst)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(burst);
        lock (_gate)
        {
            _rate = ratePerSecond;
            _burst = burst;
            _tokens = burst;
            _filledAt = _time.GetTimestamp();
            Volatile.Write(ref _unlimited, ratePerSecond < 0);
        }
    }

    /// <summary>Takes a token. If none is available, the RPC fails with <see cref="RpcErrors.RateLimited"/>.</summary>
    public bool TryTake()
    {
        if (Volatile.Read(ref _unlimited)) return true;
        lock (_gate)
        {
            long now = _time.GetTimestamp();
            _tokens = Math.Min(_burst, _tokens + (_time.GetElapsedTime(_filledAt, now).TotalSeconds * _rate));
            _filledAt = now;
            if (_tokens < 1) return false;
            _tokens--;
            return true;
        }
    }
}
