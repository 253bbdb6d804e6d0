namespace Consul.Fast.Consensus.Core;

/// <summary>The leader's replication state for one other server.</summary>
internal sealed class Peer(RaftServer server, ulong nextIndex, TimeSpan now)
{
    /// <summary>Maximum number of requests in flight in pipeline mode.</summary>
    public const int MaxInflight = 128;

    /// <summary>
    /// Maximum number of partially filled requests in flight: one being written by the peer, one queued there, and one in transit. Further
    /// entries accumulate until they fill a request or a reply arrives.
    /// </summary>
    public const int MaxInflightUnfilled = 3;

    /// <summary>Maximum bytes of entries in flight. A single request may be larger.</summary>
    public const long MaxInflightBytes = 8 << 20;

    private const int BackoffCap = 12;
    private static readonly TimeSpan BackoffBase = TimeSpan.FromMilliseconds(10);

    private TimeSpan _failedAt = TimeSpan.MinValue;

    public RaftServer Server { get; set; } = server;

    public bool IsVoter => Server.Suffrage == Suffrage.Voter;

    public ulong NextIndex { get; set; } = nextIndex;

    public ulong MatchIndex { get; set; }

    /// <summary>The send time of the newest request that received a reply.</summary>
    public TimeSpan LastContact { get; private set; } = now;

    /// <summary>The end of the lease that this peer's replies grant; zero for none.</summary>
    public TimeSpan LeaseEnd { get; set; }

    /// <summary>Whether requests are sent without waiting for earlier replies. Enabled after the first success.</summary>
    public bool Pipelining { get; set; }

    public int Inflight { get; private set; }

    public long InflightBytes { get; private set; }

    /// <summary>True if no further request may be sent.</summary>
    public bool IsWindowFull => Inflight >= (Pipelining ? MaxInflight : 1) || (Inflight > 0 && InflightBytes >= MaxInflightBytes);

    /// <summary>How many entries the next probe for a matching entry steps back if the current probe is rejected.</summary>
    public ulong ProbeStep { get; set; } = 1;

    public bool SnapshotInflight { get; set; }

    /// <summary>True if the peer's history has diverged, so that not even the full log has a matching entry.</summary>
    public bool NeedsSnapshot { get; set; }

    /// <summary>Set from the start of a snapshot transfer until the peer has also received the entries after that snapshot.</summary>
    public CatchUpStart? CatchUp { get; set; }

    /// <summary>Since when append requests have been sent without any sign that they arrive; null if there are none.</summary>
    public TimeSpan? UndeliveredSince { get; private set; }

    public int Failures { get; private set; }

    public TimeSpan PausedUntil { get; private set; }

    /// <summary>When an idle peer gets an empty AppendEntries.</summary>
    public TimeSpan IdleAt { get; set; } = now;

    public bool HeartbeatInflight { get; set; }

    public TimeSpan HeartbeatAt { get; set; } = now;

    public int HeartbeatFailures { get; set; }

    /// <summary>Whether the current leadership transfer has failed to reach this peer, or the peer has declined it.</summary>
    public bool HasFailedTransfer { get; set; }

    /// <summary>The newest leadership verification round that this peer confirmed.</summary>
    public ulong ConfirmedRound { get; set; }

    /// <summary>Until this time, verification rounds use only the peers that replied faster.</summary>
    public TimeSpan SpareUntil { get; set; }

    public void Begin(AppendRequest request)
    {
        UndeliveredSince ??= request.SentAt;
        Inflight++;
        InflightBytes += request.Size;
    }

    public void End(AppendRequest request)
    {
        // A server that was removed and added again may still reply to earlier requests.
        Inflight = Math.Max(0, Inflight - 1);
        InflightBytes = Inflight == 0 ? 0 : Math.Max(0, InflightBytes - request.Size);
    }

    public void BeginSnapshot(CatchUpStart start) => (SnapshotInflight, CatchUp, UndeliveredSince) = (true, start, null);

    public void ResetDelivery(TimeSpan now) => UndeliveredSince = Inflight > 0 && !SnapshotInflight ? now : null;

    /// <summary>Records the reply to a heartbeat. A peer that was unreachable gets its entries without waiting for the backoff.</summary>
    /// <param name="lastLog">The peer's last index. If it covers unacknowledged entries, they only wait for the peer's disk.</param>
    public void EndHeartbeat(TimeSpan now, ulong lastLog)
    {
        bool hasReturned = HeartbeatFailures > 0;
        (HeartbeatInflight, HeartbeatFailures) = (false, 0);
        if (hasReturned) Recover();
        if (hasReturned || lastLog > (Pipelining ? MatchIndex : NextIndex - 1)) ResetDelivery(now);
    }

    public void Contact(TimeSpan sentAt)
    {
        if (sentAt > LastContact) LastContact = sentAt;
    }

    /// <summary>Makes this peer count toward no commit, verification or lease until it replies again.</summary>
    /// <param name="expired">A time of contact that is too old for the lease.</param>
    public void DiscardReplies(TimeSpan expired)
    {
        (MatchIndex, ConfirmedRound, LeaseEnd) = (0, 0, TimeSpan.Zero);
        if (expired < LastContact) LastContact = expired;
    }

    /// <summary>Records a failure. Pipelined requests that fail together count as one failure.</summary>
    /// <param name="sentAt">The send time of the failed request.</param>
    public void Fail(TimeSpan now, TimeSpan sentAt)
    {
        Pipelining = false;
        // If the backoff was cleared within the same clock tick, this is a failed retry. It needs a new backoff to avoid a busy loop.
        if (sentAt < _failedAt || (sentAt == _failedAt && now < PausedUntil)) return;
        _failedAt = now;
        Failures++;
        PausedUntil = now + Backoff(Failures);
    }

    public void Recover()
    {
        Failures = 0;
        PausedUntil = TimeSpan.Zero;
    }

    /// <summary>Clears the backoff because the peer is reachable, so the next attempts are due immediately.</summary>
    public void Wake(TimeSpan now)
    {
        PausedUntil = TimeSpan.Zero;
        HeartbeatFailures = 0;
        HeartbeatAt = now;
        ResetDelivery(now);
    }

    /// <summary>Returns the backoff after n consecutive failures: 10 ms twice, then doubling up to 10.24 s.</summary>
    public static TimeSpan Backoff(int failures) => BackoffBase * (1 << Math.Max(0, Math.Min(failures, BackoffCap) - 2));
}

/// <summary>The last entry of the snapshot from which a peer catches up.</summary>
/// <param name="AppendedBytes">How much the leader had appended when it began to send the snapshot.</param>
internal readonly record struct CatchUpStart(ulong Index, ulong Term, long AppendedBytes);
