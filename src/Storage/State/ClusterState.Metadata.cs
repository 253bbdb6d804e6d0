using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Tables;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Storage.State;

/// <summary>System metadata queries.</summary>
public sealed partial class ClusterState
{
    /// <summary>Negative until <see cref="Level"/> is first read. Every write reads it several times.</summary>
    private int _level = -1;

    /// <summary>The state level: every server of the cluster can apply content up to this level.</summary>
    public int Level => _level >= 0 ? _level : _level = SystemMetadataCommands.GetLevel(Tables);

    /// <summary>The index of a restored snapshot whose marker is not committed yet, or null.</summary>
    public ulong? UnmarkedRestore => SystemMetadataCommands.FindUnmarkedRestore(Tables);

    /// <summary>Returns a system metadata value, or null if it is not set.</summary>
    /// <param name="key">One of the keys defined in <see cref="SystemMetadataEntry"/>.</param>
    public string? SystemMetadata(string key, WatchSet? watches) => Row(SystemMetadataCommands.Table, RowKey.FromName(key), watches)?.Value;

    /// <summary>Returns an index greater than every index from before the last snapshot restore, or 0 if no restore is recorded.</summary>
    public ulong LastRestoreIndex(WatchSet? watches) =>
        Row(SystemMetadataCommands.Table, RowKey.FromName(SystemMetadataEntry.LastRestore), watches)?.ModifyIndex ?? 0;
}
