using Consul.Fast.Daemon.Outbound;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Net.Timers;
using Consul.Fast.Net.Transport;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Checks;

/// <summary>
/// A check that runs one interval after its previous run finished; <see cref="FirstRuns"/> and <see cref="RunSchedule"/> plan its
/// first runs. The object is its own timer entry, scheduled for the next run or, during a run, for the timeout. It holds no thread between
/// runs.
/// </summary>
internal abstract class PeriodicCheck : TimerEntry, IRunningCheck, IThreadPoolWorkItem
{
    private readonly Lock _gate = new();
    private readonly StatusHandler _handler;
    private readonly TimeSpan _interval;
    private readonly RunSchedule _schedule;
    private CancellationTokenSource? _deadline;
    private CheckRun? _lastRun;

    /// <summary>When the current or the last run started; null before the first.</summary>
    private long? _started;

    /// <summary>The callers of <see cref="RunNowAsync"/> that wait for the next run, and for the current run.</summary>
    private TaskCompletionSource? _awaitingNext, _awaitingCurrent;

    private volatile bool _stopped;

    protected PeriodicCheck(CheckEnvironment environment, CheckType type, TimeSpan defaultTimeout)
    {
        Environment = environment;
        Type = type;
        OutputMaxSize = type.OutputMaxSize > 0 ? (int)Math.Min(type.OutputMaxSize, environment.OutputMaxSize) : environment.OutputMaxSize;
        Timeout = type.TimeoutNs > 0 ? GoDuration.ToTimeSpan(type.TimeoutNs) : defaultTimeout;
        _interval = GoDuration.ToTimeSpan(type.IntervalNs);
        if (_interval < environment.MinInterval)
        {
            environment.Logger.CheckIntervalTooShort(type.CheckId, GoDuration.Format(environment.MinInterval));
            _interval = environment.MinInterval;
        }

        _schedule = new RunSchedule(_interval, environment.MinInterval);
        _handler = new StatusHandler(environment.Notifier, environment.ResultLogger, type);
    }

    public CheckRun? LastRun
    {
        get
        {
            lock (_gate) return _lastRun;
        }
    }

    protected CheckEnvironment Environment { get; }

    protected CheckType Type { get; }

    protected int OutputMaxSize { get; }

    protected TimeSpan Timeout { get; }

    protected bool Stopped => _stopped;

    public void Start()
    {
        lock (_gate)
        {
            if (!_stopped) Environment.Wheel.Schedule(this, Environment.FirstRuns.Plan(_interval));
        }
    }

    /// <summary>
    /// Runs the check as soon as the current run has ended and the minimum interval has passed. Concurrent callers share one run.
    /// </summary>
    /// <returns>Completes when that run has ended, or the check has been stopped.</returns>
    public Task RunNowAsync()
    {
        lock (_gate)
        {
            if (_stopped) return Task.CompletedTask;
            if (_awaitingNext is not null) return _awaitingNext.Task;
            _awaitingNext = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            // If the timer has already fired, a run is about to start.
            if (_deadline is null && Environment.Wheel.Cancel(this)) ScheduleNextRun();
            return _awaitingNext.Task;
        }
    }

    public void Stop()
    {
        CancellationTokenSource? running;
        lock (_gate)
        {
            if (_stopped) return;
            _stopped = true;
            Environment.Wheel.Cancel(this);
            running = _deadline;
            _awaitingNext?.TrySetResult();
        }

        running?.Cancel();
    }

    /// <summary>
    /// Runs the check once and reports the result through <see cref="Publish"/>. The deadline fires on timeout or when the check is
    /// stopped, and the run must then finish promptly.
    /// </summary>
    protected abstract Task ProbeAsync(Deadline deadline);

    /// <summary>Acquires a resource that is held for the duration of a run. The timeout starts after it is acquired.</summary>
    protected virtual async ValueTask<IDisposable?> AcquireSlotAsync(CancellationToken stop) =>
        Environment.Slots is { } slots ? await slots.AcquireAsync(stop).ConfigureAwait(false) : null;

    /// <summary>Publishes a result unless the check is stopped, because another check may have reused the ID.</summary>
    protected void Publish(string status, string output)
    {
        lock (_gate)
        {
            if (_stopped) return;
            _lastRun = new CheckRun(_started!.Value, Environment.Wheel.Time.GetElapsedTime(_started.Value), status, output);
            _handler.Update(status, output);
            _schedule.Record(isSuccess: status != CheckStatus.Critical, _handler.IsBelowThreshold);
        }
    }

    protected override void OnTimer() => ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);

    void IThreadPoolWorkItem.Execute()
    {
        CancellationTokenSource deadline;
        bool timedOut;
        lock (_gate)
        {
            if (_stopped) return;
            timedOut = _deadline is not null;
            if (!timedOut) (_started, _awaitingCurrent, _awaitingNext) = (Environment.Wheel.Time.GetTimestamp(), _awaitingNext, null);
            // Each run has its own token source, so that a late timeout cannot cancel the next run.
            deadline = _deadline ??= new CancellationTokenSource();
        }

        if (timedOut) deadline.Cancel();
        else _ = RunAsync(deadline.Token);
    }

    private async Task RunAsync(CancellationToken deadline)
    {
        try
        {
            // Each run needs a file descriptor. Wait for one: thousands of hung checks must not starve the cluster, and a late run is not a
            // failure.
            await OpenFiles.OfProcess.WaitForCapacityAsync(ConnectionUse.Client, Environment.Logger, deadline).ConfigureAwait(false);
            using IDisposable? slot = await AcquireSlotAsync(deadline).ConfigureAwait(false);
            lock (_gate)
            {
                if (!_stopped) Environment.Wheel.Schedule(this, Timeout);
            }

            if (!_stopped) await ProbeAsync(new Deadline(Timeout, deadline)).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (_stopped)
        {
            // The check was stopped, so the result is not needed.
        }
        catch (AddressNotAllowedException ex)
        {
            Environment.Notifier.RejectCheck(Type.CheckId, ex.Message);
        }
#pragma warning disable CA1031 // An unexpected exception must make the check critical, not crash the agent.
        catch (Exception ex)
#pragma warning restore CA1031
        {
            if (!_stopped) Environment.Logger.CheckFailedUnexpectedly(ex, Type.CheckId);
            Publish(CheckStatus.Critical, ex.Message);
        }

        lock (_gate)
        {
            _deadline = null;
            Environment.Wheel.Cancel(this);
            _awaitingCurrent?.TrySetResult();
            if (!_stopped) ScheduleNextRun();
        }
    }

    private void ScheduleNextRun()
    {
        TimeSpan age = _started is { } started ? Environment.Wheel.Time.GetElapsedTime(started) : Environment.MinInterval;
        TimeSpan earliest = age < Environment.MinInterval ? Environment.MinInterval - age : TimeSpan.Zero;
        Environment.Wheel.Schedule(this, _awaitingNext is null ? _schedule.PlanNext(Random.Shared.NextDouble()) : earliest);
    }
}
