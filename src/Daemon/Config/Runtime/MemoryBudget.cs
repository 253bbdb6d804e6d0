namespace Consul.Fast.Daemon.Config.Runtime;

/// <summary>
/// Divides the agent's memory limit among everything that can grow. Each share is a fraction of the limit, up to a maximum beyond which
/// more memory gains little. Without peering, the shares of a server or a client agent add up to at most three quarters of the limit; the
/// rest is for the catalog, the agent itself and the GC.
/// </summary>
/// <param name="LimitBytes">The heap hard limit, or the host's memory if there is none.</param>
internal sealed record MemoryBudget(long LimitBytes)
{
    /// <summary>A client agent's memory for a blocking query or a stream, with its connection and its upstream query.</summary>
    public const int ClientWatchBytes = 20 << 10;

    /// <summary>The memory of an HTTP connection between two requests.</summary>
    public const int IdleConnectionBytes = 4 << 10;

    /// <summary>The most memory that decoded rows need per encoded byte, if they have many short tags and metadata.</summary>
    public const int DecodedPerEncodedByte = 8;

    private const long MiB = 1 << 20;

    /// <summary>The budget of this process.</summary>
    public static MemoryBudget Process { get; } = new(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes);

    // Every agent

    /// <summary>Blocking queries and streams over HTTP: a quarter of the limit. A server has no upstream queries, and needs half.</summary>
    public long Watches => Share(4) / ClientWatchBytes;

    /// <summary>Exceeds <see cref="Watches"/>, so that a program that leaks them leaves connections for other requests.</summary>
    public long LoopbackConnections => Math.Min(Watches + (Share(64) / IdleConnectionBytes), 10_000);

    public long ExpensiveRequestBytes => Share(16, max: 128 * MiB);

    /// <summary>
    /// The large HTTP request bodies in flight, which are a part of the expensive requests. Null from 1 GiB, where they need no limit.
    /// </summary>
    public long? RequestBodyBytes => LimitBytes < 1024 * MiB ? Share(32) : null;

    /// <summary>The bytes that one HTTP connection receives before a handler reads them.</summary>
    public int ReadAheadBytes => (int)Share(2048, max: MiB);

    public long AgentCacheBytes => Share(16, max: 64 * MiB);

    /// <summary>The health views that no request waits for.</summary>
    public long IdleViewBytes => Share(32);

    public long HttpResponseBytes => Share(32, max: 32 * MiB);

    public long DnsResponseBytes => Share(128, max: 8 * MiB);

    public long FreeBufferBytes => Share(32, max: 128 * MiB);

    // Client agents

    /// <summary>The last results of DNS reads, for an outage of the servers.</summary>
    public long LastResultBytes => Share(16, max: 32 * MiB);

    public long KvListingBytes => Share(16, max: 64 * MiB);

    /// <summary>The encoded size of the rows that are held for conditional reads.</summary>
    public long HeldResultBytes => Share(8 * DecodedPerEncodedByte, max: 16 * MiB);

    // Servers

    /// <summary>The KV store and its history.</summary>
    public long KvStoreBytes => Share(4);

    public long RaftLogCacheBytes => Share(32, max: 32 * MiB);

    public long PendingWriteBytes => Share(32, max: 64 * MiB);

    /// <summary>The encoded size of the rows that are remembered for conditional reads. The state store shares most of them.</summary>
    public long SentVersionBytes => Share(64, max: 128 * MiB);

    public long FilteredListBytes => Share(64, max: 16 * MiB);

    /// <summary>Returns the share of the catalogs that all peers together have exported to this cluster.</summary>
    public long GetImportBytes(PeeringLimits peering) => LimitBytes / 100 * peering.MaxHeapPercent;

    private long Share(int divisor, long max = long.MaxValue) => Math.Min(LimitBytes / divisor, max);
}
