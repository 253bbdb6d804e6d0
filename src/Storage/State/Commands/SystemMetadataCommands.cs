using System.Globalization;
using Consul.Fast.Consensus;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Tables;

namespace Consul.Fast.Storage.State;

/// <summary>Applies system metadata commands.</summary>
internal static class SystemMetadataCommands
{
    /// <summary>By key.</summary>
    public static readonly SavedTable<SystemMetadataEntry> Table = new(
        CommandType.SystemMetadata, ("system metadata", "system metadata"), SystemMetadataEntryCodec.Write, SystemMetadataEntryCodec.Read,
        Restore, static (_, entry) => entry.Key, isSecret: true);

    private static readonly byte[] s_levelKey = RowKey.FromName(SystemMetadataEntry.StateLevel);

    public static readonly RaftCommand<SystemMetadataRequest> Command = new(
        CommandType.SystemMetadata, SystemMetadataRequestCodec.Write, SystemMetadataRequestCodec.Read, Apply)
    {
        Metrics = ApplyMetric.PerOperation("fsm.system_metadata", SystemMetadataRequest.Upsert, SystemMetadataRequest.Delete),
    };

    public static void Restore(StateEdit edit, SystemMetadataEntry entry)
    {
        edit.Set(Table, RowKey.FromName(entry.Key), entry);
        edit.RaiseIndex(IndexNames.SystemMetadata, entry.ModifyIndex);
    }

    public static object Set(StateEdit edit, ulong index, SystemMetadataEntry entry)
    {
        byte[] key = RowKey.FromName(entry.Key);
        ulong createIndex = edit.Get(Table, key)?.CreateIndex ?? index;
        edit.Set(Table, key, entry with { CreateIndex = createIndex, ModifyIndex = index });
        edit.SetIndex(IndexNames.SystemMetadata, index);
        if (entry.Key == SystemMetadataEntry.VirtualIps) VirtualIps.Enable(edit, index);
        if (entry.Key == SystemMetadataEntry.LastRestore) KvHistoryCommands.RecordRestore(edit, index, entry.Value);
        return ApplyResults.From(true);
    }

    public static string? GetValue(StateEdit edit, string name) => edit.Get(Table, RowKey.FromName(name))?.Value;

    /// <inheritdoc cref="ClusterState.UnmarkedRestore"/>
    public static ulong? FindUnmarkedRestore(StateTables tables) =>
        tables.Generic.Get(Table).Get(RowKey.FromName(SystemMetadataEntry.LastRestore)) is { ModifyIndex: 1 } entry
        && ulong.TryParse(entry.Value, CultureInfo.InvariantCulture, out ulong snapshotIndex) ? snapshotIndex : null;

    public static int GetLevel(StateEdit edit) => ParseLevel(edit.Get(Table, s_levelKey)?.Value);

    public static int GetLevel(StateTables tables) => ParseLevel(tables.Generic.Get(Table).Get(s_levelKey)?.Value);

    public static int ParseLevel(string? value) => int.TryParse(value, CultureInfo.InvariantCulture, out int level) ? level : 0;

    private static object? Apply(StateEdit edit, ulong index, SystemMetadataRequest request)
    {
        edit.Operation = request.Op;
        if (request.Op is not (SystemMetadataRequest.Upsert or SystemMetadataRequest.Delete))
            return new ApplyError($"invalid system metadata operation type: {request.Op}");
        if (request.Entry is not { } entry) return RaftCommand.Malformed;
        if (request.Op == SystemMetadataRequest.Upsert)
            return entry.Key.Length == 0 ? new ApplyError("missing key on system metadata") : Set(edit, index, entry);
        if (edit.Remove(Table, RowKey.FromName(entry.Key))) edit.SetIndex(IndexNames.SystemMetadata, index);
        return null;
    }
}
