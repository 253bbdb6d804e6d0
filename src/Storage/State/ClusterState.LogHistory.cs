using System.Security.Cryptography;
using System.Text;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Tables;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Storage.State;

/// <summary>
/// Identifies the history of the Raft log. A new cluster and a recovery from quorum loss reuse indexes, so an index names a commit only
/// together with its history. A snapshot restore into a running cluster reuses no index, and continues the history.
/// </summary>
public sealed partial class ClusterState
{
    /// <summary>
    /// The system metadata key that records a recovery with <c>peers.json</c>. Each recovering server clears its value, and the next leader
    /// commits a random value, which also reaches the servers that had no such file.
    /// </summary>
    public const string LastRecoveryKey = "last-recovery";

    private const int HistoryIdBytes = 6;

    /// <summary>Whether a restore or a recovery has ever discarded commits.</summary>
    public bool HasDiscardedCommits => LastRestoreIndex(watches: null) > 0 || SystemMetadata(LastRecoveryKey, watches: null) is not null
        || (Row(SystemMetadataCommands.Table, RowKey.FromName(SystemMetadataEntry.ClusterId), watches: null) is { } id
            && id.ModifyIndex != id.CreateIndex);

    /// <summary>Returns the history's ID in hexadecimal digits; empty until a leader has assigned the cluster ID.</summary>
    public string HistoryId(WatchSet? watches)
    {
        string identity = SystemMetadata(SystemMetadataEntry.ClusterId, watches)
            + (SystemMetadata(LastRecoveryKey, watches) is { } recovery ? $"/{recovery}" : "");
        return identity.Length == 0 ? "" : Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(identity)), 0, HistoryIdBytes);
    }
}
