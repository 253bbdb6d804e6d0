using Consul.Fast.Daemon.Cache.Core;
using Consul.Fast.Daemon.Cache.Views.Core;
using Consul.Fast.Daemon.Grpc.Subscriptions;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Net.Tasks;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Cache.Views;

/// <summary>
/// A materialized view of one service's health, shared by all requests for the service and updated while it is in use. Reads are lock-free.
/// Thread safe.
/// </summary>
internal sealed class ServiceView : SharedQuery<ViewKey>
{
    /// <summary>
    /// Consecutive failures hidden from blocking queries: one for the broken connection, and one for a dead server that is still in the
    /// server list.
    /// </summary>
    private const int HiddenFailures = 2;

    /// <summary>The memory of a view and its subscription, without instances.</summary>
    private const int EmptyBytes = 16 * 1024;

    internal static readonly BackoffPolicy Retries =
        new(TimeSpan.FromMilliseconds(200), TimeSpan.FromMinutes(1), Jitter: 1, QuickRetries: 1);

    private readonly ServiceEvents _events = new();
    private readonly ServiceViews _views;
    private readonly QueryLoop _loop;
    private TaskCompletionSource<string?> _updated = CreateUpdateSignal();
    private volatile ServiceState? _state;
    private TimeSpan? _lostAt;
    private TimeSpan? _followingSince;

    /// <summary>Index of the last state made visible to requests.</summary>
    private ulong _shownIndex;

    /// <summary>The highest shown index that was replaced by a lower one; 0 if the index never moved backwards.</summary>
    private ulong _rolledBackFrom;

    /// <summary>The feed's last state that <see cref="Publish"/> has handled.</summary>
    private ServiceState? _received;

    /// <summary>The feed's state while it is older than the shown state and the leader has not been read for it.</summary>
    private ServiceState? _withheld;
    private bool _isReadingLeader;

    /// <summary>The latest confirmation, and the value of <see cref="Wakeups.Count"/> when it started.</summary>
    private (Task Done, int Wakeups) _confirmation = (Task.CompletedTask, 0);

    public ServiceView(ServiceViews views, in ViewKey key)
        : base(key)
    {
        _views = views;
        _loop = new QueryLoop(Retries, views.Time, Stopping);
        Name = $"{(int)key.Topic} {key.Datacenter.Length} {key.Datacenter} {key.Token.Length} {key.Token} "
            + $"{key.Peer.Length} {key.Peer} {key.Service}";
        UsedAt = views.Now;
        SetBytes(EmptyBytes);
    }

    /// <summary>The key as a string, unique to this view.</summary>
    public string Name { get; }

    /// <summary>The last known state, or null if there is none.</summary>
    public ServiceState? State => _state;

    /// <summary>The estimated memory of the view.</summary>
    public long Bytes { get; private set; }

    /// <summary>Upper bound on the staleness of the state.</summary>
    public TimeSpan Age
    {
        get
        {
            lock (Gate)
            {
                TimeSpan now = _views.Now;
                return _lostAt is not { } lost || now - _followingSince >= CacheEntry.ConnectedAfter ? TimeSpan.Zero : now - lost;
            }
        }
    }

    public void Start() => _ = Task.Run(RunAsync);

    /// <summary>Waits for a state with a higher index. Returns the latest state on timeout.</summary>
    public async ValueTask<RpcResult<ServiceState>> WaitAsync(ulong index, TimeSpan limit, CancellationToken cancellation)
    {
        TimeSpan start = _views.Now;
        ulong known = Volatile.Read(ref _shownIndex);
        BeginWait();
        try
        {
            while (true)
            {
                Task<string?> updated;
                TimeSpan left;
                lock (Gate)
                {
                    // An index that moved backwards is also a change: the servers were restored from a snapshot.
                    if (_state is { } state && (state.Index > index || state.Index < known)) return state;
                    left = start + IndexRollback.LimitWait(limit, index, _shownIndex, _state is null ? 0 : _rolledBackFrom) - _views.Now;
                    updated = _updated.Task;
                    _loop.SkipDelay();
                }

                if (left > TimeSpan.Zero) await updated.WaitAtMostAsync(left, _views.Time, cancellation);
                if (!updated.IsCompleted) return _state ?? RpcResult<ServiceState>.Fail(LocalWait.FormatTimeout(limit));
                if (await updated is { } error) return RpcResult<ServiceState>.Fail(error);
            }
        }
        finally
        {
            UsedAt = _views.Now;
            EndWait();
        }
    }

