using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc;

/// <summary>
/// The options common to all reads: the target datacenter, the consistency mode and the blocking parameters. Each request is a subclass
/// with <c>[ConsulStruct]</c>; on the wire, these options are inlined among its own fields.
/// </summary>
public abstract class QueryRequest : IDatacenterRequest
{
    /// <summary>The <see cref="MaxQueryTime"/> of a query that must not block, because zero selects the default.</summary>
    public static readonly TimeSpan NoWait = TimeSpan.FromTicks(1);

    /// <summary>A server extends a wait by up to the wait time divided by this value, so that queries do not return in lockstep.</summary>
    internal const int JitterFraction = 16;

    /// <summary>The target datacenter; empty for the local one.</summary>
    [Field(Recurs = true)]
    public virtual string Datacenter { get; set; } = "";

    [Field(Recurs = true)]
    public string Token { get; set; } = "";

    /// <summary>Blocks until the result's index exceeds this value; 0 returns immediately.</summary>
    public ulong MinQueryIndex { get; set; }

    /// <summary>The maximum time to block; zero means the default. The server caps it and adds jitter.</summary>
    public TimeSpan MaxQueryTime { get; set; }

    public bool AllowStale { get; set; }

    public bool RequireConsistent { get; set; }

    /// <summary>If a stale result is older than this, the read is retried on the leader; zero for no limit.</summary>
    [Field("MaxStaleDuration")]
    public TimeSpan MaxStale { get; set; }

    /// <summary>
    /// Allows a blocking query that ends without a change to omit its data and set <see cref="QueryMeta.NotModified"/>. Only the node list
    /// and service list queries support this.
    /// </summary>
    [Field("AllowNotModifiedResponse")]
    public bool AllowNotModified { get; set; }

    /// <summary>
    /// The version of the rows that the caller holds; empty unless this is a <see cref="ConditionalRead"/>. Consul and earlier releases
    /// ignore the field, and drop it when they forward the request.
    /// </summary>
    [Field(OmitEmptyInMsgPack = true, Recurs = true)]
    public string HeldVersion { get; set; } = "";

    /// <summary>A filter expression; empty for none.</summary>
    public string Filter { get; set; } = "";

    /// <summary>Node metadata pairs that must all match; null for none. Encoded only by requests that override this property.</summary>
    [Field(Internal = true)]
    public virtual SortedMap<string>? NodeMetaFilters { get; set; }

    /// <summary>The origin for sorting results by network distance. Encoded only by requests that override this property.</summary>
    [Field(Internal = true)]
    public virtual QuerySource Source { get; set; } = QuerySource.None;

    /// <summary>
    /// The cluster peer whose imported catalog is read, in lowercase; empty for the local catalog. A method rejects it unless the method
    /// declares <see cref="ServiceMethod{TRequest, TReply}.MatchesPeer"/>.
    /// </summary>
    [Field(OmitEmptyInMsgPack = true)]
    public string PeerName { get; set => field = value.Length == 0 ? "" : value.ToLowerInvariant(); } = "";

    /// <summary>Allows the agent cache to serve the request. Servers ignore all cache options.</summary>
    public bool UseCache { get; set; }

    /// <summary>The maximum age of a cached result; zero for no limit.</summary>
    public TimeSpan MaxAge { get; set; }

    /// <summary>Forces a cached result to be revalidated.</summary>
    public bool MustRevalidate { get; set; }

    /// <summary>How far past <see cref="MaxAge"/> a cached result may be used while the servers return errors.</summary>
    public TimeSpan StaleIfError { get; set; }

    /// <summary>Cancels a blocking or cached query when its caller disconnects.</summary>
    [Field(Internal = true)]
    public CancellationToken Cancellation { get; set; }

    /// <summary>Runs the read on the caller's thread, even if it is expensive.</summary>
    [Field(Internal = true)]
    public bool StaysOnThread { get; set; }

    /// <summary>
    /// Whether the caller gives up within seconds, as a DNS resolver does. Such a read fails as soon as no server accepts a connection,
    /// and prefers an expired cache entry to an error.
    /// </summary>
    [Field(Internal = true)]
    public bool IsUrgent { get; set; }

    /// <summary>
    /// The hold timeouts for which this agent retries the read after the first. Only an HTTP read in the default mode has any. Errors of
    /// consistent reads stop lock holders in time, and other callers have a fallback, such as a cached result or another server.
    /// </summary>
    [Field(Internal = true)]
    public byte ExtraHolds { get; set; }

