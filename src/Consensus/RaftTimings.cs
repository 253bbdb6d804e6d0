namespace Consul.Fast.Consensus;

/// <summary>The Raft timeouts. Lease ≤ heartbeat ≤ election.</summary>
/// <param name="Heartbeat">
/// A follower with no leader contact for this long starts an election. Leaders send heartbeats ten times per timeout.
/// </param>
/// <param name="Election">Minimum time before a candidate starts another election.</param>
/// <param name="LeaderLease">A leader that cannot reach a quorum for this long steps down.</param>
/// <param name="Commit">
/// An idle peer gets a replication RPC after one to two times this interval, which keeps its last contact within autopilot's threshold.
/// </param>
public sealed record RaftTimings(TimeSpan Heartbeat, TimeSpan Election, TimeSpan LeaderLease, TimeSpan Commit)
{
    /// <summary>Returns Consul's timeouts for a <c>raft_multiplier</c> from 1 to 10.</summary>
    public static RaftTimings ForMultiplier(int multiplier)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(multiplier, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(multiplier, 10);
        return new RaftTimings(
            TimeSpan.FromSeconds(multiplier),
            TimeSpan.FromSeconds(multiplier),
            TimeSpan.FromMilliseconds(500 * multiplier),
            TimeSpan.FromMilliseconds(50));
    }

    /// <summary>The short timeouts used in dev mode.</summary>
    public static readonly RaftTimings Development = new(
        TimeSpan.FromMilliseconds(35), TimeSpan.FromMilliseconds(52), TimeSpan.FromMilliseconds(20), TimeSpan.FromMilliseconds(50));
}
