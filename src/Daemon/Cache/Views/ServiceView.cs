using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Cache.Core;
using Consul.Fast.Daemon.Cache.Views.Core;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Streaming.Wire;
using Consul.Fast.Net.Tasks;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Cache.Views;

/// <summary>
/// A materialized view of one service's health, shared by all requests for the service and updated while it is in use. Reads are lock-free.
/// Thread safe.
/// </summary>
internal sealed class ServiceView
{
    /// <summary>
    /// Consecutive failures hidden from blocking queries: one for the broken connection, and one for a dead server that is still in the
    /// server list.
    /// </summary>
    private const int HiddenFailures = 2;

    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan LongestPause = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new();
    private readonly ServiceEvents _events = new();
    private readonly ServiceViews _views;
    private readonly string? _permissionsVersion;
    private readonly CancellationTokenSource _stop;
    private readonly CancellationToken _stopping;
    private TaskCompletionSource<string?> _news = NewNews();
    private TaskCompletionSource _wanted = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile ServiceState? _state;
    private long _askedAt;
    private int _waiting;
    private int _failures;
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

    public ServiceView(ServiceViews views, in ViewKey key, string? permissionsVersion)
    {
        _views = views;
        _permissionsVersion = permissionsVersion;
        Key = key;
        Name = $"{(int)key.Topic} {key.Datacenter.Length} {key.Datacenter} {key.Token.Length} {key.Token} {key.Service}";
        _stop = CancellationTokenSource.CreateLinkedTokenSource(views.Stopping);
        _stopping = _stop.Token;
        Touch();
    }

    public ViewKey Key { get; }

    /// <summary>The key as a string, unique to this view.</summary>
    public string Name { get; }

    /// <summary>The last known state, or null if there is none.</summary>
    public ServiceState? State => _state;

    /// <summary>When the last request started or finished.</summary>
    public TimeSpan AskedAt => new(Volatile.Read(ref _askedAt));

    /// <summary>Number of requests blocked on this view.</summary>
    public int Waiting => Volatile.Read(ref _waiting);

    /// <summary>Upper bound on the staleness of the state.</summary>
    public TimeSpan Age
    {
        get
        {
            lock (_gate)
            {
                TimeSpan now = _views.Now;
                return _lostAt is not { } lost || now - _followingSince >= CacheEntry.ConnectedAfter ? TimeSpan.Zero : now - lost;
            }
        }
    }

    /// <summary>Whether the view was created under the token's current permissions, or those are unknown.</summary>
    public bool IsValidFor(ResolvedToken? caller) => caller is null || caller.PermissionsVersion == _permissionsVersion;

    public void Touch() => Volatile.Write(ref _askedAt, _views.Now.Ticks);

    public void Start() => _ = Task.Run(RunAsync);

    public void Stop() => _ = StopAsync();

