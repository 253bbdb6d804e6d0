using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Tables;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Storage.State;

/// <summary>Reads of the facts about the state itself.</summary>
public sealed partial class ClusterState
{
    /// <summary>The value of a fact, null when it is not stored.</summary>
    /// <param name="key">One of <see cref="SystemMetadataEntry"/>'s.</param>
    public string? SystemMetadata(string key, WatchSet? watches) => Row(SystemMetadataCommands.Table, RowKey.OfName(key), watches)?.Value;

    /// <summary>An index above every index from before the last snapshot restore; 0 if no restore is recorded.</summary>
    public ulong LastRestoreIndex(WatchSet? watches) =>
        Row(SystemMetadataCommands.Table, RowKey.OfName(SystemMetadataEntry.LastRestore), watches)?.ModifyIndex ?? 0;
}
