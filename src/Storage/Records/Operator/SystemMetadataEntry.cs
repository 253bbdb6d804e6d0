namespace Consul.Fast.Storage.Records;

/// <summary>Metadata about the replicated state itself, such as the storage format of intentions. Immutable.</summary>
/// <param name="Key">Case-insensitive.</param>
[ConsulStruct]
public sealed record SystemMetadataEntry(string Key, string Value, ulong CreateIndex = 0, ulong ModifyIndex = 0)
{
    /// <summary>The key for the storage format of intentions.</summary>
    public const string IntentionFormat = "intention-format";

    /// <summary>The intention format value once intentions are stored as config entries.</summary>
    public const string IntentionsAreConfigEntries = "config-entry";

    /// <summary>The key that enables virtual IPs.</summary>
    public const string VirtualIps = "virtual-ips";

    /// <summary>The key that Consul needs in addition for the virtual IPs of services behind terminating gateways.</summary>
    public const string GatewayVirtualIps = "virtual-ips-term-gateway";

    /// <summary>The key for the cluster ID.</summary>
    public const string ClusterId = "cluster-id";

    /// <summary>
    /// The key that the leader writes after a snapshot restore. Its value is the index of the snapshot, or empty. Until that write, the
    /// restored state has the entry with modify index 1.
    /// </summary>
    public const string LastRestore = "last-restore";

    /// <summary>The key that exists while a cluster that was bootstrapped from a snapshot waits for its agents to join.</summary>
    public const string RestoreGrace = "restore-grace";

    /// <summary>The key for the index of another cluster's snapshot. The peerings that have not been written since are paused.</summary>
    public const string PeeringsPausedThrough = "peerings-paused-through";

    /// <summary>The key for the cluster's state level, a decimal number. Absent at level 0.</summary>
    public const string StateLevel = "state-level";

    /// <summary>
    /// The key for the highest state level of the release that created the cluster. Absent if Consul or a release before level 3 did.
    /// </summary>
    public const string CreatedAtLevel = "created-at-level";

    /// <summary>The key for the record of when servers of lower state levels were last members of the cluster.</summary>
    public const string OlderServers = "older-servers";

    /// <summary>
    /// The key for the primary datacenter, followed by the kinds of objects that have not been compared with the primary's yet, all
    /// separated by spaces. Absent in a datacenter that was never a secondary under a release after 0.3.0.
    /// </summary>
    public const string ReplicationSource = "replication-source";

    /// <summary>The key for the digests of the initial management tokens that the cluster has had.</summary>
    public const string CreatedManagementTokens = "created-management-tokens";

    /// <summary>The key for the digests of the entries of <c>config_entries.bootstrap</c> that the cluster has had.</summary>
    public const string CreatedConfigEntries = "created-config-entries";
}
