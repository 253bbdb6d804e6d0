using System.Globalization;
using Consul.Fast.Consensus;
using Consul.Fast.Net.MsgPack;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Tables;

namespace Consul.Fast.Storage.State;

/// <summary>Applies system metadata commands.</summary>
internal static class SystemMetadataCommands
{
    /// <summary>By key.</summary>
    public static readonly GenericTable<SystemMetadataEntry> Table = new();

    private static readonly byte[] s_levelKey = RowKey.OfName(SystemMetadataEntry.StateLevel);

    public static bool TryApply(StateEdit edit, ulong index, ReadOnlySpan<byte> body, out object? result)
    {
        result = null;
        var reader = new MsgPackReader(body);
        SystemMetadataRequest request = SystemMetadataRequestCodec.Read(ref reader);
        if (reader.Failed) return false;
        edit.Operation = request.Op;
        if (request.Op is not (SystemMetadataRequest.Upsert or SystemMetadataRequest.Delete))
        {
            result = new ApplyError($"invalid system metadata operation type: {request.Op}");
            return true;
        }

        if (request.Entry is not { } entry) return false;
        if (request.Op == SystemMetadataRequest.Delete) Delete(edit, index, entry.Key);
        else if (entry.Key.Length == 0) result = new ApplyError("missing key on system metadata");
        else result = Set(edit, index, entry);
        return true;
    }

    public static void Restore(StateEdit edit, SystemMetadataEntry entry)
    {
        edit.Set(Table, RowKey.OfName(entry.Key), entry);
        edit.RaiseIndex(IndexNames.SystemMetadata, entry.ModifyIndex);
    }

    public static object Set(StateEdit edit, ulong index, SystemMetadataEntry entry)
    {
        byte[] key = RowKey.OfName(entry.Key);
        ulong createIndex = edit.Get(Table, key)?.CreateIndex ?? index;
        edit.Set(Table, key, entry with { CreateIndex = createIndex, ModifyIndex = index });
        edit.SetIndex(IndexNames.SystemMetadata, index);
        if (entry.Key == SystemMetadataEntry.VirtualIps) VirtualIps.Enable(edit, index);
        if (entry.Key == SystemMetadataEntry.LastRestore) KvHistoryCommands.RecordRestore(edit, index, entry.Value);
        return ApplyResults.Of(true);
    }

    public static string? ValueOf(StateEdit edit, string name) => edit.Get(Table, RowKey.OfName(name))?.Value;

    /// <inheritdoc cref="ClusterState.UnmarkedRestore"/>
    public static ulong? FindUnmarkedRestore(StateTables tables) =>
        tables.Rare.Of(Table).Get(RowKey.OfName(SystemMetadataEntry.LastRestore)) is { ModifyIndex: 1 } entry
        && ulong.TryParse(entry.Value, CultureInfo.InvariantCulture, out ulong snapshotIndex) ? snapshotIndex : null;

    public static int LevelOf(StateEdit edit) => ParseLevel(edit.Get(Table, s_levelKey)?.Value);

    public static int LevelOf(StateTables tables) => ParseLevel(tables.Rare.Of(Table).Get(s_levelKey)?.Value);

    public static int ParseLevel(string? value) => int.TryParse(value, CultureInfo.InvariantCulture, out int level) ? level : 0;

    private static void Delete(StateEdit edit, ulong index, string name)
    {
        if (edit.Remove(Table, RowKey.OfName(name))) edit.SetIndex(IndexNames.SystemMetadata, index);
    }
}
