namespace Consul.Fast.Consensus.Core;

/// <summary>Measures how long entries take to be stored, by following one entry at a time.</summary>
internal struct LatencySampler
{
    /// <summary>The entry that is being followed; 0 for none.</summary>
    private ulong _index;
    private TimeSpan _startedAt;
    private TimeSpan _lastSample;

    /// <summary>Returns the last sample, or the age of the entry that is being followed if that is longer.</summary>
    public readonly TimeSpan GetLatency(TimeSpan now) => _index != 0 && now - _startedAt > _lastSample ? now - _startedAt : _lastSample;

    /// <summary>Records progress. Returns true if that completed a sample.</summary>
    /// <param name="stored">The newest entry that is stored.</param>
    /// <param name="last">The newest entry that is to be stored.</param>
    public bool Advance(TimeSpan now, ulong stored, ulong last)
    {
        if (stored < _index) return false;
        bool isComplete = _index != 0;
        if (isComplete) _lastSample = now - _startedAt;
        (_index, _startedAt) = (last > stored ? last : 0, now);
        return isComplete;
    }
}
