using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Rpc.Overload.Core;
using Consul.Fast.Net.Metrics;
using Consul.Fast.Storage.Commands;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Rpc.Overload;

/// <summary>
/// An agent's overload protection: runs one <see cref="FairQueue{TKey}"/> for the expensive requests from HTTP and from other agents.
/// Other requests never enter the queue. While a client has a backlog, a <see cref="ContentionMeter"/> measures whether they are delayed.
/// The timer runs only during a backlog, or while requests wait. Thread safe.
/// </summary>
internal sealed class OverloadGuard
{
    /// <summary>Delays a rejection, so that a client that retries immediately cannot replace one flood with another.</summary>
    internal static readonly TimeSpan RejectionDelay = TimeSpan.FromMilliseconds(100);

    /// <summary>How often the timer runs during a backlog, to measure how late it is.</summary>
    internal static readonly TimeSpan ProbeInterval = TimeSpan.FromMilliseconds(10);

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

    /// <summary>Null if no client had a backlog at the last review.</summary>
    private volatile ContentionMeter? _meter;

    /// <param name="tokens">Resolves the accessor IDs for the log.</param>
    /// <param name="cores">The number of processors.</param>
    public OverloadGuard(AgentConfig config, ITokenResolver tokens, int cores, TimeProvider time, IMetrics metrics, ILogger logger)
    {
        _queue = new FairQueue<Requester>(cores, MemoryBudget.Process.ExpensiveRequestBytes);
        (_tokens, _time, _metrics, _logger) = (tokens, time, metrics, logger);
        _createdAt = time.GetTimestamp();
        Datacenter = config.Node.Datacenter;
        Reload(config.Limits);
    }

    /// <summary>The local datacenter.</summary>
    public string Datacenter { get; }

    public bool IsEnabled => _queue.IsEnabled;

    /// <summary>Whether requests must be passed to <see cref="Count"/>. False unless a client has a backlog.</summary>
    public bool IsCounting => _meter is { IsCounting: true };

    private TimeSpan Now => _time.GetElapsedTime(_createdAt);

    /// <summary>Creates the guard for an agent on this machine.</summary>
    public static OverloadGuard Create(
        AgentConfig config, ITokenResolver tokens, TimeProvider time, IMetrics metrics, ILoggerFactory loggers) =>
        new(config, tokens, Environment.ProcessorCount, time, metrics, loggers.CreateLogger("agent.overload"));

    /// <summary>Counts a request of any kind, to find out whether other clients need the agent. Takes no lock.</summary>
    public void Count(Requester requester) => _meter?.Count(requester);

    /// <summary>Returns whether a request that is not expensive must be timed. A blocking or remote request is slow by itself.</summary>
    public bool MustTime(IDatacenterRequest request) => _meter is not null && request is not QueryRequest { MinQueryIndex: > 0 }
        && (request.Datacenter.Length == 0 || request.Datacenter == Datacenter);

    /// <summary>Starts timing a request that is not expensive. Returns null if that is not needed.</summary>
    public Timing? StartTiming(Requester requester, IDatacenterRequest request) =>
        MustTime(request) ? new Timing(this, requester, isWrite: request is not QueryRequest, Now) : null;

    /// <summary>
    /// Waits for a request's turn. The caller must release the permit. A read continues on the thread pool, where its lookup runs
    /// synchronously, so that an incomplete fetch means that the read is waiting.
    /// </summary>
    /// <returns>Null if the request must be rejected with <see cref="RpcErrors.ClientOverload"/>.</returns>
    public async ValueTask<Permit?> EnterAsync(Requester requester, RequestCost cost)
    {
        var permit = new Permit(this, cost);
        if (!TryAdd(requester, permit))
        {
            _metrics.IncrCounter("overload.rejected");
            await Task.Delay(RejectionDelay, _time);
            return null;
        }

        await permit.Turn.Task;
        if (permit.HasWaited) _metrics.AddSample("overload.delay", (permit.StartedAt - permit.ArrivedAt).TotalMilliseconds);
        if (cost.Kind != RequestKind.Write && !Thread.CurrentThread.IsThreadPoolThread)
            await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        return permit;
    }

