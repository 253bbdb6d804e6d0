using Consul.Fast.Daemon.Acl;

namespace Consul.Fast.Daemon.Xds.Watches;

/// <summary>
/// Detects changes to the permissions of tokens, which end no blocking query. All waiters for a token share one observer. On a server that
/// stores the token, it watches the state. Elsewhere it polls the ACL cache, so the servers get one request per TTL. Thread safe.
/// </summary>
internal sealed class PermissionMonitor(DeliveryAuthorizer authorizer, TimeProvider time)
{
    internal static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly Dictionary<(string Secret, string? Version), Observer> _observers = [];

    /// <summary>Reports the token's permissions and their changes until cancelled.</summary>
    public async Task FollowAsync(string secret, ISourceSink sink, CancellationToken stop)
    {
        ResolvedToken? token = await ResolveAsync(secret);
        while (!stop.IsCancellationRequested)
        {
            sink.Set(token);
            token = await WaitForChangeAsync(secret, token, stop);
        }
    }

    /// <summary>Runs a source, and restarts it whenever the token gets other permissions. A deleted token restarts nothing.</summary>
    public async Task RestartOnChangeAsync(string secret, Func<CancellationToken, Task> follow, CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            ResolvedToken? token = await ResolveAsync(secret);
            using var restart = CancellationTokenSource.CreateLinkedTokenSource(stop);
            Task following = follow(restart.Token), changed = WaitForValidTokenAsync(secret, token, restart.Token);
            bool hasEnded = await Task.WhenAny(following, changed) == following;
            await restart.CancelAsync();
            await Task.WhenAll(following, changed);
            if (hasEnded) return;
        }
    }

    /// <returns>Null if ACLs are disabled, or if the servers have given no result.</returns>
    private async ValueTask<ResolvedToken?> ResolveAsync(string secret) =>
        await authorizer.ResolveAsync(secret) is { IsFromDownPolicy: false } and ({ Error: null } or { IsUnknown: true }) and var token
            ? token : null;

    private async Task WaitForValidTokenAsync(string secret, ResolvedToken? token, CancellationToken stop)
    {
        do token = await WaitForChangeAsync(secret, token, stop);
        while (token is { IsUnknown: true });
    }

    /// <returns>The new permissions, or null if the wait was cancelled.</returns>
    private async Task<ResolvedToken?> WaitForChangeAsync(string secret, ResolvedToken? known, CancellationToken stop)
    {
        (string, string?) key = (secret, known?.PermissionsVersion);
        Observer? observer;
        lock (_gate)
        {
            if (!_observers.TryGetValue(key, out observer))
                _observers[key] = observer = new Observer(cancellation => ObserveAsync(secret, known, cancellation));
            observer.Waiters++;
        }

        await ((Task)observer.Change.WaitAsync(stop)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        bool isLast;
        lock (_gate)
        {
            // A later waiter must not get the result of a completed observer, which may be outdated.
            isLast = --observer.Waiters == 0;
            if ((isLast || observer.Change.IsCompleted) && _observers.GetValueOrDefault(key) == observer) _observers.Remove(key);
        }

        if (isLast) observer.Dispose();
        return stop.IsCancellationRequested ? null : await observer.Change;
    }

    private async Task<ResolvedToken?> ObserveAsync(string secret, ResolvedToken? known, CancellationToken stop)
    {
        for (ResolvedToken? current = known; ;)
        {
            Task wait = authorizer.WaitForChange(current, stop) ?? Task.Delay(Interval, time, stop);
            await wait.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (stop.IsCancellationRequested) return null;
            current = await ResolveAsync(secret);
            if (current is not null && current.PermissionsVersion != known?.PermissionsVersion) return current;
        }
    }

    private sealed class Observer : IDisposable
    {
        private readonly CancellationTokenSource _stop = new();

        public Observer(Func<CancellationToken, Task<ResolvedToken?>> observe)
        {
            CancellationToken stop = _stop.Token;
            Change = Task.Run(() => observe(stop), CancellationToken.None);
        }

        public Task<ResolvedToken?> Change { get; }

        public int Waiters { get; set; }

        public void Dispose()
        {
            _stop.Cancel();
            _stop.Dispose();
        }
    }
}
