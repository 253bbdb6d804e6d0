using Consul.Fast.Consensus;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Tables;

namespace Consul.Fast.Storage.State;

/// <summary>Reaps tombstones. Advances no index, because any blocking query that could notice has long since timed out.</summary>
internal static class TombstoneCommands
{
    public static readonly SnapshotTable<ulong> Table = new(
        new SnapshotRecord<DirEntry>(CommandType.Tombstone, "keys", DirEntryCodec.Write, DirEntryCodec.Read, Restore),
        ("tombstone", "tombstones"), static tables => tables.Tombstones,
        static (writer, key, index) => DirEntryCodec.Write(writer, new DirEntry { Key = key.ToArray(), ModifyIndex = index }));

    public static readonly RaftCommand<TombstoneRequest> Command = new(
        CommandType.Tombstone, TombstoneRequestCodec.Write, TombstoneRequestCodec.Read, Apply)
    {
        Metrics = ApplyMetric.PerOperation("fsm.tombstone", TombstoneRequest.Reap),
    };

    /// <summary>Adds a tombstone, or replaces its index.</summary>
    public static void Set(StateEdit edit, ReadOnlySpan<byte> key, ulong index)
    {
        int count = edit.Tombstones.Count;
        edit.Tombstones.Set(key, index);
        if (edit.Tombstones.Count > count) edit.TombstoneKeyBytes += key.Length;
    }

    private static void Restore(StateEdit edit, DirEntry tombstone)
    {
        Set(edit, tombstone.Key, tombstone.ModifyIndex);
        edit.RaiseIndex(IndexNames.Tombstones, tombstone.ModifyIndex);
    }

    private static ApplyError? Apply(StateEdit edit, ulong index, TombstoneRequest request)
    {
        edit.Operation = request.Op;
        if (request.Op != TombstoneRequest.Reap) return new ApplyError($"Invalid Tombstone operation '{request.Op}'");
        var reaped = new List<byte[]>();
        foreach (ByteMapEntry<ulong> tombstone in edit.Tombstones.WithPrefix(default))
        {
            if (tombstone.Value <= request.ReapIndex) reaped.Add(tombstone.Key.ToArray());
        }

        foreach (byte[] key in reaped)
        {
            edit.Tombstones.Remove(key);
            edit.TombstoneKeyBytes -= key.Length;
        }

        return null;
    }
}
