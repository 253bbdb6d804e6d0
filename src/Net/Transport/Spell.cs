namespace Consul.Fast.Net.Transport;

/// <summary>Suppresses a repeated warning after its first occurrence, until a minute has passed without any. Thread safe.</summary>
public sealed class Spell(TimeProvider? time = null)
{
    private static readonly TimeSpan Rest = TimeSpan.FromMinutes(1);

    private readonly TimeProvider _time = time ?? TimeProvider.System;

    /// <summary>Timestamp of the latest occurrence; zero before the first.</summary>
    private long _latest;

    /// <summary>Records an occurrence. Returns true if it is the first of a series and should be logged.</summary>
    public bool Begins()
    {
        long now = _time.GetTimestamp();
        long before = Interlocked.Exchange(ref _latest, now);
        return before == 0 || _time.GetElapsedTime(before, now) > Rest;
    }
}
