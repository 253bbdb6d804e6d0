using System.Diagnostics;
using Consul.Fast.Net;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Net.Timers;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Consensus.Node;

/// <summary>Takes snapshots, one at a time: when the log has grown enough, and on request.</summary>
internal sealed class Snapshotter : TimerEntry, IAsyncDisposable
{
    private readonly ApplyLoop _apply;
    private readonly RaftLoop _loop;
    private readonly ISnapshotStore _store;
    private readonly StatusPublisher _statusPublisher;
    private readonly TimerWheel _timers;
    private readonly RaftMetrics _metrics;
    private readonly ILogger _logger;
    private readonly SnapshotLock _snapshotLock;
    private readonly CancellationTokenSource _stop = new();
    private readonly WorkQueue _files = new("raft-snapshot");
    private readonly SeededRandom _random;
    private volatile bool _wanted;
    private Task _check = Task.CompletedTask;

    public Snapshotter(
        RaftOptions options, ApplyLoop apply, RaftLoop loop, ISnapshotStore store, SnapshotLock snapshotLock,
        StatusPublisher statusPublisher, TimerWheel timers,
        RaftMetrics metrics, ILogger logger)
    {
        _snapshotLock = snapshotLock;
        _apply = apply;
        _loop = loop;
        _store = store;
        _statusPublisher = statusPublisher;
        _timers = timers;
        _metrics = metrics;
        _logger = logger;
        _random = new SeededRandom(options.Seed ^ 0x5eed);
        Policy = options.Snapshots;
    }

    /// <summary>May be replaced at any time; takes effect at the next check of the log.</summary>
    public SnapshotPolicy Policy
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    public void Start() => _timers.Schedule(this, _wanted ? TimeSpan.Zero : _random.Spread(Policy.Interval));

    /// <summary>Takes a snapshot soon, regardless of the thresholds. Called by the Raft loop.</summary>
    public void Want()
    {
        _wanted = true;
        if (_check.IsCompleted) Start();
    }

    /// <param name="earlier">The state to store; null for the current one.</param>
    public async ValueTask<(SnapshotMeta? Snapshot, string? Error)> TakeAsync(
        CancellationToken cancellation, MachineCapture? earlier = null)
    {
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(cancellation, _stop.Token);
        using IDisposable turn = await _snapshotLock.EnterAsync(linked.Token).ConfigureAwait(false);
        long start = Stopwatch.GetTimestamp();
        try
        {
            if (earlier is { Index: var index } && (await _files.RunAsync(_store.List).ConfigureAwait(false)).Any(s => s.Index >= index))
                return (null, null);
            MachineCapture capture = earlier ?? await CaptureAsync(linked.Token).ConfigureAwait(false);
            if (capture.State is null) return (null, RaftErrors.NothingNew);
            Log.SnapshotStarting(_logger, capture.Index);
            long writing = Stopwatch.GetTimestamp();
            SnapshotMeta snapshot = await WriteAsync(capture, linked.Token).ConfigureAwait(false);
            _metrics.PersistSnapshot.RecordSince(writing);
            _loop.Post(new SnapshotTakenItem(snapshot, Policy.TrailingLogs));
            Log.SnapshotComplete(_logger, snapshot.Index);
            _metrics.TakeSnapshot.RecordSince(start);
            return (snapshot, null);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            Log.SnapshotFailed(_logger, e.Message);
            return (null, $"failed to take snapshot: {GoErrors.Reason(e)}");
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        _timers.Cancel(this);
        await _check.ConfigureAwait(false);
        // Wait for a running snapshot to finish before the stores are closed.
        using IDisposable last = await _snapshotLock.EnterAsync(CancellationToken.None).ConfigureAwait(false);
        _stop.Dispose();
    }

    protected override void OnTimer()
    {
        if (_stop.IsCancellationRequested) return;
        _check = Task.Run(CheckAsync);
    }

    private async Task CheckAsync()
    {
        RaftStatus status = _statusPublisher.Status;
        try
        {
            if (_wanted || status.LastLogIndex - status.LastSnapshotIndex >= Policy.Threshold)
            {
                MachineCapture? earlier = _wanted ? null : await OutlastTransientStateAsync().ConfigureAwait(false);
                _wanted = false;
                (_, string? error) = await TakeAsync(_stop.Token, earlier).ConfigureAwait(false);
                if (error is not null) Log.SnapshotFailed(_logger, error);
            }
        }
        catch (OperationCanceledException)
        {
            // The node is shutting down.
            return;
        }
        catch (Exception e)
        {
            // The next check retries.
            Log.SnapshotFailed(_logger, e.Message);
        }

        Start();
    }

    private Task<MachineCapture> CaptureAsync(CancellationToken cancellation) =>
        _apply.RunAsync(static loop => loop.Capture()).WaitAsync(cancellation);

    /// <summary>Returns a capture after its <see cref="IStateMachine.TransientStateDuration"/>. Null if that is zero.</summary>
    private async Task<MachineCapture?> OutlastTransientStateAsync()
    {
        MachineCapture capture;
        using (await _snapshotLock.EnterAsync(_stop.Token).ConfigureAwait(false))
            capture = await CaptureAsync(_stop.Token).ConfigureAwait(false);
        if (capture.TransientStateDuration <= TimeSpan.Zero) return null;
        await Task.Delay(capture.TransientStateDuration, _timers.Time, _stop.Token).ConfigureAwait(false);
        return capture;
    }

    private async Task<SnapshotMeta> WriteAsync(MachineCapture capture, CancellationToken cancellation)
    {
        SnapshotPosition position = new(capture.Index, capture.Term, capture.Configuration);
        ISnapshotSink sink = await QueuedSnapshotSink.CreateAsync(_store, position, _files).ConfigureAwait(false);
        await using (sink.ConfigureAwait(false))
        {
            cancellation.ThrowIfCancellationRequested();
            await _files.RunAsync(() => capture.State!.WriteTo(sink.Stream, cancellation)).ConfigureAwait(false);
            return await sink.CommitAsync().ConfigureAwait(false);
        }
    }
}
