using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Tables;

namespace Consul.Fast.Storage.State;

/// <summary>Declares how the index table is saved and restored.</summary>
internal static class IndexTable
{
    public static readonly SnapshotTable<IndexRow> Table = new(
        new SnapshotRecord<IndexRecord>(
            CommandType.Index, "indexes", IndexRecordCodec.Write, IndexRecordCodec.Read, Restore),
        ("index", "indexes"), static tables => tables.Index,
        static (writer, _, row) => IndexRecordCodec.Write(writer, new IndexRecord(row.Name, row.Value)), static (_, row) => row.Name);

    /// <summary>The separate record in which older servers saved the index of the ACL bootstrap.</summary>
    public static readonly SnapshotRecord<AclBootstrapRecord> LegacyBootstrap = new(
        CommandType.AclBootstrap, "ACL bootstraps", AclBootstrapRecordCodec.Write, AclBootstrapRecordCodec.Read,
        static (edit, record) => edit.SetIndex(IndexNames.TokenBootstrap, record.ModifyIndex));

    private static void Restore(StateEdit edit, IndexRecord record)
    {
        (string peer, string row) = ImportedCatalog.ParseIndexName(record.Key);
        edit.OpenCatalog(peer).SetIndex(row, record.Value);
    }
}

[ConsulStruct]
internal sealed record IndexRecord(string Key, ulong Value);

[ConsulStruct]
internal sealed record AclBootstrapRecord(ulong ModifyIndex);
