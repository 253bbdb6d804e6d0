using Consul.Fast.Daemon.Client.Core;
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
    private (Task Task, long StartedAt) _probes = (Task.CompletedTask, pool.Timers.Time.GetTimestamp());
    private bool _isScheduled;

    /// <summary>
    /// Routes later RPCs away from a server that has lost its leader, which also looks like one without changes, and returns whether it
    /// has done so. Null if the queries wait only on leaders.
    /// </summary>
    public Func<RpcServerAddress, Task<bool>>? TryLeaveLaggingAsync { get; init; }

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
        RpcServerAddress[] servers = _queries.ListServers();
        TimeProvider time = pool.Timers.Time;
        bool isDue = _probes.Task.IsCompleted && time.GetElapsedTime(_probes.StartedAt) >= LocalRoute.ProbeInterval;
        if (isDue && TryLeaveLaggingAsync is not null) _probes = (Task.WhenAll(servers.Select(ProbeAsync)), time.GetTimestamp());
        foreach (RpcServerAddress server in servers)
        {
            // A sender pings the possible replacements too, which a responsive server does not need.
            if (pool.Liveness.IsSilent(server) && sender.TryLeave(server, onStranded: null)) _ = _queries.MoveAsync(server);
            else Schedule();
        }
    }

    protected override void OnTimer() => ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);

    private async Task ProbeAsync(RpcServerAddress server)
    {
        if (await TryLeaveLaggingAsync!(server)) await _queries.MoveAsync(server);
    }

    private void Schedule()
    {
        if (!Interlocked.Exchange(ref _isScheduled, true)) pool.Timers.Schedule(this, OverdueWatch.Interval);
    }
}
