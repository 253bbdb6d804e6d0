using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Rpc.Overload.Core;
using Consul.Fast.Net.Metrics;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Rpc.Overload;

/// <summary>
/// An agent's overload protection: runs one <see cref="FairQueue{TKey}"/> for the expensive requests from HTTP and from other agents. A
/// request holds its slot until its response is encoded, which bounds the work on every thread, connection and server that it passes
/// through. Other requests never enter the queue. The timer runs only while requests wait. Thread safe.
/// </summary>
internal sealed class OverloadGuard
{
    /// <summary>Requests per second from other clients that make the agent contended. Background traffic stays below this.</summary>
    internal const int ContendedRate = 20;

    /// <summary>Delays a rejection, so that a client that retries immediately cannot replace one flood with another.</summary>
    internal static readonly TimeSpan RejectionDelay = TimeSpan.FromMilliseconds(100);

    private const int LoggedClientsMax = 3;

    private static readonly TimeSpan ReviewInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan LogInterval = TimeSpan.FromSeconds(10);

    private readonly Lock _gate = new();
    private readonly FairQueue<Requester> _queue;
    private readonly ITokenResolver _tokens;
    private readonly TimeProvider _time;
    private readonly IMetrics _metrics;
    private readonly ILogger _logger;
    private readonly long _createdAt;
    private ITimer? _timer;

    /// <summary>When the timer fires; null if it is stopped.</summary>
    private TimeSpan? _timerDue;

    private TimeSpan _reviewedAt;
    private TimeSpan _nextLogAt;

    /// <summary>The clients that had a standing queue at the last review; null if there were none. Never modified.</summary>
    private volatile HashSet<Requester>? _backlogged;

    private int _otherRequests;

    /// <param name="tokens">Resolves the accessor IDs for the log.</param>
    /// <param name="cores">The number of processors.</param>
    public OverloadGuard(AgentConfig config, ITokenResolver tokens, int cores, TimeProvider time, IMetrics metrics, ILogger logger)
    {
        _queue = new FairQueue<Requester>(cores);
        (_tokens, _time, _metrics, _logger) = (tokens, time, metrics, logger);
        _createdAt = time.GetTimestamp();
        Datacenter = config.Node.Datacenter;
        Reload(config.Limits);
    }

    /// <summary>The local datacenter.</summary>
    public string Datacenter { get; }

    public bool IsEnabled => _queue.IsEnabled;

    /// <summary>Whether requests must be passed to <see cref="Count"/>. False unless a client has a standing queue.</summary>
    public bool IsCounting => _backlogged is not null && Volatile.Read(ref _otherRequests) < ContendedRate;

    private TimeSpan Now => _time.GetElapsedTime(_createdAt);

    /// <summary>Creates the guard for an agent on this machine.</summary>
    public static OverloadGuard Create(
        AgentConfig config, ITokenResolver tokens, TimeProvider time, IMetrics metrics, ILoggerFactory loggers) =>
        new(config, tokens, Environment.ProcessorCount, time, metrics, loggers.CreateLogger("agent.overload"));

    /// <summary>Counts a request of any kind, to find out whether other clients need the agent. Takes no lock.</summary>
    public void Count(Requester requester)
    {
        if (_backlogged?.Contains(requester) == false) Interlocked.Increment(ref _otherRequests);
    }

    /// <summary>Waits for a slot, which the caller must release. Completes synchronously if one is free.</summary>
    /// <returns>Null if the request must be rejected with <see cref="RpcErrors.ClientOverload"/>.</returns>
    public async ValueTask<Slot?> EnterAsync(Requester requester)
    {
        var slot = new Slot(this);
        if (!TryAdd(requester, slot))
        {
            _metrics.IncrCounter("overload.rejected");
            await Task.Delay(RejectionDelay, _time);
            return null;
        }

        if (slot.Started.Task.IsCompleted) return slot;
        slot.HasWaited = true;
        await slot.Started.Task;
        _metrics.AddSample("overload.delay", (slot.StartedAt - slot.ArrivedAt).TotalMilliseconds);
        return slot;
    }

