namespace Consul.Fast.Daemon.Checks.External;

/// <summary>
/// Decides when a holder offers its lock to the other agents. If all its targets fail, the holder may have lost its own route. It cannot
/// know that, so the agents take turns, which get longer for as long as no target responds. Not thread safe.
/// </summary>
internal sealed class LockTurns(TimeProvider time)
{
    public static readonly TimeSpan FirstTurn = TimeSpan.FromSeconds(15);

    /// <summary>Bounds the time for which an agent without a route keeps the lock after the targets have recovered.</summary>
    public static readonly TimeSpan LongestTurn = TimeSpan.FromMinutes(4);

    /// <summary>Long enough for every other agent to poll the lock.</summary>
    public static readonly TimeSpan Offer = TimeSpan.FromSeconds(5);

    /// <summary>After a break of this many turns, the failure is another one.</summary>
    private const int BreakTurns = 8;

    private TimeSpan _turn = FirstTurn;
    private long? _failingSince;
    private long? _offeredAt;

    /// <summary>Whether the agent must leave the lock free.</summary>
    public bool IsOffering => _offeredAt is { } offered && time.GetElapsedTime(offered) < Offer;

    /// <summary>Returns true if a turn has just ended.</summary>
    /// <param name="allFail">Whether this agent holds the lock, and all of several targets fail.</param>
    public bool Observe(bool allFail)
    {
        if (!allFail) _failingSince = null;
        if (!allFail || IsOffering) return false;
        if (_failingSince is null && _offeredAt is { } offered && time.GetElapsedTime(offered) > BreakTurns * _turn) Reset();
        if (time.GetElapsedTime(_failingSince ??= time.GetTimestamp()) < _turn) return false;
        (_failingSince, _offeredAt, _turn) = (null, time.GetTimestamp(), 2 * _turn < LongestTurn ? 2 * _turn : LongestTurn);
        return true;
    }

    /// <summary>Call when a target responds.</summary>
    public void Reset() => _turn = FirstTurn;
}
