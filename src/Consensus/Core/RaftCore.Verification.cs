namespace Consul.Fast.Consensus.Core;

/// <summary>
/// Leadership verification with rounds of heartbeats, one round at a time. Requests that arrive during a round share the next round.
/// </summary>
internal sealed partial class RaftCore
{
    /// <summary>
    /// A peer that confirmed after the quorum skips verification rounds for this long. This is also the maximum delay added to a read.
    /// </summary>
    private static readonly TimeSpan SpareTime = TimeSpan.FromMilliseconds(5);

    /// <summary>The round number that heartbeats carry.</summary>
    private ulong _verifyRound;

    /// <summary>The round that the latest verification request waits for.</summary>
    private ulong _wantedRound;

    /// <summary>The newest verification round that a quorum has confirmed.</summary>
    public ulong VerifiedRound { get; private set; }

    private bool IsVerifying => VerifiedRound < _verifyRound;

    /// <summary>
    /// Starts verifying with a quorum that this server is still the leader. Verification succeeds when <see cref="VerifiedRound"/> reaches
    /// the returned round, and fails if leadership is lost first. Returns 0 if this server is not the leader.
    /// </summary>
    public ulong VerifyLeader(TimeSpan now)
    {
        if (Role != RaftRole.Leader) return 0;
        _wantedRound = _verifyRound + 1;
        AdvanceVerification(now);
        return _wantedRound;
    }

    private void OnRoundConfirmed(TimeSpan now, Peer peer, ulong round)
    {
        if (round > peer.ConfirmedRound) peer.SpareUntil = round <= VerifiedRound ? now + SpareTime : now;
        peer.ConfirmedRound = Math.Max(peer.ConfirmedRound, round);
        AdvanceVerification(now);
    }

    private void AdvanceVerification(TimeSpan now)
    {
        CountConfirmations();
        if (!IsVerifying && _verifyRound < _wantedRound)
        {
            _verifyRound = _wantedRound;
            CountConfirmations();
        }

        if (!IsVerifying) return;
        foreach (Peer peer in _peers)
        {
            if (!peer.HeartbeatInflight && peer.ConfirmedRound < _verifyRound) RequestRound(now, peer);
        }
    }

    private void CountConfirmations() =>
        VerifiedRound = Math.Max(VerifiedRound, QuorumPosition(_verifyRound, static peer => peer.ConfirmedRound));

    private void RequestRound(TimeSpan now, Peer peer)
    {
        // A failing peer gets the round with its next retry; one attempt per read would flood the log.
        if (peer.HeartbeatFailures > 0 && now < peer.HeartbeatAt) return;
        if (now >= peer.SpareUntil) SendHeartbeat(now, peer);
        else if (peer.SpareUntil < peer.HeartbeatAt) peer.HeartbeatAt = peer.SpareUntil;
    }
}
