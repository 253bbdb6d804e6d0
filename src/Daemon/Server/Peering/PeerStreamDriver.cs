using Consul.Fast.Daemon.Grpc.Wire;
using Consul.Fast.Daemon.Server.Peering.Core;
using Consul.Fast.Net;
using Consul.Fast.Net.Http2;
using Consul.Fast.Net.Tasks;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Daemon.Server.Peering;

/// <summary>
/// Runs a <see cref="PeerSession"/> on an HTTP/2 stream, in either role. One loop owns the session, and never waits for a write to the
/// peer or to Raft. The caller must hold the link's slot.
/// </summary>
/// <param name="input">Holds the bytes that followed Open; null for a dialer.</param>
internal sealed class PeerStreamDriver(
    PeerContext context, PeeringLink link, PeerSessionOptions options, Http2Stream stream, GrpcMessageBuffer? input)
{
    /// <summary>How long the peer may take to read Terminated, or to end its side afterwards.</summary>
    public static readonly TimeSpan CloseTimeout = TimeSpan.FromSeconds(3);

    /// <summary>The bounds of the interval between comparisons of the state, which lets a burst of writes share one.</summary>
    private static readonly TimeSpan s_observeIntervalMin = TimeSpan.FromMilliseconds(5);
    private static readonly TimeSpan s_observeIntervalMax = TimeSpan.FromMilliseconds(50);

    /// <summary>The exporter retains the index table that it last saw, so it gets a newer one even without a relevant change.</summary>
    private static readonly TimeSpan s_refreshInterval = TimeSpan.FromMinutes(1);

    private static readonly TimeSpan s_stableAfter = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan s_timerResolution = TimeSpan.FromMilliseconds(1);

    private readonly PeerSession _session = new(options, input, context.Now);
    private readonly StreamSignal _signal = new();
    private readonly TimeSpan _startedAt = context.Now;
    private readonly DateTimeOffset _startTime = context.Time.GetUtcNow();
    private readonly LogThrottle _problemLog = LogThrottle.OncePer(TimeSpan.FromSeconds(10), context.Time);
    private Task _write = Task.CompletedTask;
    private (ImportRound Round, Task<string?> Result)? _import;
    private volatile bool _hasStateChanged;
    private volatile bool _isDisplaced;
    private long _observeTicks;

    /// <summary>Returns the status with which the peer has ended the stream.</summary>
    public required Func<GrpcStatus> DescribeEnd { get; init; }

    /// <summary>Whether the stream has been connected. A dialer learns that from the acceptor's first message.</summary>
    public bool HasConnected { get; private set; }

    /// <summary>Whether the stream has been connected for long enough to count as working.</summary>
    public bool IsStable => HasConnected && context.Now - _startedAt >= s_stableAfter;

    /// <summary>Whether no write is pending.</summary>
    public bool IsFlushed => _write.IsCompleted;

    private string Peer => options.Peering.Name;

    /// <summary>Ends the stream if its peer has missed two heartbeats, because another stream needs the slot. Thread safe.</summary>
    public void DisplaceIfSilent()
    {
        DateTimeOffset heard = link.Report?.Status.LastReceive is { } time ? new DateTimeOffset(time.ToUtc()) : _startTime;
        if (context.Time.GetUtcNow() - heard < 2 * PeerSession.HeartbeatInterval) return;
        _isDisplaced = true;
        _signal.Raise();
    }

    /// <summary>Runs the stream until it ends. The caller reports a failure, and closes the stream.</summary>
    public async Task<PeerSessionEnd> RunAsync(CancellationToken leadership)
    {
        using var stop = new CancellationTokenSource();
        Task watching = WatchAsync(stop.Token);
        link.Stream = this;
        try
        {
            await LoopAsync(leadership);
            if (_session.End!.Reason is PeerEndReason.Deleted or PeerEndReason.Terminated) await FlushAsync(leadership);
        }
        finally
        {
            await stop.CancelAsync();
            await watching;
            if (_import is var (round, result)) _session.Importer.EndRound(round, await result.ConfigureAwait(false), context.Now);
            link.Stream = null;
            if (HasConnected) PublishEnd();
        }

        return _session.End.Reason == PeerEndReason.Terminated ? await TerminateAsync(_session.End) : _session.End;
    }

    private async Task LoopAsync(CancellationToken leadership)
    {
        stream.Received = _signal.Raise;
        stream.GrowReceiveWindow(options.Buffers.ReceiveWindow);
        CancellationToken aborted = stream.Aborted;
        using CancellationTokenRegistration onAbort = aborted.Register(_signal.Raise), onLoss = leadership.Register(_signal.Raise);
        using ITimer timer = context.Time.CreateTimer(_ => _signal.Raise(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        while (true)
        {
            if (leadership.IsCancellationRequested) _session.Stop(PeerEndReason.LeadershipLost, PeerAdmission.NoLongerLeader);
            if (_isDisplaced) _session.Stop(PeerEndReason.Replaced, new GrpcStatus(GrpcCode.Aborted, "the peer has opened another stream"));
            Receive(aborted.IsCancellationRequested);
            if (_hasStateChanged || _session.NeedsState) Observe();
            _session.CheckProgress(context.Now);
            if (_session.End is null) await ImportAsync();
            if (_session.End is null && _write.IsCompleted) Send();
            Publish();
            if (_session.End is not null) return;
            TimeSpan now = context.Now, deadline = _session.GetDeadline(now, canSend: _write.IsCompleted);
            timer.Change(deadline > now + s_timerResolution ? deadline - now : s_timerResolution, Timeout.InfiniteTimeSpan);
            await _signal.WaitAsync();
        }
    }

    /// <param name="isAborted">The bytes that arrived before the abort are still read, because they may end with Terminated.</param>
    private void Receive(bool isAborted)
    {
        if (!isAborted && !_session.CanReceive(context.Now)) return;
        _session.Receive(stream.TakeBody(out bool isLast), context.Now);
        if (isLast || isAborted) _session.Stop(PeerEndReason.Failed, DescribeEnd());
    }

    private void Observe()
    {
        _hasStateChanged = false;
        long start = context.Time.GetTimestamp();
        _session.Observe(context.State);
        Volatile.Write(ref _observeTicks, context.Time.GetElapsedTime(start).Ticks);
    }

    /// <summary>Collects a round that has ended, and starts the next. Never waits.</summary>
    private async ValueTask ImportAsync()
    {
        if (_import is var (ended, result))
        {
            if (!result.IsCompleted) return;
            _import = null;
            _session.Importer.EndRound(ended, await result, context.Now);
            // The import queue may have had no space for more input.
            _signal.Raise();
        }

        if (_session.Importer.StartRound(context.Now) is not { } round) return;
        _import = (round, Task.Run(() => ApplyAsync(round)));
        _signal.RaiseAfter(_import.Value.Result);
    }

    private async Task<string?> ApplyAsync(ImportRound round)
    {
        using IDisposable? held = round.WritesRecords ? await context.LockRecordsAsync() : null;
        return await context.ApplyAllAsync(round.Plan(context.State));
    }

    /// <summary>A write fails only on a stream that is aborted, which ends the loop.</summary>
    private void Send()
    {
        if (_session.TakeOutput(context.Now) is { IsEmpty: false } output) _signal.RaiseAfter(_write = stream.WriteAsync(output).AsTask());
    }

    private async Task FlushAsync(CancellationToken leadership)
    {
        await _write.WaitAtMostAsync(CloseTimeout, context.Time, leadership);
        if (_write.IsCompleted) Send();
        await _write.WaitAtMostAsync(CloseTimeout, context.Time, leadership);
    }

    private async Task WatchAsync(CancellationToken stop)
    {
        var watches = new WatchSet();
        ClusterState state = context.State;
        PeerSession.Watch(state, options.Peering.Id, watches);
        ulong version = state.Version;
        while (await context.Server.Store.Watches.WaitAsync(watches, version, s_refreshInterval, stop) != WakeReason.Cancelled)
        {
            version = context.State.Version;
            _hasStateChanged = true;
            _signal.Raise();
            long interval = Math.Clamp(2 * Volatile.Read(ref _observeTicks), s_observeIntervalMin.Ticks, s_observeIntervalMax.Ticks);
            if (!await context.Time.SleepAsync(TimeSpan.FromTicks(interval), stop)) return;
        }
    }

    /// <summary>Records that the peer has deleted the peering, unless a new token has replaced this stream.</summary>
    private async Task<PeerSessionEnd> TerminateAsync(PeerSessionEnd end)
    {
        using IDisposable held = await context.LockRecordsAsync();
        if (context.State.PeeringSecrets(options.Peering.Id, watches: null)?.Active != options.Secret) return end;
        if (await context.ApplyAsync(new PeeringTerminateRequest(options.Peering.Id)) is { } error)
            return new(PeerEndReason.Failed, new GrpcStatus(GrpcCode.Internal, "failed to mark the peering as terminated: " + error));
        PeerStreamLog.Terminated(context.Logger, Peer);
        link.Report = null;
        return end;
    }

    private void Publish()
    {
        if (!HasConnected)
        {
            if (options.Peering.IsDialer && _session.LastReceive is null) return;
            HasConnected = true;
            PeerStreamLog.Connected(context.Logger, Peer);
        }

        PeeringStreamReport before = link.Report ?? new PeeringStreamReport();
        PeerImporter importer = _session.Importer;
        IReadOnlyList<string> problems = [.. importer.Problems.All, .. _session.ExportProblems];
        if (importer.Failure is { } failure) problems = ["failed to write imported resources, retrying: " + failure, .. problems];
        if (problems.Count > 0 && problems.Except(before.ResourceErrors).FirstOrDefault() is { } problem && _problemLog.ShouldLog())
            PeerStreamLog.ResourceFailed(context.Logger, Peer, problem);
        link.Report = before with
        {
            IsConnected = true,
            HasFailed = false,
            Obstacle = PeeringObstacle.None,
            IsThrottled = importer.IsThrottled(context.Now),
            ResourceErrors = problems,
            Status = new PeeringStreamStatus
            {
                ImportedServices = importer.Names.Count > 0 ? importer.Names : null,
                ExportedServices = _session.ExportedServices.Count > 0 ? _session.ExportedServices : null,
                LastHeartbeat = ToTime(_session.LastHeartbeat),
                LastReceive = ToTime(_session.LastReceive),
                LastSend = ToTime(_session.LastSend),
            },
        };
    }

    /// <summary>Streams that keep failing at their start must not make the peering appear recently connected.</summary>
    private void PublishEnd()
    {
        PeeringStreamReport report = link.Report!;
        DateTimeOffset at = IsStable || report.DisconnectedAt is null ? context.Time.GetUtcNow() : report.DisconnectedAt.Value;
        link.Report = report with { IsConnected = false, IsThrottled = false, DisconnectedAt = at };
    }

    private GoTime? ToTime(TimeSpan? monotonic) => monotonic is { } at ? GoTime.From((_startTime + (at - _startedAt)).UtcDateTime) : null;
}
