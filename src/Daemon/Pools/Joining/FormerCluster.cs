using System.Net;
using Consul.Fast.Gossip.Membership;
using Consul.Fast.Gossip.Node;
using Consul.Fast.Net.Timers;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Pools;

/// <summary>
/// Recognizes the cluster that an agent belonged to before its restart, by a live server that has its cluster ID or is in the Serf
/// snapshot. Consul's servers have no cluster ID. Clients prove nothing, because they may have moved to another cluster. Thread safe.
/// </summary>
/// <param name="members">The members in the Serf snapshot.</param>
/// <param name="clusterId">Empty if unknown.</param>
/// <param name="discovery">Null to skip cloud auto-join entries.</param>
internal sealed class FormerCluster(
    FormerPool pool, IReadOnlyDictionary<string, IPEndPoint> members, string clusterId, JoinAddresses addresses,
    IServerDiscovery? discovery, TimeProvider time)
{
    /// <summary>Entries are probed concurrently, so a longer list is sampled.</summary>
    public const int EntriesMax = 8;

    /// <summary>Returns whether a pool has live servers, and none of them belongs to this cluster.</summary>
    public bool IsOther(PoolListing listing) => listing.Members.Any(IsLiveServer) && !listing.Members.Any(IsOwnServer);

    /// <summary>Fetches this cluster's members from those in the snapshot. Returns null if none responds.</summary>
    public Task<PoolListing?> ListAsync() => pool.ListAsync(members.Values, listing => !IsOther(listing), CancellationToken.None);

    /// <summary>Finds the cluster that a join list leads to, without revealing this agent to it.</summary>
    /// <returns>
    /// This cluster's members as soon as any entry leads to it; otherwise those of another cluster; null if no entry has led to a live
    /// server within the timeout.
    /// </returns>
    public async Task<PoolListing?> ProbeAsync(IEnumerable<string> entries, TimeSpan timeout, CancellationToken cancellation)
    {
        using var stop = new TimeoutSource(timeout, time, cancellation);
        PoolListing?[] results = await Task.WhenAll(entries.Shuffle().Take(EntriesMax).Select(async entry =>
        {
            PoolListing? listing = await ProbeEntryAsync(entry, stop.Token);
            if (listing is not null && !IsOther(listing)) await stop.CancelAsync();
            return listing;
        }));
        cancellation.ThrowIfCancellationRequested();
        return results.OfType<PoolListing>().OrderBy(IsOther).FirstOrDefault();
    }

    private static bool IsLiveServer(Member member) => member.IsServer && member.Status == MemberStatus.Alive;

    private bool IsOwnServer(Member member) => IsLiveServer(member)
        && (ClusterId.HaveSameLineage(clusterId, member.Tag(ServerTags.ClusterTag))
            || new IPEndPoint(member.Address, member.Port).Equals(members.GetValueOrDefault(member.Name)));

    /// <summary>Logs no lookup errors, because the join that follows the probe reports them.</summary>
    private async Task<PoolListing?> ProbeEntryAsync(string entry, CancellationToken stop)
    {
        try
        {
            IReadOnlyList<string> texts = discovery is null
                ? [entry] : await discovery.ExpandAsync("LAN", [entry], NullLogger.Instance, stop).WaitAsync(stop);
            ResolvedJoin[] resolved = await addresses.ResolveAsync(texts, stop).WaitAsync(stop);
            IEnumerable<IPEndPoint> sources = resolved.SelectMany(static one => one.Addresses).Select(static each => each.Address);
            return await pool.ListAsync(sources, static listing => listing.Members.Any(IsLiveServer), stop);
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            return null;
        }
    }
}
