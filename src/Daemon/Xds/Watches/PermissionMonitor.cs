using Consul.Fast.Daemon.Acl;

namespace Consul.Fast.Daemon.Xds.Watches;

/// <summary>
/// Detects changes to the permissions of tokens, which end no blocking query. All waiters for a token share one poll of the ACL cache, so
/// the servers get one request per TTL. Thread safe.
/// </summary>
internal sealed class PermissionMonitor(DeliveryAuthorizer authorizer, TimeProvider time)
{
    internal static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly Dictionary<(string Secret, string? Version), Poll> _polls = [];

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
        Poll? poll;
        lock (_gate)
        {
            if (!_polls.TryGetValue(key, out poll)) _polls[key] = poll = new Poll(Task.Run(() => PollAsync(key), CancellationToken.None));
            poll.Waiters++;
        }

        await ((Task)poll.Change.WaitAsync(stop)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (_gate) poll.Waiters--;
        return stop.IsCancellationRequested ? null : await poll.Change;
    }

    private async Task<ResolvedToken?> PollAsync((string Secret, string? Version) key)
    {
        while (true)
        {
            await Task.Delay(Interval, time);
            lock (_gate)
            {
                if (_polls[key].Waiters == 0 && _polls.Remove(key)) return null;
            }

            if (await ResolveAsync(key.Secret) is not { } token || token.PermissionsVersion == key.Version) continue;
            lock (_gate) _polls.Remove(key);
            return token;
        }
    }

    private sealed class Poll(Task<ResolvedToken?> change)
    {
        public Task<ResolvedToken?> Change => change;

        public int Waiters { get; set; }
    }
}