    /// <summary>Makes the state at least as new as the leader's, once per wakeup count. Concurrent requests share the read.</summary>
    public Task ConfirmAsync(int wakeups)
    {
        lock (Gate)
        {
            if (wakeups - _confirmation.Wakeups > 0) _confirmation = (Task.Run(CatchUpAsync), wakeups);
            return _confirmation.Done;
        }
    }

    /// <summary>Starts a new subscription.</summary>
    /// <returns>The index to resume from.</returns>
    public ulong Begin()
    {
        lock (Gate) return _events.Begin();
    }

    /// <summary>Applies the next subscription event.</summary>
    /// <returns>False if the event is invalid in the current state.</returns>
    public bool Apply(SubscriptionEvent next)
    {
        lock (Gate)
        {
            if (!_events.Apply(next)) return false;
            Publish();
            return true;
        }
    }

    /// <summary>Replaces the whole state.</summary>
    public void Replace(ulong index, IReadOnlyList<CheckServiceNode> instances)
    {
        lock (Gate)
        {
            _events.Replace(index, instances);
            Publish();
        }
    }

    private static TaskCompletionSource<string?> CreateUpdateSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    private Task SuperviseAsync(Func<Task> loop) =>
        BackgroundTask.SuperviseAsync($"view of service {Key.Service}", _ => loop(), _views.Time, _views.Logger, Stopping);

    private async Task RunAsync()
    {
        await SuperviseAsync(FollowAsync);
        // Wake requests that arrived during shutdown, so that they retry on a new view.
        lock (Gate) _updated.TrySetResult(RpcErrors.Canceled);
    }

    private async Task FollowAsync()
    {
        try
        {
            while (await _loop.NextAsync())
            {
                lock (Gate) _followingSince = _views.Now;
                FeedEnd end = await _views.Feed.FollowAsync(this, Stopping);
                if (Stopping.IsCancellationRequested) break;
                if (end.Kind == FeedEndKind.Rejected) End();
                if (end.Kind != FeedEndKind.Moved) RecordFailure(end);
            }
        }
        catch (Exception ex) when (!Stopping.IsCancellationRequested)
        {
            // An event may be half applied, so the restarted loop must begin with a snapshot.
            RecordFailure(new FeedEnd(FeedEndKind.Reset, $"internal error: {ex.Message}"));
            // The supervisor has a backoff of its own.
            _loop.SkipDelay();
            throw;
        }
    }

    /// <summary>Records that the feed has ended and the view is not receiving updates.</summary>
    private void RecordFailure(in FeedEnd end)
    {
        string? reportedError = null;
        int failures;
        lock (Gate)
        {
            TimeSpan now = _views.Now;
            // A long-lived subscription counts as a success, even if it delivered no events.
            if (now - _followingSince >= CacheEntry.ConnectedAfter) _loop.ResetBackoff();
            failures = _loop.Fail();
            // Every event resets the backoff, which therefore does not limit a feed that ends right after its snapshot.
            if (failures == 1) _loop.Pace(hasChanged: false);
            _followingSince = null;
            _lostAt ??= now;
            bool isHidden = end.Kind == FeedEndKind.Reset ? failures == 1 : _state is not null && failures <= HiddenFailures;
            if (end.Kind is FeedEndKind.Reset or FeedEndKind.Rejected)
            {
                _events.Reset();
                _state = _received = _withheld = null;
            }

            if (end.Kind == FeedEndKind.Rejected || !isHidden) reportedError = end.Error;
            if (reportedError is not null) WakeWaiters(reportedError);
        }

        if (reportedError is not null) ViewLog.Failed(_views.Logger, end.Error, Key.Topic, Key.Service, failures);
    }

