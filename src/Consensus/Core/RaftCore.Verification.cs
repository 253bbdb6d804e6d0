namespace Consul.Fast.Consensus.Core;

/// <summary>
/// How a leader learns that it still leads: by rounds of heartbeats, one round at a time. Questions that come meanwhile share the next.
/// </summary>
internal sealed partial class RaftCore
{
    /// <summary>A peer that confirmed after the quorum sits out verify rounds this long: the most that a read loses by it.</summary>
    private static readonly TimeSpan SpareTime = TimeSpan.FromMilliseconds(5);

    /// <summary>The round that heartbeats carry.</summary>
    private ulong _verifyRound;

    /// <summary>The round that the last question waits for.</summary>
    private ulong _wantedRound;

    /// <summary>Newest verify round that a quorum has confirmed.</summary>
    public ulong VerifiedRound { get; private set; }

    private bool IsVerifying => VerifiedRound < _verifyRound;

    /// <summary>
    /// Asks a quorum whether this server still leads. The question is answered yes when <see cref="VerifiedRound"/> has
    /// reached the returned round, and no when leadership ends before; 0 when this server does not lead.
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
            if (!peer.HeartbeatInflight && peer.ConfirmedRound < _verifyRound) AskForRound(now, peer);
        }
    }

    private void CountConfirmations() =>
        VerifiedRound = Math.Max(VerifiedRound, QuorumPosition(_verifyRound, static peer => peer.ConfirmedRound));

    private void AskForRound(TimeSpan now, Peer peer)
    {
        // A peer that fails gets the round with its next attempt: one for each read would flood the log.
        if (peer.HeartbeatFailures > 0 && now < peer.HeartbeatAt) return;
        if (now >= peer.SpareUntil) SendHeartbeat(now, peer);
        else if (peer.SpareUntil < peer.HeartbeatAt) peer.HeartbeatAt = peer.SpareUntil;
    }
}
