namespace Consul.Fast.Daemon.Config.Runtime;

/// <summary>
/// Divides the agent's memory limit among everything that can grow. Each share is a fraction of the limit, up to a maximum beyond which
/// more memory gains little.
/// </summary>
/// <remarks>
/// The large consumers, which are the KV store, watches, HTTPS connections and replies, have a common bound in <see cref="RequestMemory"/>.
/// The shares of the caches come on top: each stops one runaway consumer, and no deployment fills them all. No share depends on the
/// measured heap: only a full GC knows it, it omits TLS buffers, and the leader cannot see a follower's.
/// </remarks>
/// <param name="LimitBytes">The heap hard limit, or the host's memory if there is none.</param>
internal sealed record MemoryBudget(long LimitBytes)
{
    /// <summary>The most memory that decoded rows need per encoded byte, if they have many short tags and metadata.</summary>
    public const int DecodedPerEncodedByte = 8;

    /// <summary>The fraction of the limit from which a server may not survive a large request. The GC needs some of the rest.</summary>
    public const double NearlyFull = 0.7;

    /// <summary>What a server's watch needs in addition if Kestrel serves its unencrypted HTTP/1 connection.</summary>
    public const int KestrelWatchBytes = 5 << 10;

    /// <summary>A server's memory for a blocking query or a stream, with its connection.</summary>
    private const int ServerWatchBytes = 10 << 10;

    /// <summary>The same on a client agent, which also has an upstream query.</summary>
    private const int ClientWatchBytes = 20 << 10;

    /// <summary>An HTTPS connection's heap, in addition to one watch. <c>ConnectionFootprintTests</c> measures the sum.</summary>
    private const int Http1ConnectionBytes = 9 << 10, ServerHttp2ConnectionBytes = 35 << 10, ClientHttp2ConnectionBytes = 29 << 10;

    /// <summary>The memory of an HTTP connection between two requests.</summary>
    private const int IdleConnectionBytes = 4 << 10;

    private const long MiB = 1 << 20;

    /// <summary>The heap of a small agent that has no data and no connections.</summary>
    private const long BaseBytes = 16 * MiB;

    /// <summary>The private memory of such an agent outside its heap.</summary>
    private const long NativeBaseBytes = 4 * MiB;

    /// <summary>The budget of this process.</summary>
    public static MemoryBudget Process { get; } = new(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes);

    // Every agent

    /// <summary>The <see cref="ReplyBudget"/>. Decoding needs as much again. A large limit has more to spare.</summary>
    public long ReplyBytes => Math.Min(Math.Max(Share(5), (LimitBytes - (256 * MiB)) / 2), ReplyBudget.LargestBytes);

    public long ExpensiveRequestBytes => Share(16, max: 128 * MiB);

    /// <summary>
    /// The large HTTP request bodies in flight, which are a part of the expensive requests. Null from 1 GiB, where they need no limit.
    /// </summary>
    public long? RequestBodyBytes => LimitBytes < 1024 * MiB ? Share(32) : null;

    /// <summary>The bytes that one HTTP connection receives before a handler reads them.</summary>
    public int ReadAheadBytes => (int)Share(2048, max: MiB);

    /// <summary>The blocking queries and streams over HTTP.</summary>
    public long WatchesBytes => Share(3);

    /// <summary>By this much, open connections may exceed <see cref="GetConnectionBytes"/> before some are closed.</summary>
    public long ConnectionOverdraftBytes => Share(32);

    /// <summary>The HTTPS connections that are in their handshake, or that serve only one request.</summary>
    public long TlsHandshakeBytes => Share(16);

    /// <summary>
    /// OpenSSL's memory for the HTTPS connections that stay open. The GC may fill the whole limit with garbage, so this must fit in the
    /// quarter of a container that the limit omits, beside the native third of the handshakes.
    /// </summary>
    public long TlsConnectionBytes => Math.Max(Share(3) - NativeBaseBytes - (TlsHandshakeBytes / 3), Share(8));

    /// <summary>The use of <see cref="TlsConnectionBytes"/> up to which connections get buffers for large TLS records.</summary>
    public long TlsLargeRecordBytes => Math.Max(Share(32), (LimitBytes - (256 * MiB)) / 4);

    /// <summary>OpenSSL's memory of closed connections, above which the next connection returns it to the OS.</summary>
    public long FreedTlsBytes => Share(32);

    public long AgentCacheBytes => Share(8, max: 64 * MiB);

    /// <summary>The health views that no request waits for.</summary>
    public long IdleViewBytes => Share(8);

