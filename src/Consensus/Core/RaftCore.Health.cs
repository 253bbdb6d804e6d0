namespace Consul.Fast.Consensus.Core;

/// <summary>
/// Decides when a leader gives up leadership because of its own disk or link. The leader compares itself with the other voters: if they
/// are just as slow, an election would only interrupt the reads and session renewals that still work.
/// </summary>
internal sealed partial class RaftCore
{
    /// <summary>Equal disks can differ by a factor of two, because an entry may have to wait for the sync before its own.</summary>
    private const int SlownessFactor = 4;

    /// <summary>The score at which a disk counts as slow. A slow sample adds one, and any other sample subtracts two.</summary>
    private const int SlowScoreMin = 5;

    /// <summary>Gives a large request more time to arrive, in bytes per second.</summary>
    private const long LinkSpeedMin = 2 << 20;

    /// <summary>Election timeouts that the other voters get to elect a leader among themselves; covers one split vote.</summary>
    private const int AbstentionTimeouts = 6;

    /// <summary>Disk stalls shorter than this never trigger a transfer, however short the timeouts are.</summary>
    private static readonly TimeSpan StallFloor = TimeSpan.FromMilliseconds(500);

    /// <summary>A faster disk is never slow, however fast the other disks are.</summary>
    private static readonly TimeSpan SlowLatencyMin = TimeSpan.FromMilliseconds(100);

    private static readonly TimeSpan SlowPeriod = TimeSpan.FromSeconds(10);

    /// <summary>Exceeds the transport's timeout, so that a new connection is tried first.</summary>
    private static readonly TimeSpan DeliveryTimeout = TimeSpan.FromSeconds(12);

    private static readonly TimeSpan CooldownMin = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan CooldownMax = TimeSpan.FromMinutes(16);

    private LatencySampler _localLatency;

    /// <summary>The time until a quorum that does not include this server has stored an entry.</summary>
    private LatencySampler _peerLatency;
    private int _slowScore;
    private TimeSpan _slowSince;
    private TimeSpan _cooldown;
    private TimeSpan _cooldownUntil;

    /// <summary>The end of the cool-down that all voters share after any transfer.</summary>
    private TimeSpan _sharedCooldownUntil;

    /// <summary>Until this time, or until another leader appears, this server starts no election.</summary>
    private TimeSpan _abstainUntil;

    private TimeSpan StallLimit => _settings.Timings.Election > StallFloor ? _settings.Timings.Election : StallFloor;

    /// <summary>The newest entry that a quorum has stored, not counting this server.</summary>
    private ulong PeerQuorumIndex => QuorumPosition(0, static peer => peer.MatchIndex);

    private void ResetHealth() => (_localLatency, _peerLatency, _slowScore) = (default, default, 0);

    private TimeSpan GetStallTime(TimeSpan now) => now - (_log.OldestWriteDue ?? now);

    /// <summary>Returns true if a write has been in flight for so long that operations that need the disk should not be started.</summary>
    private bool IsDiskStalled(TimeSpan now) => GetStallTime(now) >= StallLimit / 2;

    /// <summary>Returns true if the local disk has stalled, while a quorum of other voters stores the same entries far sooner.</summary>
    private bool IsStalledAlone(TimeSpan now) =>
        GetStallTime(now) >= StallLimit && PeerQuorumIndex > DurableIndex && IsSlowerThanPeers(now, GetStallTime(now)) &&
        CanPeersElect(now);

    private bool IsSlowerThanPeers(TimeSpan now, TimeSpan latency) => latency >= SlownessFactor * _peerLatency.GetLatency(now);

    private bool IsLiveVoter(TimeSpan now, Peer peer) =>
        peer is { IsVoter: true, HeartbeatFailures: 0 } && now - peer.LastContact <= _settings.Timings.Heartbeat;

    private bool CanPeersElect(TimeSpan now)
    {
        int live = 0;
        foreach (Peer peer in _peers)
        {
            if (IsLiveVoter(now, peer)) live++;
        }

        return IsQuorum(live);
    }

