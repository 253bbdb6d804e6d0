using System.Globalization;
using Consul.Fast.Storage.ConfigEntries.Core;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Tables;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Storage.State;

/// <summary>Reads of peerings, their secrets and their trust bundles. Peer names are case-insensitive.</summary>
public sealed partial class ClusterState
{
    public int PeeringCount => Tables.Generic.Get(PeeringTables.Peerings).Count;

    /// <summary>The index of the last change to a peering or a trust bundle.</summary>
    private ulong TrustIndex => MaxIndex(IndexNames.Peerings, IndexNames.TrustBundles);

    /// <summary>Returns a peering with its own index, or null with the index of the table.</summary>
    public QueryResult<ClusterPeering?> Peering(string name, WatchSet? watches) =>
        WithIndex(Row(PeeringTables.ByName, RowKey.FromName(name), watches));

    /// <inheritdoc cref="Peering"/>
    public QueryResult<ClusterPeering?> PeeringById(string id, WatchSet? watches) =>
        WithIndex(Row(PeeringTables.Peerings, RowKey.FromName(id), watches));

    /// <summary>Returns all peerings, ordered by name.</summary>
    public QueryResult<IReadOnlyList<ClusterPeering>> Peerings(WatchSet? watches) =>
        new(IndexOf(IndexNames.Peerings), Rows(PeeringTables.ByName, [], watches));

    /// <summary>Returns whether the leader has yet to remove a deleted peering, or the imports or bundle of a terminated one.</summary>
    public bool AwaitsPeeringCleanup(string name, WatchSet? watches) => Peering(name, watches).Value is { IsActive: false } ended
        && (ended.State == PeeringState.Deleting || TrustBundle(name, watches).Value is not null
            || ImportingPeers(watches).Contains(name, StringComparer.OrdinalIgnoreCase));

    /// <summary>Returns whether a peering comes from another cluster's snapshot, and must not connect until it is written again.</summary>
    public bool IsPaused(ClusterPeering peering) => peering is { IsActive: true }
        && ulong.TryParse(
            SystemMetadata(SystemMetadataEntry.PeeringsPausedThrough, watches: null), CultureInfo.InvariantCulture, out ulong index)
        && peering.ModifyIndex <= index;

    /// <param name="id">The local ID of the peering.</param>
    public PeeringSecrets? PeeringSecrets(string id, WatchSet? watches) => Row(PeeringTables.Secrets, RowKey.FromName(id), watches);

    /// <summary>Returns a peer's trust bundle with its own index, or null with the index of the table.</summary>
    public QueryResult<PeeringTrustBundle?> TrustBundle(string peer, WatchSet? watches)
    {
        PeeringTrustBundle? bundle = Row(PeeringTables.TrustBundles, RowKey.FromName(peer), watches);
        return new(bundle?.ModifyIndex ?? IndexOf(IndexNames.TrustBundles), bundle);
    }

    /// <summary>Returns the trust bundles of all active peerings, ordered by peer name.</summary>
    public QueryResult<IReadOnlyList<PeeringTrustBundle>> TrustBundles(WatchSet? watches) => new(
        TrustIndex, [.. Rows(PeeringTables.TrustBundles, [], watches).Where(bundle => IsActivePeer(bundle.PeerName, watches))]);

    /// <summary>
    /// Returns the trust bundles of the peers that can reach a service, ordered by peer name. These are its <see cref="ConsumersOf"/>, and
    /// those of every service that routes to it, because its sidecars must enforce their intentions too.
    /// </summary>
    public QueryResult<IReadOnlyList<PeeringTrustBundle>> TrustBundlesOfConsumers(string service, WatchSet? watches)
    {
        (ulong index, IReadOnlyList<string> direct) = ConsumersOf(service, watches);
        var peers = new SortedSet<string>(direct, StringComparer.Ordinal);
        foreach (string source in ChainDependents.Find(new ConfigEntrySource(this, watches), service).Skip(1))
        {
            IReadOnlyList<string> consumers = ConsumersOf(source, watches).Value;
            if (!peers.IsSupersetOf(consumers) && RoutesTo(source, service, watches)) peers.UnionWith(consumers);
        }

        return new(Math.Max(index, TrustIndex), [.. peers.Select(peer => TrustBundle(peer, watches).Value).OfType<PeeringTrustBundle>()]);
    }

    /// <summary>Failover targets do not count, because a mesh gateway does not fail over for a peer.</summary>
    private bool RoutesTo(string source, string service, WatchSet? watches) =>
        DiscoveryChain(new DiscoveryChainQuery(source, Datacenter: "", UsedIn: "", TrustDomain: ""), watches).Value.Chain is { } chain
        && chain.Targets.Any(target => target.Value.Service == service && target.Value.Peer.Length == 0
            && chain.Nodes.Any(node => node.Value.Resolver?.Target == target.Key));

    private bool IsActivePeer(string name, WatchSet? watches) => Peering(name, watches).Value is { IsActive: true };

    private QueryResult<ClusterPeering?> WithIndex(ClusterPeering? peering) =>
        new(peering?.ModifyIndex ?? IndexOf(IndexNames.Peerings), peering);
}