    /// <inheritdoc cref="RpcMethodCall{TRequest, TReply}.MayUseFreeMemory"/>
    [Field(Internal = true)]
    public bool MayUseFreeMemory { get; set; }

    /// <summary>Whether the filter had to move to the queue for expensive filters.</summary>
    [Field(Internal = true)]
    public bool HasExpensiveFilter { get; set; }

    /// <summary>Whether the read had to wait behind expensive requests. It is not hedged, because that would add to the load.</summary>
    [Field(Internal = true)]
    public bool WasQueued { get; set; }

    /// <summary>Null if the read may go to any server, and the caller does not need to know which.</summary>
    [Field(Internal = true)]
    public ServerAffinity? Affinity { get; set; }

    /// <summary>Set only while a follower serves this blocking query from its own state.</summary>
    internal IReadConfirmation? Confirmation { get; set; }

    /// <summary>Returns whether a result of this age exceeds <see cref="MaxStale"/>.</summary>
    public bool IsTooStale(TimeSpan age) => LimitsStaleness() && age > MaxStale;

    public bool LimitsStaleness() => AllowStale && MaxStale > TimeSpan.Zero;

    /// <summary>Returns <see cref="MaxQueryTime"/> with the largest jitter.</summary>
    public TimeSpan LongestWait() => MaxQueryTime + (MaxQueryTime / JitterFraction);

    /// <summary>Turns a stale read into a read from the leader.</summary>
    public void RequireLeader() => (AllowStale, MaxStale) = (false, default);

    /// <summary>Returns whether a result with this index may be omitted because the caller already has it.</summary>
    public bool IsUnmodified(ulong index) => AllowNotModified && MinQueryIndex > 0 && MinQueryIndex == index;

    /// <summary>Returns the name of the consistency mode.</summary>
    public string ConsistencyLevel() => AllowStale ? "stale" : RequireConsistent ? "consistent" : "leader";

    IDatacenterRequest IDatacenterRequest.WithoutToken()
    {
        Token = "";
        return this;
    }

    /// <summary>Returns whether the server builds new rows for every read, so that a conditional read would never match.</summary>
    internal virtual bool RebuildsRows() => false;

    /// <summary>Hashes the fields that select the result, so that its size can be predicted. Does not allocate.</summary>
    internal virtual int HashTarget() => 0;

    /// <summary>Returns whether the read never queues. Cached reads share their work.</summary>
    internal virtual bool IsOverloadExempt() => UseCache;

    /// <summary>Returns whether the reply's size predicts the cost of the same request. A blocking query may block instead.</summary>
    internal virtual bool HasRepeatableCost() => MinQueryIndex == 0;

    /// <summary>Returns a shallow copy.</summary>
    internal QueryRequest Copy() => (QueryRequest)MemberwiseClone();

    /// <summary>Returns a non-blocking copy of the request.</summary>
    internal virtual QueryRequest CopyWithoutBlocking()
    {
        QueryRequest copy = Copy();
        copy.MinQueryIndex = 0;
        return copy;
    }

    /// <summary>Resets the request to its defaults, so that the object can be reused.</summary>
    public virtual void Reset()
    {
        Datacenter = "";
        Token = "";
        MinQueryIndex = 0;
        MaxQueryTime = default;
        AllowStale = false;
        RequireConsistent = false;
        MaxStale = default;
        AllowNotModified = false;
        HeldVersion = "";
        Filter = "";
        NodeMetaFilters = null;
        Source = QuerySource.None;
        PeerName = "";
        UseCache = false;
        MaxAge = default;
        MustRevalidate = false;
        StaleIfError = default;
        Cancellation = default;
        StaysOnThread = false;
        IsUrgent = false;
        ExtraHolds = 0;
        MayUseFreeMemory = false;
        HasExpensiveFilter = false;
        WasQueued = false;
        Affinity = null;
        Confirmation = null;
    }

    private protected static int HashBytes(ReadOnlySpan<byte> bytes)
    {
        var hash = default(HashCode);
        hash.AddBytes(bytes);
        return hash.ToHashCode();
    }
}

/// <summary>The origin from which network distances are measured.</summary>
/// <param name="Node">A node in <paramref name="Datacenter"/>; empty to disable sorting.</param>
/// <param name="Segment">The node's network segment; always empty, because segments are an Enterprise feature.</param>
/// <param name="Ip">An IP address by which to look up the node.</param>
[ConsulStruct]
public sealed record QuerySource(string Datacenter, string Segment, string Node, string Ip)
{
    public static readonly QuerySource None = new("", "", "", "");
}
