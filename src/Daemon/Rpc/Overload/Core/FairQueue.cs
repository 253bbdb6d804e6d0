namespace Consul.Fast.Daemon.Rpc.Overload.Core;

/// <summary>
/// Decides when each expensive request starts. A few run concurrently, and flows take turns. As in CoDel, overload is recognized by
/// queueing delay that persists: a flow with such a standing queue is throttled while other clients need the agent, and its new requests
/// are rejected once the delay exceeds <see cref="MaxDelay"/>. A queued request is never rejected. Pure and not thread safe; after any
/// change, call <see cref="StartNext"/> until it returns null.
/// </summary>
/// <param name="cores">The number of processors.</param>
internal sealed class FairQueue<TKey>(int cores)
    where TKey : notnull
{
    /// <summary>The number of waiting requests from which a throttled flow's new requests may be rejected.</summary>
    public const int ThrottledWaitingMax = 32;

    /// <summary>The number of waiting requests from which any flow's new requests may be rejected.</summary>
    public const int WaitingMax = 1024;

    /// <summary>How long a queue must stand before its flow is throttled.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    /// <summary>How long a request keeps its slot. A slower one is probably waiting for a server, and continues without a slot.</summary>
    public static readonly TimeSpan Lease = TimeSpan.FromSeconds(2);

    private const int SlotsMin = 4;

    /// <summary>A throttled flow gets one in this many cores.</summary>
    private const int ThrottleDivisor = 8;

    /// <summary>A request that waited less than this shows that its flow has no standing queue.</summary>
    private static readonly TimeSpan TargetDelay = TimeSpan.FromMilliseconds(5);

    private readonly Dictionary<TKey, Flow<TKey>> _flows = [];

    /// <summary>The requests that occupy a slot, oldest first.</summary>
    private readonly List<Ticket<TKey>> _running = [];

    /// <summary>Slots added while no request succeeds, so that an outage fails requests as quickly as it would without a queue.</summary>
    private int _extraSlots;

    private TimeSpan _succeededAt;
    private TimeSpan _stalledAt;

    /// <summary>The number of requests that may run concurrently. As many again are reserved for flows that have none running.</summary>
    public int Slots { get; } = Math.Max(SlotsMin, cores);

    /// <summary>If false, all requests start immediately.</summary>
    public bool IsEnabled { get; set; } = true;

    public TimeSpan MaxDelay { get; set; } = TimeSpan.MaxValue;

    /// <summary>Whether clients without a standing queue are using the agent. If not, no flow is throttled.</summary>
    public bool IsContended { get; set; }

    public int Waiting { get; private set; }

    /// <summary>
    /// The length at which a queue can start to stand. It exceeds what an agent of the same size forwards beyond its slots, so a server
    /// does not mistake that agent for the client behind it.
    /// </summary>
    private int BacklogMin => Slots + SlotsMin;

    /// <summary>Queues a request. Returns false if it is rejected.</summary>
    public bool TryAdd(TKey key, Ticket<TKey> ticket, TimeSpan now)
    {
        ExpireLeases(now);
        if (!_flows.TryGetValue(key, out Flow<TKey>? flow)) _flows.Add(key, flow = new Flow<TKey>(key, now));
        if (MustReject(flow, now))
        {
            flow.Rejected++;
            return false;
        }

        ticket.ArrivedAt = now;
        flow.Waiting.Enqueue(ticket);
        Waiting++;
        return true;
    }

    /// <summary>Starts a waiting request and returns it; null if none may start now.</summary>
    public Ticket<TKey>? StartNext(TimeSpan now)
    {
        ExpireLeases(now);
        if (ChooseFlow(now) is not { } flow) return null;
        Ticket<TKey> ticket = flow.Waiting.Dequeue();
        Waiting--;
        if (now - ticket.ArrivedAt < TargetDelay || flow.Waiting.Count < BacklogMin / 2) flow.BackloggedAt = null;
        else if (flow.Waiting.Count >= BacklogMin) flow.BackloggedAt ??= now;
        flow.Running++;
        flow.ServedAt = ticket.StartedAt = now;
        ticket.RunningIn = flow;
        _running.Add(ticket);
        return ticket;
    }

    /// <summary>Ends a request that has started.</summary>
    public void Finish(Ticket<TKey> ticket, bool hasSucceeded, TimeSpan now)
    {
        if (hasSucceeded) (_succeededAt, _extraSlots) = (now, 0);
        if (ticket.RunningIn is not { } flow) return;
        // With few cores, a single slot is already more than a throttled flow's share, so the flow also rests between its requests.
        if (cores < ThrottleDivisor && IsThrottled(flow, now))
            flow.ResumesAt = now + ((now - ticket.StartedAt) * (ThrottleDivisor - cores) / cores);
        FreeSlot(ticket, flow);
    }

    /// <summary>Returns the next time at which a request may start without another call; null if none is waiting for a time.</summary>
    public TimeSpan? FindDeadline(TimeSpan now)
    {
        if (Waiting == 0) return null;
        TimeSpan? deadline = _running.Count > 0 ? _running[0].StartedAt + Lease : null;
        foreach (Flow<TKey> flow in _flows.Values)
        {
            if (flow.ResumesAt > now && (deadline is null || flow.ResumesAt < deadline)) deadline = flow.ResumesAt;
        }

        return deadline;
    }

    /// <summary>Returns the flows with a standing queue, longest queue first.</summary>
    public Backlog<TKey>[] GetBacklogs(TimeSpan now) =>
    [
        .. _flows.Values.Where(static flow => flow.BackloggedAt is not null).OrderByDescending(static flow => flow.Waiting.Count)
            .Select(flow => new Backlog<TKey>(flow.Key, flow.Waiting.Count, flow.GetDelay(now), flow.Rejected, IsThrottled(flow, now))),
    ];

    /// <summary>Returns the flow with the fewest running requests, and among those the one that has waited longest for its turn.</summary>
    private Flow<TKey>? ChooseFlow(TimeSpan now)
    {
        Flow<TKey>? best = null;
        foreach (Flow<TKey> flow in _flows.Values)
        {
            if (flow.Waiting.Count == 0 || !MayStart(flow, now)) continue;
            if (best is null || flow.Running < best.Running || (flow.Running == best.Running && flow.ServedAt < best.ServedAt)) best = flow;
        }

        return best;
    }

    private bool MayStart(Flow<TKey> flow, TimeSpan now)
    {
        if (!IsEnabled) return true;
        if (IsThrottled(flow, now) && (flow.Running >= Math.Max(1, cores / ThrottleDivisor) || now < flow.ResumesAt)) return false;
        return _running.Count < (flow.Running == 0 ? 2 * Slots : Slots) + _extraSlots;
    }

    private bool IsThrottled(Flow<TKey> flow, TimeSpan now) => IsContended && MeasureBacklog(flow, now) >= Interval;

    private bool MustReject(Flow<TKey> flow, TimeSpan now) =>
        flow.Waiting.Count >= (IsThrottled(flow, now) ? ThrottledWaitingMax : WaitingMax)
        && flow.GetDelay(now) > MaxDelay && MeasureBacklog(flow, now) > MaxDelay;

    /// <summary>Returns how long a flow's queue has been standing. A stall is not the client's doing, so it restarts that time.</summary>
    private TimeSpan MeasureBacklog(Flow<TKey> flow, TimeSpan now) =>
        flow.BackloggedAt is { } since ? now - (since > _stalledAt ? since : _stalledAt) : TimeSpan.Zero;

    private void ExpireLeases(TimeSpan now)
    {
        while (_running is [var oldest, ..] && now - oldest.StartedAt >= Lease)
        {
            FreeSlot(oldest, oldest.RunningIn!);
            if (now - _succeededAt < Lease) continue;
            _stalledAt = now;
            if (_extraSlots < Waiting) _extraSlots++;
        }
    }

    private void FreeSlot(Ticket<TKey> ticket, Flow<TKey> flow)
    {
        ticket.RunningIn = null;
        _running.Remove(ticket);
        if (--flow.Running == 0 && flow.Waiting.Count == 0) _flows.Remove(flow.Key);
    }
}
