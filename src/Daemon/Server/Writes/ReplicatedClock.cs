using Consul.Fast.Storage.State;

namespace Consul.Fast.Daemon.Server;

/// <summary>
/// Continues a clock in the replicated state with the leader's monotonic time. Such a clock never runs faster than real time, whatever the
/// servers' wall clocks show. Thread safe.
/// </summary>
/// <param name="stored">Returns the value of the clock that has been applied.</param>
/// <param name="toUnits">Converts a duration to the clock's unit.</param>
internal sealed class ReplicatedClock(IServerContext server, Func<ClusterState, long> stored, Func<TimeSpan, long> toUnits)
{
    private readonly Lock _gate = new();
    private (ulong Term, object? Lineage) _epoch;
    private long _base;
    private long _start;

    /// <summary>
    /// Returns the current time. Starts again from the stored value in a new term, after a restore, and when that value is ahead because
    /// this leader was still applying earlier entries.
    /// </summary>
    public long Read(ClusterState state)
    {
        (ulong, object?) epoch = (server.Consensus.Status.Term, state.Lineage);
        lock (_gate)
        {
            long applied = stored(state), timestamp = server.Time.GetTimestamp();
            long now = _base + toUnits(server.Time.GetElapsedTime(_start, timestamp));
            if (epoch == _epoch && now >= applied) return now;
            (_epoch, _base, _start) = (epoch, applied, timestamp);
            return applied;
        }
    }
}
