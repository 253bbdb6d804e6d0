using System.Collections.Concurrent;
using System.Text;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Daemon.Cache.Changes;

/// <summary>
/// Holds the rows of the prefixes that a client agent's blocking queries watch, and decides which prefixes are read with <c>KVS.List</c>
/// instead. Thread safe.
/// </summary>
/// <remarks>Lookups ignore the token's permissions, because <see cref="KvListReader"/> has a server confirm the rows each time.</remarks>
internal sealed class KvListings : SharedQueries<KvFeedKey, KvListing>, IDisposable
{
    /// <summary>A smaller result costs about as much to send again as its changes do.</summary>
    internal const int ListingBytesMin = 2 * 1024;

    /// <summary>A listing without requests is dropped after one to two such periods.</summary>
    internal static readonly TimeSpan IdleTime = TimeSpan.FromMinutes(1);

    /// <summary>How long a datacenter is read with <c>KVS.List</c> after one of its servers did not know <c>KVS.ListChanges</c>.</summary>
    internal static readonly TimeSpan SuspensionTime = TimeSpan.FromMinutes(10);

    private const int MaxListings = 4096;

    /// <summary>Bounds the combined length of a listing's prefix, token and datacenter.</summary>
    private const int KeyLengthMax = 1024;

    private readonly ConcurrentDictionary<string, TimeSpan> _suspendedAt = new(StringComparer.Ordinal);
    private readonly string _datacenter;
    private readonly Func<bool> _hasOutdatedServers;
    private readonly TimeProvider _time;
    private readonly long _limit;
    private readonly long _start;
    private readonly ITimer _sweeper;

    /// <param name="datacenter">The local datacenter.</param>
    /// <param name="hasOutdatedServers">Whether gossip shows a local server without <c>KVS.ListChanges</c>, which would log errors.</param>
    /// <param name="limit">Bounds <see cref="Bytes"/>; null for the memory budget's share. One listing may use a quarter.</param>
    public KvListings(string datacenter, Func<bool> hasOutdatedServers, TimeProvider time, long? limit = null)
    {
        (_datacenter, _hasOutdatedServers, _time) = (datacenter, hasOutdatedServers, time);
        _limit = limit ?? MemoryBudget.Process.KvListingBytes;
        _start = time.GetTimestamp();
        _sweeper = time.CreateTimer(static listings => ((KvListings)listings!).Sweep(), this, IdleTime, IdleTime);
    }

    /// <summary>The approximate memory of all held rows.</summary>
    public long Bytes { get; private set; }

    private TimeSpan Now => _time.GetElapsedTime(_start);

    /// <summary>Returns the listing for a request, or null if it must use <c>KVS.List</c>. The caller must release the listing.</summary>
    public KvListing? Open(KeyRequest request)
    {
        string datacenter = request.Datacenter.Length == 0 ? _datacenter : request.Datacenter;
        if (_hasOutdatedServers() || _suspendedAt.ContainsKey(datacenter)) return null;
        if (request.Key.Length + request.Token.Length + datacenter.Length > KeyLengthMax) return null;
        var key = new KvFeedKey(datacenter, request.Token, Encoding.Latin1.GetString(request.Key.Span), Recurse: true, request.AllowStale);
        lock (Gate)
        {
            KvListing? listing = Find(key, caller: null) ?? (Count < MaxListings ? Add(new KvListing(key), caller: null) : null);
            listing?.BeginRequest();
            return listing;
        }
    }

    public void Release(KvListing listing) => listing.EndRequest(Now);

    /// <summary>
    /// Replaces a listing's rows, or drops them if they are null or their size is out of bounds. Concurrent replies may store older rows
    /// last, which only makes the next reply longer.
    /// </summary>
    public void Store(KvListing listing, KvListingRows? rows)
    {
        lock (Gate)
        {
            Bytes -= listing.Rows?.Bytes ?? 0;
            listing.Rows = rows is not null && !listing.IsEnded && Fits(rows.Bytes) ? rows : null;
            Bytes += listing.Rows?.Bytes ?? 0;
        }
    }

    /// <summary>Returns a listing without rows to the change feed, if the result that <c>KVS.List</c> returned for it would fit.</summary>
    public void Reconsider(KvListing listing, IReadOnlyList<KvRow> entries)
    {
        if (listing.Rows is not null) return;
        long bytes = KvLogEntry.GetSize(entries);
        lock (Gate)
        {
            if (Fits(bytes)) listing.Rows ??= KvListingRows.None;
        }
    }

    public void Suspend(string datacenter) => _suspendedAt[datacenter] = Now;

    public void Dispose()
    {
        _sweeper.Dispose();
        Shutdown();
    }

    protected override void OnRemoved(KvListing query) => Store(query, rows: null);

    private bool Fits(long bytes) => bytes >= ListingBytesMin && bytes <= _limit / 4 && Bytes + bytes <= _limit;

    private void Sweep()
    {
        foreach (KeyValuePair<string, TimeSpan> suspension in _suspendedAt)
            if (Now - suspension.Value >= SuspensionTime) _suspendedAt.TryRemove(suspension);
        foreach (KvListing listing in Queries)
            if (!listing.HasWaiters && Now - listing.UsedAt >= IdleTime) listing.End();
    }
}
