using Consul.Fast.Net.Buffers;

namespace Consul.Fast.Daemon.Config.Runtime;

/// <summary>
/// Counts an agent's watches and HTTPS connections against the heap that its KV store leaves. Replies and waiting request bodies get the
/// rest, so that all of them together fit the limit. Thread safe.
/// </summary>
/// <remarks>
/// An HTTPS connection counts with one watch, even while it has none. Otherwise, new connections would take the memory of the blocking
/// queries that have just returned, until no connection could send another.
/// </remarks>
internal sealed class RequestMemory
{
    private readonly Func<long>? _getKvStoreBytes;
    private readonly int _watchBytes;
    private long _watches;
    private long _watchExtraBytes;
    private long _connections;
    private long _connectionBytes;

    /// <param name="getKvStoreBytes">Returns the size of the KV store; null on a client agent.</param>
    public RequestMemory(MemoryBudget budget, Func<long>? getKvStoreBytes = null)
    {
        Budget = budget;
        _getKvStoreBytes = getKvStoreBytes;
        _watchBytes = MemoryBudget.GetWatchBytes(IsServer);
        Replies = new ReplyBudget(budget.ReplyBytes, () => TransferBytes);
    }

    public MemoryBudget Budget { get; }

    public bool IsServer => _getKvStoreBytes is not null;

    /// <summary>Counts the large replies and responses.</summary>
    public ReplyBudget Replies { get; }

    /// <summary>The most that replies, or request bodies that wait, may hold now.</summary>
    public long TransferBytes => Budget.GetTransferBytes(KvStoreBytes + UsedBytes);

    /// <summary>
    /// A watch's part of <see cref="TransferBytes"/>, in whole blocks, because a partly filled one needs as much memory. The watches share
    /// only half, because the blocks are pinned, and so cannot reuse the memory of the replies or of closed connections.
    /// </summary>
    public long TransferBytesPerWatch =>
        Math.Max(TransferBytes / 2 / Math.Max(Volatile.Read(ref _watches), 1) / PinnedBlockPool.SmallBlock, 1) * PinnedBlockPool.SmallBlock;

    /// <summary>Whether there are enough connections for a growing KV store to need their memory.</summary>
    public bool MayBecomeOverdrawn => IsServer && Volatile.Read(ref _connectionBytes) > Budget.ConnectionOverdraftBytes;

    /// <summary>Whether the KV store has grown so much that connections must be closed.</summary>
    public bool IsOverdrawn => MayBecomeOverdrawn && UsedBytes > LimitBytes + Budget.ConnectionOverdraftBytes;

    private long KvStoreBytes => _getKvStoreBytes?.Invoke() ?? 0;

    private long LimitBytes => Budget.GetConnectionBytes(KvStoreBytes);

    private long UsedBytes => Volatile.Read(ref _connectionBytes) + Volatile.Read(ref _watchExtraBytes)
        + (_watchBytes * Math.Max(Volatile.Read(ref _watches), Volatile.Read(ref _connections)));

    /// <summary>Counts a watch, and returns whether it fits. The caller must remove it in either case.</summary>
    /// <param name="watchesMax"><see cref="long.MaxValue"/> if every watch fits.</param>
    /// <param name="extraBytes">Its memory beyond that of an ordinary watch.</param>
    public bool AddWatch(long watchesMax, int extraBytes = 0)
    {
        long watches = Interlocked.Increment(ref _watches), allExtraBytes = Interlocked.Add(ref _watchExtraBytes, extraBytes);
        if (watchesMax == long.MaxValue) return true;
        if (watches + (allExtraBytes / _watchBytes) > watchesMax) return false;
        // The KV store alone does not reduce the share of the watches, but no watch may cause connections to be closed.
        return watches <= Volatile.Read(ref _connections) || UsedBytes <= LimitBytes
            || (!MayBecomeOverdrawn && UsedBytes <= Budget.WatchesBytes);
    }

    public void RemoveWatch(int extraBytes = 0)
    {
        Interlocked.Decrement(ref _watches);
        Interlocked.Add(ref _watchExtraBytes, -extraBytes);
    }

    /// <summary>Counts a connection if it fits.</summary>
    /// <param name="heapBytes">Its memory without a watch.</param>
    public bool TryAddConnection(int heapBytes)
    {
        Interlocked.Increment(ref _connections);
        Interlocked.Add(ref _connectionBytes, heapBytes);
        if (UsedBytes <= LimitBytes) return true;
        RemoveConnection(heapBytes);
        return false;
    }

    public void RemoveConnection(int heapBytes)
    {
        Interlocked.Decrement(ref _connections);
        Interlocked.Add(ref _connectionBytes, -heapBytes);
    }
}