    public long HttpResponseBytes => Share(32, max: 32 * MiB);

    public long DnsResponseBytes => Share(128, max: 8 * MiB);

    public long FreeBufferBytes => Share(32, max: 128 * MiB);

    // Client agents

    /// <summary>The last results of DNS reads, for an outage of the servers.</summary>
    public long LastResultBytes => Share(8, max: 32 * MiB);

    public long KvListingBytes => Share(16, max: 64 * MiB);

    /// <summary>The encoded size of the rows that are held for conditional reads.</summary>
    public long HeldResultBytes => Share(8 * DecodedPerEncodedByte, max: 16 * MiB);

    // Servers

    /// <summary>The KV store and its history. Leaves space for a second copy, which a restore or a lagging follower needs.</summary>
    public long KvStoreBytes => 3 * Share(8);

    /// <summary>The old and the new keys during a restore. With more, the rest of the server has no memory to run.</summary>
    public long RestoreBytes => LimitBytes - Share(8, max: 64 * MiB);

    /// <summary>The history that one recursive delete may add, in addition to a full store.</summary>
    public long KvDeletionBytes => Share(4);

    /// <summary>What new locks may add in one Raft term to a store that has outgrown its share.</summary>
    public long KvLockBytesPerTerm => Share(512);

    /// <summary>The IDs that agents gave to the writes of the last minute. A large limit has more to spare.</summary>
    public long WriteIdBytes => Math.Max(Share(8), (LimitBytes - (256 * MiB)) / 2);

    /// <summary>The retained results of those writes. Writes with an idempotency key get as much again.</summary>
    public long WriteResultBytes => Share(16);

    public long RaftLogCacheBytes => Share(32, max: 32 * MiB);

    /// <summary>
    /// The entries that one request to a lagging follower reads from disk; the follower is assumed to be as large. Also one page of the
    /// keys that another datacenter replicates.
    /// </summary>
    public long RaftCatchUpBytes => Math.Max(MiB, Share(128, max: 8 * MiB));

    public long PendingWriteBytes => Share(32, max: 64 * MiB);

    /// <summary>The encoded size of the rows that are remembered for conditional reads. The state store shares most of them.</summary>
    public long SentVersionBytes => Share(64, max: 128 * MiB);

    /// <summary>One encoded list that the blocking queries woken by a change share.</summary>
    public long SharedListBytes => Share(32, max: 128 * MiB);

    public long FilteredListBytes => Share(64, max: 16 * MiB);

    /// <summary>Returns the share of the catalogs that all peers together have exported to this cluster.</summary>
    public long GetImportBytes(PeeringLimits peering) => LimitBytes / 100 * peering.MaxHeapPercent;

    /// <summary>Returns the KV store's limit for a value of <see cref="LimitConfig.KvMaxStoreSize"/>; 0 if there is none.</summary>
    public long GetKvStoreLimit(long configured) => configured == 0 ? KvStoreBytes : Math.Max(configured, 0);

    /// <summary>Returns the number of blocking queries and streams over HTTP.</summary>
    public long GetWatches(bool isServer) => WatchesBytes / GetWatchBytes(isServer);

    public static int GetWatchBytes(bool isServer) => isServer ? ServerWatchBytes : ClientWatchBytes;

    public static int GetHttpsConnectionBytes(bool isServer, bool isHttp2) =>
        !isHttp2 ? Http1ConnectionBytes : isServer ? ServerHttp2ConnectionBytes : ClientHttp2ConnectionBytes;

    /// <summary>Exceeds <see cref="GetWatches"/>, so that a program that leaks them leaves connections for other requests.</summary>
    public long GetLoopbackConnections(bool isServer) => Math.Min(GetWatches(isServer) + (Share(64) / IdleConnectionBytes), 10_000);

    /// <summary>
    /// Returns the heap for HTTPS connections and watches together. It leaves a quarter of the limit free, because the GC cannot keep up
    /// with writes in a heap that is fuller.
    /// </summary>
    public long GetConnectionBytes(long kvStoreBytes) => Math.Max(LimitBytes - BaseBytes - kvStoreBytes - Share(4), Share(4));

    /// <summary>Returns the heap for replies, or for request bodies that wait: half of what is free, because decoding doubles it.</summary>
    /// <param name="usedBytes">The KV store, the watches and the HTTPS connections.</param>
    public long GetTransferBytes(long usedBytes) => Math.Max((LimitBytes - BaseBytes - usedBytes) / 2, Share(16));

    private long Share(int divisor, long max = long.MaxValue) => Math.Min(LimitBytes / divisor, max);
}
