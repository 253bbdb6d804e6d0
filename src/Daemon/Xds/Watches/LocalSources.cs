using System.Threading.Channels;
using Consul.Fast.Daemon.Agent;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Xds.Watches;

/// <summary>
/// The sources that read the local agent. They read on the agent's queue, so they never see a half-finished registration or reload.
/// </summary>
internal sealed class LocalSources(LocalAgent agent, TokenStore tokens)
{
    public Task FollowProxyAsync(string id, ISourceSink sink, CancellationToken stop)
    {
        NodeService? last = null;
        return FollowRegistrationAsync(id, Select, sink, stop);

        NodeService Select(NodeService proxy, string token) => last = last is not null && RecordComparison.Same(last, proxy) ? last : proxy;
    }

    public Task FollowProxyTokenAsync(string id, ISourceSink sink, CancellationToken stop) =>
        FollowRegistrationAsync(id, (_, token) => tokens.Resolve(token), sink, stop);

    public async Task FollowDefaultTokenAsync(ISourceSink sink, CancellationToken stop)
    {
        var signal = new Signal();
        Action raise = signal.Raise;
        tokens.SyncWanted += raise;
        try
        {
            // A reload can replace the token without that event, but it also registers every service again.
            using IDisposable reloads = agent.State.OnHealthChanged(raise);
            do
            {
                sink.Set(await agent.Changes.RunAsync(() => tokens.User));
            }
            while (await signal.WaitAsync(stop));
        }
        finally
        {
            tokens.SyncWanted -= raise;
        }
    }

    public async Task FollowExposedChecksAsync(string serviceId, ISourceSink sink, CancellationToken stop)
    {
        var signal = new Signal();
        using IDisposable subscription = agent.State.OnHealthChanged(signal.Raise);
        IReadOnlyList<ExposePath>? last = null;
        do
        {
            IReadOnlyList<ExposePath> paths = await agent.Changes.RunAsync(() => agent.GetExposedPaths(serviceId));
            if (last is null || !last.SequenceEqual(paths)) sink.Set(last = paths);
        }
        while (await signal.WaitAsync(stop));
    }

    private async Task FollowRegistrationAsync(
        string id, Func<NodeService, string, object> select, ISourceSink sink, CancellationToken stop)
    {
        bool wasRegistered = false;
        while (!stop.IsCancellationRequested)
        {
            if (await agent.Changes.RunAsync(() => FindProxy(id)) is var (proxy, token, changed))
            {
                wasRegistered = true;
                sink.Set(select(proxy, token));
                await changed.WaitAsync(stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                continue;
            }

            if (wasRegistered) sink.SetError($"proxy \"{id}\" was deregistered");
            else sink.Set(null);
            await WaitForRegistrationAsync(id, stop);
        }
    }

    private (NodeService Proxy, string Token, Task Changed)? FindProxy(string id) =>
        agent.State.WatchService(id) is ({ Kind.Length: > 0 } proxy, { } changed) ? (proxy, agent.State.ServiceToken(id), changed) : null;

    private async Task WaitForRegistrationAsync(string id, CancellationToken stop)
    {
        var signal = new Signal();
        using IDisposable subscription = agent.State.OnHealthChanged(signal.Raise);
        while (FindProxy(id) is null)
        {
            if (!await signal.WaitAsync(stop)) return;
        }
    }

    /// <summary>Wakes one waiter, at most once for any number of events.</summary>
    private sealed class Signal
    {
        private readonly Channel<bool> _events = Channel.CreateBounded<bool>(1);

        public void Raise() => _events.Writer.TryWrite(true);

        /// <returns>False if the wait was cancelled.</returns>
        public async Task<bool> WaitAsync(CancellationToken stop)
        {
            await ((Task)_events.Reader.ReadAsync(stop).AsTask()).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return !stop.IsCancellationRequested;
        }
    }
}
