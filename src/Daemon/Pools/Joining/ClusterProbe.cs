using System.Net;
using Consul.Fast.Gossip.Node;
using Consul.Fast.Net.Timers;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Pools;

/// <summary>Collects the facts for <see cref="JoinRule"/> that need several pools, without revealing this agent to any.</summary>
internal sealed class ClusterProbe(FormerPool pool, RememberedCluster cluster, TimeProvider time)
{
    /// <summary>The number of addresses that are inspected together. A search samples a longer list.</summary>
    public const int ConcurrentMax = 8;

    /// <summary>The number of addresses that are inspected if any of them would serve.</summary>
    private const int SampleSize = 3;

    /// <summary>Delays the start, and gossip declares a stopped agent failed after about five seconds.</summary>
    private static readonly TimeSpan s_listTimeout = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan s_ownPoolTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Finds the cluster that a join list leads to.</summary>
    /// <param name="discovery">Null to skip cloud auto-join entries.</param>
    /// <returns>
    /// The remembered cluster's members as soon as any entry leads to it; otherwise those of another cluster; null if no entry has led to a
    /// live server within the timeout. Also returns the addresses of the entries.
    /// </returns>
    public async Task<(PoolListing? Target, IPEndPoint[] Addresses)> FollowListAsync(
        IEnumerable<string> entries, JoinAddresses addresses, IServerDiscovery? discovery)
    {
        using var stop = new TimeoutSource(s_listTimeout, time, CancellationToken.None);
        (IPEndPoint[] Addresses, PoolListing[] Listings)[] found = await Task.WhenAll(
            entries.Shuffle().Take(ConcurrentMax).Select(async entry =>
            {
                IPEndPoint[] resolved = [.. await ResolveAsync(entry, addresses, discovery, stop.Token)];
                return (resolved, await PullAsync(resolved.Shuffle().Take(SampleSize), HasOwnServer, stop));
            }));
        PoolListing? target = found.SelectMany(static entry => entry.Listings)
            .Where(listing => cluster.Classify(listing.Members) != PoolKind.NoServer).OrderByDescending(HasOwnServer).FirstOrDefault();
        return (target, [.. found.SelectMany(static entry => entry.Addresses)]);
    }

    /// <summary>Queries the last known servers, a few former members, and the servers that those members list.</summary>
    /// <param name="isSufficient">Whether a client's listing ends the search too, so that a silent server causes no delay.</param>
    /// <returns>
    /// The listing of one of the cluster's servers, or a sufficient one, as soon as it arrives; otherwise the largest listing without
    /// another cluster's servers; null if there is none.
    /// </returns>
    public async Task<PoolListing?> FindOwnPoolAsync(
        IEnumerable<IPEndPoint> lastServers, Predicate<PoolListing> isSufficient, CancellationToken cancellation)
    {
        using var stop = new TimeoutSource(s_ownPoolTimeout, time, cancellation);
        bool IsFinal(PoolListing listing) => cluster.IsFromOwnServer(listing) || (MayBeOwnPool(listing) && isSufficient(listing));
        IPEndPoint[] sources =
            [.. lastServers.Shuffle().Take(ConcurrentMax).Union(cluster.FormerMembers.Values.Shuffle().Take(SampleSize))];
        PoolListing[][] found = await Task.WhenAll(sources.Select(async source =>
        {
            PoolListing[] first = await PullAsync([source], IsFinal, stop);
            IEnumerable<IPEndPoint> listed = first.SelectMany(static listing => listing.Members).Where(cluster.IsOwnServer)
                .Select(RememberedCluster.GetAddress).Except(sources).Shuffle().Take(SampleSize);
            return first.Concat(await PullAsync(listed, IsFinal, stop)).ToArray();
        }));
        cancellation.ThrowIfCancellationRequested();
        return found.SelectMany(static listings => listings).Where(MayBeOwnPool)
            .OrderByDescending(listing => (cluster.IsFromOwnServer(listing), isSufficient(listing), listing.Members.Count))
            .FirstOrDefault();
    }

    /// <summary>Logs no lookup errors, because the join that follows reports them.</summary>
    private static async Task<IEnumerable<IPEndPoint>> ResolveAsync(
        string entry, JoinAddresses addresses, IServerDiscovery? discovery, CancellationToken stop)
    {
        try
        {
            IReadOnlyList<string> texts = discovery is null
                ? [entry] : await discovery.ExpandAsync("LAN", [entry], NullLogger.Instance, stop).WaitAsync(stop);
            ResolvedJoin[] resolved = await addresses.ResolveAsync(texts, stop).WaitAsync(stop);
            return resolved.SelectMany(static one => one.Addresses).Select(static each => each.Address);
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            return [];
        }
    }

    private bool MayBeOwnPool(PoolListing listing) =>
        listing.Error is null && cluster.Classify(listing.Members) is not (PoolKind.Unidentified or PoolKind.Other);

    private bool HasOwnServer(PoolListing listing) => listing.Members.Any(cluster.IsOwnServer);

    /// <summary>Returns the listings of the sources that respond. A final listing cancels the whole search.</summary>
    private async Task<PoolListing[]> PullAsync(IEnumerable<IPEndPoint> sources, Predicate<PoolListing> isFinal, TimeoutSource stop)
    {
        if (stop.IsCancellationRequested) return [];
        PoolListing[] listings = await Task.WhenAll(sources.Select(async source =>
        {
            PoolListing listing = await pool.PullAsync(source, stop.Token);
            if (isFinal(listing)) await stop.CancelAsync();
            return listing;
        }));
        return Array.FindAll(listings, static listing => listing.Error is null);
    }
}
