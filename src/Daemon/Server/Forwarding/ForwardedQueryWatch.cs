using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Net.Timers;

namespace Consul.Fast.Daemon.Server.Forwarding;

/// <summary>
/// Applies the rule of <see cref="OverdueWatch"/> to the blocking queries that a server forwards. A silent server looks like one without
/// changes, so a server is pinged for as long as any query waits on it. Its queries share that ping, and leave together. Thread safe.
/// </summary>
internal sealed class ForwardedQueryWatch(RpcPool pool, IServerFailover sender) : TimerEntry, IThreadPoolWorkItem
{
    private readonly BlockingReads _queries = new();
    private bool _isScheduled;

    /// <summary>Registers one attempt of an RPC, until the result is disposed. Returns null unless it is a blocking query.</summary>
    public BlockingReads.Attempt? Register<TRequest, TReply>(
        RpcServerAddress server, ServiceMethod<TRequest, TReply> method, TRequest request)
    {
        if (method.AsRead(request) is not { MinQueryIndex: > 0 } query || !method.IsRepeatable(request)) return null;
        BlockingReads.Attempt attempt = _queries.Register(server, query.Cancellation);
        Schedule();
        return attempt;
    }

    public void Execute()
    {
        Volatile.Write(ref _isScheduled, false);
        foreach (RpcServerAddress server in _queries.ListServers())
        {
            // A sender pings the possible replacements too, which a responsive server does not need.
            if (pool.Liveness.IsSilent(server) && sender.TryLeave(server, onStranded: null)) _ = _queries.MoveAsync(server);
            else Schedule();
        }
    }

    protected override void OnTimer() => ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);

    private void Schedule()
    {
        if (!Interlocked.Exchange(ref _isScheduled, true)) pool.Timers.Schedule(this, OverdueWatch.Interval);
    }
}