    /// <summary>Returns the clients whose backlog is queued or throttled, longest queue first.</summary>
    public Backlog<Requester>[] GetBacklogs()
    {
        lock (_gate) return Array.FindAll(_queue.GetBacklogs(Now), static backlog => backlog.Waiting > 0 || backlog.IsThrottled);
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

    private bool TryAdd(Requester requester, Permit permit)
    {
        lock (_gate)
        {
            TimeSpan now = Now;
            if (!_queue.TryAdd(requester, permit, now)) return false;
            Dispatch(now);
            permit.HasWaited = !permit.Turn.Task.IsCompleted;
            permit.IsBehindOthers = permit.HasWaited || permit.Flow.InFlight > _queue.Slots;
            return true;
        }
    }

    private void Pause(Permit permit)
    {
        lock (_gate)
        {
            TimeSpan now = Now;
            _queue.Pause(permit, now);
            Dispatch(now);
        }
    }

    private void Resume(Permit permit)
    {
        lock (_gate)
        {
            _queue.Resume(permit);
            Dispatch(Now);
        }
    }

    private void Release(Permit permit, bool hasSucceeded)
    {
        lock (_gate)
        {
            TimeSpan now = Now;
            _queue.Finish(permit, hasSucceeded, now);
            Dispatch(now);
        }
    }

    /// <summary>Starts the requests that may start, and sets the timer for the next deadline or probe.</summary>
    private void Dispatch(TimeSpan now)
    {
        while (_queue.StartNext(now) is Permit permit) permit.Turn.SetResult();
        TimeSpan? due = _queue.Backlogs > 0 || _meter is not null ? now + ProbeInterval : null;
        if (_queue.FindDeadline(now) is { } deadline && (due is null || deadline < due)) due = deadline;
        if (due is null || _timerDue <= due) return;
        _timerDue = due;
        _timer ??= _time.CreateTimer(_ => OnTimer(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        double milliseconds = Math.Max(1, Math.Ceiling((due.Value - now).TotalMilliseconds));
        _timer.Change(TimeSpan.FromMilliseconds(milliseconds), Timeout.InfiniteTimeSpan);
    }

    private void OnTimer()
    {
        Backlog<Requester>[] toLog = [];
        lock (_gate)
        {
            TimeSpan now = Now;
            if (_timerDue is { } due) _meter?.RecordTimer(now - due);
            _timerDue = null;
            if (now - _reviewedAt >= ReviewInterval) toLog = Review(now);
            Dispatch(now);
        }

        foreach (Backlog<Requester> backlog in toLog) _ = LogAsync(backlog);
    }

    /// <summary>Passes the measurement to the queue, and starts the next one. Returns the clients to log.</summary>
    private Backlog<Requester>[] Review(TimeSpan now)
    {
        _reviewedAt = now;
        _queue.Review(_meter?.GetResult() ?? default, now);
        Backlog<Requester>[] backlogs = _queue.IsEnabled ? _queue.GetBacklogs(now) : [];
        _meter = backlogs.Length == 0 ? null
            : new ContentionMeter([.. backlogs.Select(static backlog => backlog.Key)], _queue.FastestRead, _queue.FastestWrite);
        _metrics.SetGauge("overload.throttled_clients", backlogs.Count(static backlog => backlog.IsThrottled));
        if (now < _nextLogAt) return [];
        Backlog<Requester>[] toLog = [.. backlogs.Where(static each => each.IsThrottled || each.Rejected > 0).Take(LoggedClientsMax)];
        if (toLog.Length > 0) _nextLogAt = now + LogInterval;
        return toLog;
    }

    private async Task LogAsync(Backlog<Requester> backlog)
    {
        string accessor = await _tokens.GetAccessorAsync(backlog.Key.Secret);
        long delay = (long)backlog.Delay.TotalMilliseconds;
        OverloadLog.ClientOverloads(_logger, backlog.Key, accessor, backlog.Waiting, delay, backlog.Rejected);
    }

    /// <summary>Times one small request.</summary>
    internal sealed class Timing(OverloadGuard guard, Requester requester, bool isWrite, TimeSpan startedAt)
    {
        public void Stop() => guard._meter?.RecordRequest(requester, isWrite, guard.Now - startedAt);
    }

    /// <summary>The permission to run one expensive request. A read starts with a slot; a write needs none.</summary>
    internal sealed class Permit(OverloadGuard guard, RequestCost cost) : Ticket<Requester>(cost)
    {
        /// <summary>Completes when the request may start or resume.</summary>
        public TaskCompletionSource Turn { get; private set; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public bool HasWaited { get; set; }

        /// <summary>Whether the request has waited, or is likely to wait on a server for the other requests of its client.</summary>
        public bool IsBehindOthers { get; set; }

        /// <summary>Frees the slot of a read that has begun to wait. Returns false for other kinds of request.</summary>
        public bool Pause()
        {
            if (Cost.Kind != RequestKind.Read) return false;
            guard.Pause(this);
            return true;
        }

        /// <summary>Waits for a slot after <see cref="Pause"/>.</summary>
        public Task ResumeAsync()
        {
            Turn = new(TaskCreationOptions.RunContinuationsAsynchronously);
            guard.Resume(this);
            return Turn.Task;
        }

        public void Release(bool hasSucceeded) => guard.Release(this, hasSucceeded);
    }
}
