using Consul.Fast.Net.Transport;

namespace Consul.Fast.Consensus.Node;

/// <summary>
/// The thread that runs Raft's sockets, its timer, and all Raft work that cannot run on the caller's thread. Heartbeats and elections
/// therefore continue while clients saturate the thread pool and the runtime's socket threads. One per process; work on it must neither
/// block nor throw.
/// </summary>
internal static class RaftThread
{
    private static readonly Lazy<SocketPoller> s_poller = new(static () => new SocketPoller("raft"));

    public static SocketPoller Poller => s_poller.Value;

    /// <summary>Runs work on the Raft thread.</summary>
    public static void Post(IThreadPoolWorkItem work) => Poller.Post(work);

    /// <summary>Runs work at the end of the caller's <see cref="WorkBatch"/>, or on the Raft thread if there is none.</summary>
    public static void Schedule(IThreadPoolWorkItem work)
    {
        if (!WorkBatch.TryDefer(work)) Post(work);
    }

    /// <inheritdoc cref="SocketPoller.CreateTimer"/>
    public static ITimer CreateTimer(TimeProvider time, Action callback) => Poller.CreateTimer(callback, time);
}
