using System.Collections.Concurrent;

namespace Consul.Fast.Chaos.Tests.Load;

/// <summary>
/// Tracks reads in the default and stale consistency modes, which may return old values. The only possible check is that each value read
/// was actually written. Thread safe.
/// </summary>
internal sealed class LooseReads
{
    private readonly ConcurrentDictionary<(string Key, string Value), bool> _meant = [];
    private readonly ConcurrentDictionary<(string Key, string Value), bool> _rejected = [];
    private readonly ConcurrentDictionary<(string Key, string Value), bool> _seen = [];
    private int _count;

    public int Count => Volatile.Read(ref _count);

    /// <summary>Records a write before it is sent.</summary>
    public void Mean(string key, string value) => _meant[(key, value)] = true;

    /// <summary>Records that a write definitely had no effect.</summary>
    public void Reject(string key, string value) => _rejected[(key, value)] = true;

    public void See(string key, string? value)
    {
        Interlocked.Increment(ref _count);
        if (value is not null) _seen[(key, value)] = true;
    }

    public IEnumerable<string> FindErrors()
    {
        foreach ((string key, string value) in _seen.Keys)
        {
            if (!_meant.ContainsKey((key, value))) yield return $"{key}: '{value}' was read and never written";
            else if (_rejected.ContainsKey((key, value))) yield return $"{key}: '{value}' was read though its write was refused";
        }
    }
}
