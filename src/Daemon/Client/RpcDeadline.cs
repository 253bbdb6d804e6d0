using Consul.Fast.Net.Timers;
using Microsoft.Extensions.ObjectPool;

namespace Consul.Fast.Daemon.Client;

/// <summary>Cancels one RPC when its timeout passes or its caller cancels it. An RPC that ends in time allocates nothing here.</summary>
internal sealed class RpcDeadline : TimerEntry, IThreadPoolWorkItem
{
    /// <summary>Consul's error for an RPC that timed out.</summary>
    public const string Error = RpcErrors.MakingCallPrefix + "i/o deadline reached";

    private const int PooledMax = 256;

    private static readonly DefaultObjectPool<RpcDeadline> s_pool = new(new DefaultPooledObjectPolicy<RpcDeadline>(), PooledMax);

    private CancellationTokenRegistration _caller;

    public CancellationToken Token => Source.Token;

    private CancellationTokenSource Source { get; } = new();

    public static RpcDeadline Start(TimerWheel timers, TimeSpan timeout, CancellationToken cancellation)
    {
        RpcDeadline deadline = s_pool.Get();
        deadline._caller = cancellation.UnsafeRegister(static source => ((CancellationTokenSource)source!).Cancel(), deadline.Source);
        timers.Schedule(deadline, timeout);
        return deadline;
    }

    /// <summary>Call once when the RPC has ended. The instance must not be used afterwards.</summary>
    public void Finish(TimerWheel timers)
    {
        _caller.Dispose();
        _caller = default;
        if (timers.Cancel(this) && Source.TryReset()) s_pool.Return(this);
    }

    public void Execute() => Source.Cancel();

    protected override void OnTimer() => ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
}