    /// <summary>Samples both latencies, and transfers leadership if the local disk has been far slower for a while.</summary>
    private void CompareDisks(TimeSpan now)
    {
        if (IsSoleVoter) return;
        _peerLatency.Advance(now, PeerQuorumIndex, Sendable);
        if (!_localLatency.Advance(now, DurableIndex, LastIndex)) return;
        TimeSpan latency = _localLatency.GetLatency(now);
        bool isSlow = latency >= SlowLatencyMin && IsSlowerThanPeers(now, latency) && CanPeersElect(now);
        if (_slowScore == 0) _slowSince = now;
        _slowScore = Math.Clamp(_slowScore + (isSlow ? 1 : -2), 0, 2 * SlowScoreMin);
        if (!isSlow || _slowScore < SlowScoreMin || now - _slowSince < SlowPeriod) return;
        if (IsTransferring || _held || !TryBeginDiskCooldown(now)) return;
        Notice(RaftNoticeKind.DiskSlow, number: (ulong)latency.TotalMilliseconds);
        BeginTransfer(now, null);
    }

    private void CheckHealth(TimeSpan now)
    {
        // After a pause of this process, completed writes and replies may still be queued.
        if (IsSoleVoter || IsTransferring || now < _pauseGraceUntil) return;
        // A voter's downtime says nothing about its disk.
        if (!CanPeersElect(now)) _peerLatency = default;
        // A disk that hangs for this long is no occasional stall, and the leader commits nothing meanwhile.
        if (IsStalledAlone(now) && (GetStallTime(now) >= SlowPeriod || TryBeginDiskCooldown(now)))
        {
            Notice(RaftNoticeKind.DiskHangs);
            BeginTransfer(now, null);
        }
        else if (Sendable < LastIndex && GetStallTime(now) >= SlowPeriod)
        {
            // No peer receives a configuration before it is durable here, so no peer can show a faster disk or accept a transfer.
            Notice(RaftNoticeKind.DiskHangs);
            BecomeFollower(now, Term);
        }
        else if (IsReplicationBlocked(now) && CanPeersElect(now) && TryBeginCooldown(now))
        {
            // No peer can catch up for a transfer. This server has the longest log, so it would win an election that it took part in.
            Notice(RaftNoticeKind.ReplicationBlocked);
            BecomeFollower(now, Term);
            _abstainUntil = now + (AbstentionTimeouts * _settings.Timings.Election);
        }
    }

    /// <summary>Returns true if entries cannot be committed because they do not arrive, as on a link that drops large packets.</summary>
    private bool IsReplicationBlocked(TimeSpan now)
    {
        if (CommitIndex >= DurableIndex) return false;
        // Consul reports entries only once it has stored them, so slow shared storage must not look like a broken link.
        TimeSpan timeout = DeliveryTimeout + (SlownessFactor * _localLatency.GetLatency(now));
        int receiving = IsVoter(_settings.ServerId) ? 1 : 0;
        foreach (Peer peer in _peers)
        {
            bool isBlocked = now - peer.UndeliveredSince >= timeout + TimeSpan.FromSeconds(peer.InflightBytes / LinkSpeedMin);
            if (peer.IsVoter && !isBlocked) receiving++;
        }

        return !IsQuorum(receiving);
    }

    private void RecordTransfer(TimeSpan now) => _sharedCooldownUntil = now + CooldownMin;

    /// <summary>Also returns false soon after another server's transfer, because equal disks that stall in turn all look worst.</summary>
    private bool TryBeginDiskCooldown(TimeSpan now) => now >= _sharedCooldownUntil && TryBeginCooldown(now);

    /// <summary>
    /// Returns false if this server gave up leadership too recently. The interval doubles, so that a problem that affects every leader
    /// causes few elections.
    /// </summary>
    private bool TryBeginCooldown(TimeSpan now)
    {
        if (now < _cooldownUntil) return false;
        bool isRecurring = _cooldown > TimeSpan.Zero && now - _cooldownUntil < CooldownMax;
        _cooldown = isRecurring ? Earlier(2 * _cooldown, CooldownMax) : CooldownMin;
        _cooldownUntil = now + _cooldown;
        return true;
    }
}
