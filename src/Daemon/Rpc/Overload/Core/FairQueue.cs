namespace Consul.Fast.Daemon.Rpc.Overload.Core;

/// <summary>
/// Decides when each expensive request runs. Slots bound the work: a request holds one only while it computes, and flows take turns.
/// Windows bound the bytes in flight, which include the requests that wait for a commit, a server or a client. A flow with a persistent
/// backlog is throttled if other clients are delayed, and its new requests are rejected once they would wait longer than
/// <see cref="MaxDelay"/>. A queued request is never rejected. Pure and not thread safe; after any change, call <see cref="StartNext"/>
/// until it returns null.
/// </summary>
/// <param name="cores">The number of processors.</param>
/// <param name="totalWindow">Replaces <see cref="TotalWindow"/>.</param>
internal sealed class FairQueue<TKey>(int cores, long totalWindow = FairQueue<TKey>.TotalWindow)
    where TKey : notnull
{
    /// <summary>The number of waiting requests from which a throttled flow's new requests may be rejected.</summary>
    public const int ThrottledWaitingMax = 32;

    /// <summary>The number of waiting requests from which any flow's new requests may be rejected.</summary>
    public const int WaitingMax = 1024;

    /// <summary>The bytes in flight of one flow, of a throttled flow, and of all flows. A flow may always have one request.</summary>
    public const long Window = 16 << 20, ThrottledWindow = 2 << 20, TotalWindow = 128 << 20;

    /// <summary>How long a backlog must persist before its flow can be throttled.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    /// <summary>How long one measured delay throttles a flow. Throttling removes the delay, so it has to outlast the measurement.</summary>
    public static readonly TimeSpan ThrottleTime = TimeSpan.FromMinutes(2);

    /// <summary>How long a request may keep a slot, and how long a lack of successes takes to count as a stall.</summary>
    public static readonly TimeSpan Lease = TimeSpan.FromSeconds(2);

    private const int SlotsMin = 4;
    private const int StallsMax = 20;

    /// <summary>A throttled flow gets one in this many cores.</summary>
    private const int ThrottleDivisor = 8;

    private readonly Dictionary<TKey, Flow<TKey>> _flows = [];

    /// <summary>The requests that occupy a slot, oldest first.</summary>
    private readonly List<Ticket<TKey>> _running = [];

    private long _bytesInFlight;

    /// <summary>The leases without a success. Each doubles the windows, so that an outage fails queued requests quickly.</summary>
    private int _stalls;

    /// <summary>The time of the last success or stall, or the end of the last idle period.</summary>
    private TimeSpan _progressAt;

    private TimeSpan _stalledAt;
    private TimeSpan _reviewedAt;

    /// <summary>How many requests may compute concurrently. As many again are reserved for flows that have none running.</summary>
    public int Slots { get; } = Math.Max(SlotsMin, cores);

    /// <summary>If false, all requests start immediately.</summary>
    public bool IsEnabled { get; set; } = true;

    public TimeSpan MaxDelay { get; set; } = TimeSpan.MaxValue;

    /// <summary>The number of requests that wait to start or to resume.</summary>
    public int Waiting { get; private set; }

    /// <summary>The number of flows with a backlog.</summary>
    public int Backlogs { get; private set; }

    /// <summary>The duration of the fastest read since the queue was last idle, which shows the latency without a backlog.</summary>
    public TimeSpan? FastestRead { get; private set; }

    /// <summary>The same as <see cref="FastestRead"/>, for writes.</summary>
    public TimeSpan? FastestWrite { get; private set; }

    /// <summary>The number of unfinished requests that begins a backlog. The backlog ends below half of it.</summary>
    private int BacklogMin => (2 * Slots) + SlotsMin;

    /// <summary>Queues a request. Returns false if it is rejected.</summary>
    public bool TryAdd(TKey key, Ticket<TKey> ticket, TimeSpan now)
    {
        if (_flows.Count == 0) (_stalls, FastestRead, FastestWrite) = (0, null, null);
        Advance(now);
        if (!_flows.TryGetValue(key, out Flow<TKey>? flow)) _flows.Add(key, flow = new Flow<TKey>(key, now));
        if (MustReject(flow, now))
        {
            flow.Rejected++;
            return false;
        }

        (ticket.Flow, ticket.ArrivedAt) = (flow, now);
        flow.Waiting.Enqueue(ticket);
        Waiting++;
        UpdateBacklog(flow, now);
        return true;
    }

    /// <summary>Starts or resumes a request and returns it; null if none may run now.</summary>
    public Ticket<TKey>? StartNext(TimeSpan now)
    {
        Advance(now);
        if (ChooseFlow(now) is not { } flow) return null;
        if (!flow.Resuming.TryDequeue(out Ticket<TKey>? ticket)) Start(ticket = flow.Waiting.Dequeue(), now);
        Waiting--;
        flow.ServedAt = now;
        if (ticket.Cost.Kind == RequestKind.Write) return ticket;
        flow.Running++;
        ticket.RunningSince = now;
        _running.Add(ticket);
        return ticket;
    }

    /// <summary>Frees the slot of a request, if it has one. The request stays in flight.</summary>
    public void Pause(Ticket<TKey> ticket, TimeSpan now)
    {
        if (ticket.RunningSince is not { } since) return;
        ticket.RunningSince = null;
        _running.Remove(ticket);
        ticket.Flow.Running--;
        TimeSpan unpaid = now - since - ticket.PrepaidWork;
        ticket.PrepaidWork = unpaid < TimeSpan.Zero ? -unpaid : TimeSpan.Zero;
        if (unpaid > TimeSpan.Zero) Charge(ticket, unpaid);
    }

    /// <summary>Queues a paused request for a slot, ahead of the requests of its flow that have not started.</summary>
    public void Resume(Ticket<TKey> ticket)
    {
        ticket.Flow.Resuming.Enqueue(ticket);
        Waiting++;
    }

    /// <summary>Ends a request that is running or paused.</summary>
    public void Finish(Ticket<TKey> ticket, bool hasSucceeded, TimeSpan now)
    {
        Pause(ticket, now);
        if (hasSucceeded) NoteSuccess(ticket, now);
        Flow<TKey> flow = ticket.Flow;
        flow.InFlight--;
        flow.BytesInFlight -= ticket.Cost.Bytes;
        _bytesInFlight -= ticket.Cost.Bytes;
        UpdateBacklog(flow, now);
        if (flow.InFlight == 0 && flow.Waiting.Count == 0) _flows.Remove(flow.Key);
    }

    /// <summary>Decides which flows are throttled.</summary>
    public void Review(Contention contention, TimeSpan now)
    {
        TimeSpan throttledShare = (now - _reviewedAt) * cores / ThrottleDivisor;
        _reviewedAt = now;
        foreach (Flow<TKey> flow in _flows.Values)
        {
            // A flow that mostly waits cannot be the reason for late threads.
            bool delaysOthers = contention.AreRequestsSlow || (contention.AreThreadsLate && flow.Work > throttledShare);
            if (!contention.HasOtherClients) flow.ThrottledUntil = TimeSpan.Zero;
            else if (delaysOthers && MeasureBacklog(flow, now) >= Interval) flow.ThrottledUntil = now + ThrottleTime;
            flow.Work = TimeSpan.Zero;
        }
    }

    /// <summary>Returns the next time at which a request may start without another call; null if none is waiting.</summary>
    public TimeSpan? FindDeadline(TimeSpan now)
    {
        if (Waiting == 0) return null;
        TimeSpan deadline = (_running is [{ RunningSince: { } since }, ..] && since < _progressAt ? since : _progressAt) + Lease;
        foreach (Flow<TKey> flow in _flows.Values)
        {
            if (flow.NextStartAt > now && flow.NextStartAt < deadline) deadline = flow.NextStartAt;
        }

        return deadline;
    }

    /// <summary>Returns the flows with a backlog, longest queue first.</summary>
    public Backlog<TKey>[] GetBacklogs(TimeSpan now) =>
    [
        .. _flows.Values.Where(static flow => flow.BackloggedAt is not null).OrderByDescending(static flow => flow.Waiting.Count)
            .Select(flow => new Backlog<TKey>(flow.Key, flow.Waiting.Count, flow.GetDelay(now), flow.Rejected, flow.IsThrottled(now))),
    ];

    /// <summary>Returns the flow with the fewest running requests, and among those the one that has waited longest for its turn.</summary>
    private Flow<TKey>? ChooseFlow(TimeSpan now)
    {
        Flow<TKey>? best = null;
        foreach (Flow<TKey> flow in _flows.Values)
        {
            if (!IsReady(flow, now)) continue;
            if (best is null || flow.Running < best.Running || (flow.Running == best.Running && flow.ServedAt < best.ServedAt)) best = flow;
        }

        return best;
    }

    private bool IsReady(Flow<TKey> flow, TimeSpan now)
    {
        if (flow.Resuming.Count > 0) return !IsEnabled || HasSlot(flow, now);
        if (!flow.Waiting.TryPeek(out Ticket<TKey>? next)) return false;
        if (!IsEnabled) return true;
        if (flow.IsThrottled(now) && now < flow.NextStartAt) return false;
        return FitsWindow(flow, next.Cost.Bytes, now) && (next.Cost.Kind == RequestKind.Write || HasSlot(flow, now));
    }

    private bool HasSlot(Flow<TKey> flow, TimeSpan now) =>
        _running.Count < (flow.Running == 0 ? 2 * Slots : Slots)
        && (!flow.IsThrottled(now) || flow.Running < Math.Max(1, cores / ThrottleDivisor));

    private bool FitsWindow(Flow<TKey> flow, long bytes, TimeSpan now)
    {
        if (flow.InFlight == 0) return true;
        if (_bytesInFlight + bytes > totalWindow << _stalls) return false;
        if (flow.IsThrottled(now)) return flow.BytesInFlight + bytes <= ThrottledWindow << _stalls;
        // Very large results can still use every core.
        return flow.InFlight < Slots || flow.BytesInFlight + bytes <= Window << _stalls;
    }

    private bool MustReject(Flow<TKey> flow, TimeSpan now) =>
        flow.Waiting.Count >= (flow.IsThrottled(now) ? ThrottledWaitingMax : WaitingMax)
        && flow.GetDelay(now) > MaxDelay && MeasureBacklog(flow, now) > MaxDelay;

    /// <summary>Returns how long a flow has had its backlog. A stall is not the client's doing, so it restarts that time.</summary>
    private TimeSpan MeasureBacklog(Flow<TKey> flow, TimeSpan now) =>
        flow.BackloggedAt is { } since ? now - (since > _stalledAt ? since : _stalledAt) : TimeSpan.Zero;

    private void Start(Ticket<TKey> ticket, TimeSpan now)
    {
        if (_bytesInFlight == 0) _progressAt = now;
        Flow<TKey> flow = ticket.Flow;
        flow.InFlight++;
        flow.BytesInFlight += ticket.Cost.Bytes;
        _bytesInFlight += ticket.Cost.Bytes;
        (ticket.StartedAt, ticket.PrepaidWork, flow.NextStartAt) = (now, ticket.Cost.WorkMin, now);
        ticket.IsPaced = flow.IsThrottled(now);
        Charge(ticket, ticket.PrepaidWork);
    }

    /// <summary>Accounts for work. A throttled flow starts nothing until its share of the cores could have done that work.</summary>
    private void Charge(Ticket<TKey> ticket, TimeSpan work)
    {
        ticket.Flow.Work += work;
        if (ticket.IsPaced) ticket.Flow.NextStartAt += work * ThrottleDivisor / cores;
    }

    private void NoteSuccess(Ticket<TKey> ticket, TimeSpan now)
    {
        (_progressAt, _stalls) = (now, 0);
        TimeSpan duration = now - ticket.StartedAt;
        if (ticket.Cost.Kind == RequestKind.Write) FastestWrite = FastestWrite < duration ? FastestWrite : duration;
        else FastestRead = FastestRead < duration ? FastestRead : duration;
    }

    private void UpdateBacklog(Flow<TKey> flow, TimeSpan now)
    {
        int unfinished = flow.Waiting.Count + flow.InFlight;
        if (flow.BackloggedAt is null && unfinished >= BacklogMin)
        {
            flow.BackloggedAt = now;
            Backlogs++;
        }
        else if (flow.BackloggedAt is not null && unfinished < BacklogMin / 2)
        {
            (flow.BackloggedAt, flow.ThrottledUntil) = (null, TimeSpan.Zero);
            Backlogs--;
        }
    }

    /// <summary>Expires leases and detects a stall.</summary>
    private void Advance(TimeSpan now)
    {
        while (_running is [var oldest, ..] && now - oldest.RunningSince >= Lease) Pause(oldest, now);
        if (now - _progressAt < Lease) return;
        _progressAt = now;
        // With nothing in flight, a throttled flow is only pausing between its requests.
        if (_bytesInFlight > 0) (_stalledAt, _stalls) = (now, Math.Min(_stalls + 1, StallsMax));
    }
}
