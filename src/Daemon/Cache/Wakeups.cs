using Consul.Fast.Daemon.Rpc;

namespace Consul.Fast.Daemon.Cache;

/// <summary>
/// Counts the blocking queries for the whole catalog that this agent has ended with a change. A proxy waits on such a query and then reads
/// each service once from the cache. The reply can overtake the cache's own update, and the proxy would keep a dead instance until the next
/// change. After a wakeup, each cached discovery result is therefore confirmed once with the leader. Thread safe.
/// </summary>
internal sealed class Wakeups
{
    /// <summary>A confirmation that takes longer is abandoned, so that cached results stay available during an outage.</summary>
    public static readonly TimeSpan ConfirmationTimeout = TimeSpan.FromMilliseconds(500);

    private int _count;

    public int Count => Volatile.Read(ref _count);

    /// <summary>Must be called before the response is sent.</summary>
    public void Note(QueryRequest request, in QueryMeta meta)
    {
        if (request.MinQueryIndex > 0 && meta.Index != request.MinQueryIndex) Interlocked.Increment(ref _count);
    }
}