    /// <summary>Publishes the feed's state, or withholds it if its index moved backwards. The caller holds the lock.</summary>
    private void Publish()
    {
        _loop.ResetBackoff();
        _lostAt = null;
        if (_events.State is not { } next || ReferenceEquals(_received, next)) return;
        _received = next;
        if (next.Index >= _shownIndex)
        {
            Show(next);
            return;
        }

        _withheld = next;
        if (_isReadingLeader) return;
        _isReadingLeader = true;
        _ = Task.Run(() => SuperviseAsync(ResolveWithheldAsync));
    }

    /// <summary>
    /// A lower index comes from a lagging server or from a snapshot restore. The leader's result is correct in both cases, so the view
    /// shows that result instead. The index therefore moves backwards only if the leader's index did.
    /// </summary>
    private async Task ResolveWithheldAsync()
    {
        var loop = new QueryLoop(Retries, _views.Time, Stopping);
        while (await loop.NextAsync() && NextWithheld() is { } withheld)
        {
            RpcResult<IReadOnlyList<CheckServiceNode>> found = await _views.Feed.ReadFromLeaderAsync(Key, Stopping);
            lock (Gate)
            {
                // A reset or a newer state makes the result obsolete.
                if (!ReferenceEquals(_withheld, withheld)) continue;
                if (found.Error is null) Show(ServiceState.Create(found.Meta.Index, found.Value));
                // After a reset there is no newer state to keep, and an older result is better than none.
                else if (_state is null) Show(withheld);
                if (_withheld is null || Stopping.IsCancellationRequested) continue;
            }

            ViewLog.LeaderReadFailed(_views.Logger, found.Error!, Key.Service);
            loop.Fail();
        }
    }

    /// <summary>Shows the leader's result if it is newer. If the leader is unavailable, the state stays as it is.</summary>
    private async Task CatchUpAsync()
    {
        using var timeout = new CancellationTokenSource(Wakeups.ConfirmationTimeout, _views.Time);
        RpcResult<IReadOnlyList<CheckServiceNode>> found = await _views.Feed.ReadFromLeaderAsync(Key, timeout.Token);
        lock (Gate)
        {
            if (found.Error is null && _state is not null && found.Meta.Index > _shownIndex)
                Show(ServiceState.Create(found.Meta.Index, found.Value));
        }
    }

    /// <summary>Returns the state to resolve next, or null to end <see cref="ResolveWithheldAsync"/>.</summary>
    private ServiceState? NextWithheld()
    {
        lock (Gate)
        {
            _isReadingLeader = _withheld is not null;
            return _withheld;
        }
    }

    /// <summary>Makes a state visible to requests. The caller holds the lock.</summary>
    private void Show(ServiceState state)
    {
        if (state.Index < _shownIndex) _rolledBackFrom = Math.Max(_rolledBackFrom, _shownIndex);
        // One instance stands for all, so that an update of a large service stays cheap.
        if (state.Instances is [var first, ..] all && all.Count != _state?.Instances.Count)
            SetBytes(EmptyBytes + (all.Count * DecodedSize.Estimate(CheckServiceNodeCodec.Write, first)));
        (_state, _withheld) = (state, null);
        Volatile.Write(ref _shownIndex, state.Index);
        WakeWaiters(null);
    }

    private void SetBytes(long bytes)
    {
        if (bytes > Bytes) _views.NoteGrowth(bytes - Bytes);
        Bytes = bytes;
    }

    /// <summary>Wakes all waiting requests. The caller holds the lock.</summary>
    private void WakeWaiters(string? error)
    {
        // A stopped view retains its cancellation result.
        if (_updated.TrySetResult(error)) _updated = CreateUpdateSignal();
    }
}
