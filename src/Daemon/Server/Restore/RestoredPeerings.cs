using System.Globalization;
using Consul.Fast.Daemon.Pools;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Daemon.Server.Restore;

/// <summary>
/// Decides whether a restore pauses a snapshot's peerings. A copy of a cluster has the original's secrets, so it would take over each
/// peering as soon as the original reconnects. Not thread safe.
/// </summary>
internal sealed class RestoredPeerings
{
    private readonly List<ClusterPeering> _peerings = [];
    private string _clusterId = "";

    /// <summary>Whether the snapshot has peerings and is a backup of Consul.Fast, rather than part of a migration from Consul.</summary>
    public bool AreFromBackup => _peerings.Count > 0 && _clusterId.Length > 0;

    public string Warning =>
        "the snapshot is from another cluster, so its peerings are paused: "
        + string.Join(", ", _peerings.Select(static each => each.Name))
        + ". If that cluster no longer runs, resume each with \"consul-fast peering resume -name=NAME\"";

    /// <param name="index">The snapshot's index.</param>
    public static SystemMetadataEntry CreatePause(ulong index) =>
        StateWithMetadata.CreateEntry(SystemMetadataEntry.PeeringsPausedThrough, index.ToString(CultureInfo.InvariantCulture));

    public void Observe(object record)
    {
        if (record is SystemMetadataEntry { Key: SystemMetadataEntry.ClusterId } entry) _clusterId = entry.Value;
        else if (record is ClusterPeering { IsActive: true, IsProvisional: false } peering) _peerings.Add(peering);
    }

    /// <summary>A rebuilt or migrated cluster has another ID than its older snapshots, but already runs their peerings.</summary>
    public bool AreForeignTo(ClusterState state) =>
        !ClusterId.HaveSameLineage(_clusterId, state.SystemMetadata(SystemMetadataEntry.ClusterId, watches: null) ?? "")
        && _peerings.Exists(peering => state.PeeringById(peering.Id, watches: null).Value is not { } own || state.IsPaused(own));
}
