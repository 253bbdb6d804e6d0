namespace Consul.Fast.Consensus.Core;

/// <summary>
/// The lease under which a leader serves reads without a round trip. A voter that has accepted a request grants no other vote for a
/// heartbeat timeout, which is longer than the lease. A transfer suspends that rule, and a voter that restarts forgets it.
/// </summary>
internal sealed partial class RaftCore
{
    /// <summary>The end of the last failed transfer. Requests that were sent earlier grant no lease.</summary>
    private TimeSpan _leaseStart;

    /// <summary>Until this time, no other server is the leader. Zero without a lease, and unlimited for a sole voter.</summary>
    public TimeSpan LeaseEnd => Role == RaftRole.Leader && !IsTransferring
        ? TimeSpan.FromTicks((long)QuorumPosition(long.MaxValue, static peer => (ulong)peer.LeaseEnd.Ticks))
        : TimeSpan.Zero;

    /// <summary>Counts from the time of sending, because a reply may have waited in a socket while this process was frozen.</summary>
    private void ExtendLease(Peer peer, TimeSpan sentAt)
    {
        TimeSpan end = sentAt + _settings.Timings.LeaderLease;
        if (sentAt >= _leaseStart && end > peer.LeaseEnd) peer.LeaseEnd = end;
    }

    /// <summary>The successor of a transfer that seems to have failed may have started its election.</summary>
    private void RestartLease(TimeSpan now)
    {
        _leaseStart = now;
        foreach (Peer peer in _peers) peer.LeaseEnd = TimeSpan.Zero;
    }
}