    /// <summary>Waits for a state with a higher index. Returns the latest state on timeout.</summary>
    public async ValueTask<RpcResult<ServiceState>> WaitAsync(ulong index, TimeSpan limit, CancellationToken cancellation)
    {
        TimeSpan start = _views.Now;
        ulong known = Volatile.Read(ref _shownIndex);
        Interlocked.Increment(ref _waiting);
        try
        {
            while (true)
            {
                Task<string?> news;
                TimeSpan left;
                lock (_gate)
                {
                    // An index that moved backwards is also a change: the servers were restored from a snapshot.
                    if (_state is { } state && (state.Index > index || state.Index < known)) return state;
                    left = start + IndexRollback.LimitWait(limit, index, _shownIndex, _state is null ? 0 : _rolledBackFrom) - _views.Now;
                    news = _news.Task;
                    _wanted.TrySetResult();
                }

                if (left > TimeSpan.Zero)
                {
                    await ((Task)news.WaitAsync(left, _views.Time, cancellation)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                }

                if (!news.IsCompleted) return _state ?? RpcResult<ServiceState>.Fail(ServiceViews.NoAnswer(limit));
                if (await news is { } error) return RpcResult<ServiceState>.Fail(error);
            }
        }
        finally
        {
            Interlocked.Decrement(ref _waiting);
            Touch();
        }
    }

    /// <summary>Makes the state at least as new as the leader's, once per wakeup count. Concurrent requests share the read.</summary>
    public Task ConfirmAsync(int wakeups)
    {
        lock (_gate)
        {
            if (wakeups - _confirmation.Wakeups > 0) _confirmation = (Task.Run(CatchUpAsync), wakeups);
            return _confirmation.Done;
        }
    }

    /// <summary>Starts a new subscription.</summary>
    /// <returns>The index to resume from.</returns>
    public ulong Begin()
    {
        lock (_gate) return _events.Begin();
    }

    /// <summary>Applies the next subscription event.</summary>
    /// <returns>False if the event is invalid in the current state.</returns>
    public bool Apply(SubscriptionEvent next)
    {
        lock (_gate)
        {
            if (!_events.Apply(next)) return false;
            Publish();
            return true;
        }
    }

    /// <summary>Replaces the whole state.</summary>
    public void Replace(ulong index, IReadOnlyList<CheckServiceNode> instances)
    {
        lock (_gate)
        {
            _events.Replace(index, instances);
            Publish();
        }
    }

    /// <summary>Returns the backoff for a number of consecutive failures.</summary>
    internal static TimeSpan Pause(int failures, double chance) =>
        failures <= 1 ? TimeSpan.Zero : Backoff.ForRetry(failures - 1, FirstPause, LongestPause) * (1 + chance);

    private static TaskCompletionSource<string?> NewNews() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    private async Task StopAsync()
    {
        await _stop.CancelAsync();
        _stop.Dispose();
    }

    private Task SuperviseAsync(Func<Task> loop) =>
        BackgroundTask.SuperviseAsync($"view of service {Key.Service}", _ => loop(), _views.Time, _views.Logger, _stopping);

    private async Task RunAsync()
    {
        await SuperviseAsync(FollowAsync);
        // Wake requests that arrived during shutdown, so that they retry on a new view.
        lock (_gate) _news.TrySetResult(RpcErrors.Canceled);
    }

    private async Task FollowAsync()
    {
        try
        {
            while (!_stopping.IsCancellationRequested)
            {
                lock (_gate) _followingSince = _views.Now;
                FeedEnd end = await _views.Feed.FollowAsync(this, _stopping);
                if (_stopping.IsCancellationRequested) break;
                if (end.Kind == FeedEndKind.Refused) _views.Drop(this);
                await PauseAsync(End(end));
            }
        }
        catch (Exception ex) when (!_stopping.IsCancellationRequested)
        {
            // An event may be half applied, so the restarted loop must begin with a snapshot.
            End(new FeedEnd(FeedEndKind.Reset, $"internal error: {ex.Message}"));
            throw;
        }
    }

    /// <summary>Records that the feed has ended and the view is not receiving updates.</summary>
    /// <returns>The backoff before the next attempt.</returns>
    private TimeSpan End(in FeedEnd end)
    {
        if (end.Kind == FeedEndKind.Moved) return TimeSpan.Zero;
        string? told = null;
        int failures;
        lock (_gate)
        {
            TimeSpan now = _views.Now;
            // A long-lived subscription counts as a success, even if it delivered no events.
            if (now - _followingSince >= CacheEntry.ConnectedAfter) _failures = 0;
            failures = ++_failures;
            _followingSince = null;
            _lostAt ??= now;
            bool isHidden = end.Kind == FeedEndKind.Reset ? failures == 1 : _state is not null && failures <= HiddenFailures;
            if (end.Kind is FeedEndKind.Reset or FeedEndKind.Refused)
            {
                _events.Reset();
                _state = _received = _withheld = null;
            }

            _wanted = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            if (end.Kind == FeedEndKind.Refused || !isHidden) told = end.Error;
            if (told is not null) Tell(told);
        }

        if (told is not null) ViewLog.Failed(_views.Logger, end.Error, Key.Topic, Key.Service, failures);
        return Pause(failures, Random.Shared.NextDouble());
    }

    /// <summary>Waits for the backoff, or until a request blocks on the view.</summary>
    private Task PauseAsync(TimeSpan pause) => pause <= TimeSpan.Zero ? Task.CompletedTask : WaitForRequestAsync(pause);

    private async Task WaitForRequestAsync(TimeSpan pause) =>
        await _wanted.Task.WaitAsync(pause, _views.Time, _stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    /// <summary>Publishes the feed's state, or withholds it if its index moved backwards. The caller holds the lock.</summary>
    private void Publish()
    {
        _failures = 0;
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
        int failures = 0;
        while (NextWithheld() is { } withheld)
        {
            RpcResult<IReadOnlyList<CheckServiceNode>> found = await _views.Feed.ReadFromLeaderAsync(Key, _stopping);
            lock (_gate)
            {
                // A reset or a newer state makes the result obsolete.
                if (!ReferenceEquals(_withheld, withheld)) continue;
                if (found.Error is null) Show(ServiceState.Create(found.Meta.Index, found.Value));
                // After a reset there is no newer state to keep, and an older result is better than none.
                else if (_state is null) Show(withheld);
                if (_withheld is null || _stopping.IsCancellationRequested) continue;
            }

            ViewLog.LeaderReadFailed(_views.Logger, found.Error!, Key.Service);
            TimeSpan backoff = Pause(++failures, Random.Shared.NextDouble());
            await Task.Delay(backoff, _views.Time, _stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Shows the leader's result if it is newer. If the leader is unavailable, the state stays as it is.</summary>
    private async Task CatchUpAsync()
    {
        using var timeout = new CancellationTokenSource(Wakeups.ConfirmationTimeout, _views.Time);
        RpcResult<IReadOnlyList<CheckServiceNode>> found = await _views.Feed.ReadFromLeaderAsync(Key, timeout.Token);
        lock (_gate)
        {
            if (found.Error is null && _state is not null && found.Meta.Index > _shownIndex)
                Show(ServiceState.Create(found.Meta.Index, found.Value));
        }
    }

    /// <summary>Returns the state to resolve next, or null to end <see cref="ResolveWithheldAsync"/>.</summary>
    private ServiceState? NextWithheld()
    {
        lock (_gate)
        {
            _isReadingLeader = _withheld is not null && !_stopping.IsCancellationRequested;
            return _isReadingLeader ? _withheld : null;
        }
    }

    /// <summary>Makes a state visible to requests. The caller holds the lock.</summary>
    private void Show(ServiceState state)
    {
        if (state.Index < _shownIndex) _rolledBackFrom = Math.Max(_rolledBackFrom, _shownIndex);
        (_state, _withheld) = (state, null);
        Volatile.Write(ref _shownIndex, state.Index);
        Tell(null);
    }

    /// <summary>Wakes all waiting requests. The caller holds the lock.</summary>
    private void Tell(string? error)
    {
        // A stopped view retains its cancellation result.
        if (_news.TrySetResult(error)) _news = NewNews();
    }
}