    /// <summary>Returns the clients that have a standing queue, longest queue first.</summary>
    public Backlog<Requester>[] GetBacklogs()
    {
        lock (_gate) return _queue.GetBacklogs(Now);
    }

    /// <summary>Applies the settings. Disabling the protection starts all waiting requests.</summary>
    public void Reload(LimitConfig limits)
    {
        lock (_gate)
        {
            (_queue.IsEnabled, _queue.MaxDelay) = (limits.OverloadProtection, limits.OverloadMaxDelay);
            Dispatch(Now);
        }
    }

    private bool TryAdd(Requester requester, Slot slot)
    {
        lock (_gate)
        {
            TimeSpan now = Now;
            bool isAdded = _queue.TryAdd(requester, slot, now);
            Dispatch(now);
            return isAdded;
        }
    }

    private void Release(Slot slot, bool hasSucceeded)
    {
        lock (_gate)
        {
            TimeSpan now = Now;
            _queue.Finish(slot, hasSucceeded, now);
            Dispatch(now);
        }
    }

    /// <summary>Starts the requests that may start, and sets the timer for the next deadline or review.</summary>
    private void Dispatch(TimeSpan now)
    {
        while (_queue.StartNext(now) is Slot slot) slot.Started.SetResult();
        if (_queue.Waiting == 0 && _backlogged is null) return;
        TimeSpan due = _reviewedAt + ReviewInterval;
        if (_queue.FindDeadline(now) is { } deadline && deadline < due) due = deadline;
        if (_timerDue <= due) return;
        _timerDue = due;
        _timer ??= _time.CreateTimer(_ => OnTimer(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        _timer.Change(TimeSpan.FromMilliseconds(Math.Max(1, Math.Ceiling((due - now).TotalMilliseconds))), Timeout.InfiniteTimeSpan);
    }

    private void OnTimer()
    {
        Backlog<Requester>[] toLog = [];
        lock (_gate)
        {
            TimeSpan now = Now;
            _timerDue = null;
            if (now - _reviewedAt >= ReviewInterval) toLog = Review(now);
            Dispatch(now);
        }

        foreach (Backlog<Requester> backlog in toLog) _ = LogAsync(backlog);
    }

    /// <summary>Decides whether the agent is contended, and starts the next count. Returns the clients to log.</summary>
    private Backlog<Requester>[] Review(TimeSpan now)
    {
        _reviewedAt = now;
        _queue.IsContended = Interlocked.Exchange(ref _otherRequests, 0) >= ContendedRate;
        Backlog<Requester>[] backlogs = _queue.GetBacklogs(now);
        _backlogged = backlogs.Length == 0 ? null : [.. backlogs.Select(static backlog => backlog.Key)];
        if (backlogs.Length == 0) _queue.IsContended = false;
        _metrics.SetGauge("overload.throttled_clients", backlogs.Count(static backlog => backlog.IsThrottled));
        if (now < _nextLogAt) return [];
        Backlog<Requester>[] toLog = [.. backlogs.Where(static each => each.IsThrottled || each.Rejected > 0).Take(LoggedClientsMax)];
        if (toLog.Length > 0) _nextLogAt = now + LogInterval;
        return toLog;
    }

    private async Task LogAsync(Backlog<Requester> backlog)
    {
        string accessor = await _tokens.AccessorOfAsync(backlog.Key.Secret);
        long delay = (long)backlog.Delay.TotalMilliseconds;
        OverloadLog.ClientOverloads(_logger, backlog.Key, accessor, backlog.Waiting, delay, backlog.Rejected);
    }

    /// <summary>The permission to run one expensive request.</summary>
    internal sealed class Slot(OverloadGuard guard) : Ticket<Requester>
    {
        public TaskCompletionSource Started { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public bool HasWaited { get; set; }

        public void Release(bool hasSucceeded) => guard.Release(this, hasSucceeded);
    }
}
