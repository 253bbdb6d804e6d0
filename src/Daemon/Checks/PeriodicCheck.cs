using Consul.Fast.Daemon.Outbound;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Net.Timers;
using Consul.Fast.Net.Transport;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Checks;

/// <summary>
/// A check that runs again one interval after its last run ended, first after a random part of the interval. The object
/// is its own timer entry: it waits for the next run, or, while running, for the time-out. No thread is held in between.
/// </summary>
internal abstract class PeriodicCheck : TimerEntry, IRunningCheck, IThreadPoolWorkItem
{
    private readonly Lock _gate = new();
    private readonly StatusHandler _handler;
    private readonly TimeSpan _interval;
    private CancellationTokenSource? _deadline;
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

        _handler = new StatusHandler(environment.Notifier, environment.Logger, type);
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
            if (!_stopped) Environment.Wheel.Schedule(this, _interval * Random.Shared.NextDouble());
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
        }

        running?.Cancel();
    }

    /// <summary>
    /// One run; publishes its result by <see cref="Publish"/>. The deadline comes at the time-out or at the stop; the run must then
    /// end soon.
    /// </summary>
    protected abstract Task ProbeAsync(Deadline deadline);

    /// <summary>Waits for what a run needs and gives back after it. The time of the run begins afterwards.</summary>
    protected virtual ValueTask<IDisposable?> TakePlaceAsync(CancellationToken stop) => default;

    /// <summary>Nothing is published after the stop: another check may have the same id by then.</summary>
    protected void Publish(string status, string output)
    {
        lock (_gate)
        {
            if (!_stopped) _handler.Update(status, output);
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
            // A source of its own for each run, so that a late time-out cannot hit the next one.
            deadline = _deadline ??= new CancellationTokenSource();
        }

        if (timedOut) deadline.Cancel();
        else _ = RunAsync(deadline.Token);
    }

    private async Task RunAsync(CancellationToken deadline)
    {
        try
        {
            // Each run opens something. The cluster must go on when thousands hang, and to run late is no reason for an alarm.
            await OpenFiles.OfProcess.WaitForRoomAsync(ConnectionUse.Client, Environment.Logger, deadline).ConfigureAwait(false);
            using IDisposable? place = await TakePlaceAsync(deadline).ConfigureAwait(false);
            lock (_gate)
            {
                if (!_stopped) Environment.Wheel.Schedule(this, Timeout);
            }

            if (!_stopped) await ProbeAsync(new Deadline(Timeout, deadline)).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (_stopped)
        {
            // This run is not awaited any more.
        }
#pragma warning disable CA1031 // A check that fails in an unforeseen way is a critical check, not a crashed agent.
        catch (Exception fault)
#pragma warning restore CA1031
        {
            if (!_stopped) Environment.Logger.CheckFailedUnexpectedly(fault, Type.CheckId);
            Publish(CheckStatus.Critical, fault.Message);
        }

        lock (_gate)
        {
            _deadline = null;
            Environment.Wheel.Cancel(this);
            if (!_stopped) Environment.Wheel.Schedule(this, _interval);
        }
    }
}
