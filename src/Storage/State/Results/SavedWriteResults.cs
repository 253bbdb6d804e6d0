using System.Buffers.Binary;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Tables;

namespace Consul.Fast.Storage.State;

/// <summary>
/// The rows of <see cref="WriteResults"/> in a snapshot, oldest first. Immutable. The tables declared here hold rows only while a snapshot
/// is restored or inspected. They are empty in a published state, because a new version of a table for each write would cost too much.
/// </summary>
/// <param name="Keyed">The results of writes with an idempotency key.</param>
/// <param name="Automatic">The results of writes with an ID that an agent generated.</param>
/// <param name="Retried">
/// The results of writes that an agent retried. They are retained as long as keys, because an earlier attempt may still be on its way, for
/// example in the socket of a paused server.
/// </param>
internal sealed record SavedWriteResults(
    IEnumerable<WriteResult> Keyed, IEnumerable<WriteResult> Automatic, IEnumerable<WriteResult> Retried)
{
    private static readonly SnapshotRecord<WriteResult> s_record =
        new(CommandType.WriteResult, "write results", WriteResultCodec.Write, WriteResultCodec.Read, Restore);

    public static readonly SavedTable<WriteResult> KeyedTable = DeclareTable("idempotency key", "idempotency keys");
    public static readonly SavedTable<WriteResult> AutomaticTable = DeclareTable("write result", "write results");
    public static readonly SavedTable<WriteResult> RetriedTable = DeclareTable("result of a retry", "results of retries");

    /// <summary>
    /// Completes a restore. Below <see cref="WriteId.OwnerLevel"/>, this drops the fields that a server of that level does not know, so
    /// that all servers hold the same rows when the level rises.
    /// </summary>
    public static void FinishRestore(StateEdit edit)
    {
        if (SystemMetadataCommands.GetLevel(edit) >= WriteId.OwnerLevel) return;
        foreach (GenericTable<WriteResult> table in (ReadOnlySpan<GenericTable<WriteResult>>)[KeyedTable, AutomaticTable, RetriedTable])
        {
            foreach (ByteMapEntry<WriteResult> row in edit.Rows(table).Freeze().All())
            {
                if (row.Value.HasOwnerFields) Restore(edit, row.Value.WithoutOwnerFields());
            }
        }
    }

    /// <summary>Moves the results out of restored tables.</summary>
    public static (StateTables Remaining, SavedWriteResults Results) Extract(StateTables restored)
    {
        GenericTables tables = restored.Generic;
        var results = new SavedWriteResults(Take(KeyedTable), Take(AutomaticTable), Take(RetriedTable));
        return (restored with { Generic = tables }, results);

        List<WriteResult> Take(GenericTable<WriteResult> table)
        {
            var rows = new List<WriteResult>(tables.Get(table).Count);
            foreach (ByteMapEntry<WriteResult> row in tables.Get(table).All()) rows.Add(row.Value);
            tables = tables.With(table.Ordinal, ByteMap<WriteResult>.Empty);
            return rows;
        }
    }

    /// <summary>Returns the rows that a snapshot contains for a table, or null if it is not a table of results.</summary>
    public IEnumerable<WriteResult>? FindRows(ISnapshotTable table) =>
        table == KeyedTable ? Keyed : table == AutomaticTable ? Automatic : table == RetriedTable ? Retried : null;

    private static void Restore(StateEdit edit, WriteResult row)
    {
        byte[] key = new byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64BigEndian(key, row.Sequence);
        edit.Rows(row.Fingerprint != 0 ? KeyedTable : row.IsRetried ? RetriedTable : AutomaticTable).Set(key, row);
    }

    private static SavedTable<WriteResult> DeclareTable(string one, string many) => new(
        s_record, (one, many), static (writer, _, row) => WriteResultCodec.Write(writer, row),
        static (key, _) => Convert.ToHexStringLower(key), isSecret: true);
}
