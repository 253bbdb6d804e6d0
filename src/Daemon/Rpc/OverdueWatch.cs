using Consul.Fast.Net.Timers;
using Microsoft.Extensions.ObjectPool;

namespace Consul.Fast.Daemon.Rpc;

/// <summary>A sender of RPCs that can use another server when one is silent.</summary>
internal interface IServerFailover
{
    /// <summary>
    /// Returns true if a server is silent (<see cref="ServerLiveness"/>) or cut off from the leader, and another can replace it. Polled for
    /// each overdue RPC, on the thread pool.
    /// </summary>
    /// <param name="onStranded">To be called if all servers are silent; null if the RPC's caller does not need to know.</param>
    bool TryLeave(RpcServerAddress server, Action? onStranded);
}

/// <summary>
/// Cancels one attempt of an RPC when it is overdue, its server is silent, and another server can replace it. The sender must then resend
/// the RPC whatever its hold timeout, so silence alone never causes an error. Only for RPCs that are safe to repeat. An RPC that
/// ends in time allocates nothing here.
/// </summary>
internal sealed class OverdueWatch : TimerEntry, IThreadPoolWorkItem
{
    /// <summary>The time after which an RPC is overdue, and the interval between the checks of its server.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250);

    /// <summary>How often a sender moves one RPC. Servers that pause in turn must not keep it from finishing.</summary>
    public const int MovesMax = 2;

    private const int PooledMax = 256;

    private static readonly DefaultObjectPool<OverdueWatch> s_pool = new(new DefaultPooledObjectPolicy<OverdueWatch>(), PooledMax);

    private (TimerWheel Timers, IServerFailover Sender, RpcServerAddress Server, Action? OnStranded) _attempt;
    private CancellationTokenRegistration _caller;
    private volatile bool _isOverdue;
    private volatile bool _isFinished;

    public CancellationToken Token => Source.Token;

    private CancellationTokenSource Source { get; } = new();

    /// <param name="wait">The time for which the RPC may block before its reply is due.</param>
    public static OverdueWatch Start(
        TimerWheel timers, IServerFailover sender, RpcServerAddress server, Action? onStranded, TimeSpan wait,
        CancellationToken cancellation)
    {
        OverdueWatch watch = s_pool.Get();
        (watch._attempt, watch._isFinished) = ((timers, sender, server, onStranded), false);
        watch._caller = cancellation.UnsafeRegister(static source => ((CancellationTokenSource)source!).Cancel(), watch.Source);
        timers.Schedule(watch, wait + Interval);
        return watch;
    }

    /// <summary>Call once when the attempt has ended. The instance must not be used afterwards.</summary>
    /// <param name="cancellation">The token that was passed to <see cref="Start"/>.</param>
    /// <returns>Whether this watch canceled the attempt.</returns>
    public bool Finish(RpcOutcome outcome, CancellationToken cancellation)
    {
        _isFinished = true;
        _caller.Dispose();
        if (_attempt.Timers.Cancel(this) && !_isOverdue && Source.TryReset())
        {
            (_attempt, _caller) = (default, default);
            s_pool.Return(this);
        }

        return outcome == RpcOutcome.Canceled && !cancellation.IsCancellationRequested;
    }

    public void Execute()
    {
        _isOverdue = true;
        if (_isFinished) return;
        if (_attempt.Sender.TryLeave(_attempt.Server, _attempt.OnStranded)) Source.Cancel();
        else _attempt.Timers.Schedule(this, Interval);
    }

    protected override void OnTimer() => ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
}
