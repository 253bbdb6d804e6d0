using System.Buffers;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Net.MsgPack;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Tables;

namespace Consul.Fast.Storage.Inspection;

/// <summary>The differences between two states, record by record in snapshot order.</summary>
public sealed class StateComparison
{
    private readonly List<StateDifference> _shown = [];
    private readonly bool _ignoreIndexes;
    private readonly int _limit;

    private StateComparison(bool ignoreIndexes, int limit) => (_ignoreIndexes, _limit) = (ignoreIndexes, limit);

    /// <summary>The number of records that differ.</summary>
    public long Count { get; private set; }

    /// <summary>The first differences, up to the limit.</summary>
    public IReadOnlyList<StateDifference> Shown => _shown;

    /// <param name="ignoreIndexes">Compares contents only, ignoring Raft indexes.</param>
    /// <param name="limit">The maximum number of differences to describe.</param>
    public static StateComparison Compare(ScratchState first, ScratchState second, bool ignoreIndexes = false, int limit = int.MaxValue)
    {
        ArgumentNullException.ThrowIfNull(first);
        ArgumentNullException.ThrowIfNull(second);
        var comparison = new StateComparison(ignoreIndexes, limit);
        var tables = new TableComparer(comparison, first.Tables, second.Tables);
        foreach (ISnapshotTable table in StateSchema.AllTables) table.Accept(tables);
        foreach (string peer in first.Imports.Keys.Union(second.Imports.Keys).Order(StringComparer.Ordinal))
        {
            var imports = new TableComparer(comparison, first.GetImports(peer), second.GetImports(peer), $" of peer {peer}");
            foreach (ISnapshotTable table in StateSchema.CatalogTables.Append(IndexTable.Table)) table.Accept(imports);
        }

        if (!Encode(first.Chunks, ChunkCodec.Write).SequenceEqual(Encode(second.Chunks, ChunkCodec.Write)))
            comparison.Add(new StateDifference("unfinished large writes", DifferenceKind.Changed, []));
        return comparison;
    }

    private static byte[] Encode<T>(T value, MsgPackCollections.ItemWriter<T> write)
    {
        var output = new ArrayBufferWriter<byte>();
        write(new MsgPackWriter(output), value);
        return output.WrittenSpan.ToArray();
    }

    private void Add(StateDifference difference)
    {
        Count++;
        if (_shown.Count < _limit) _shown.Add(difference);
    }

    /// <param name="owner">Follows the name of each record.</param>
    private sealed class TableComparer(StateComparison result, StateTables first, StateTables second, string owner = "")
        : ISnapshotTableVisitor
    {
        public void Visit<T>(SnapshotTable<T> table)
        {
            // Tombstones and table indexes only record when something was written.
            if (result._ignoreIndexes && table.Record.Type is CommandType.Index or CommandType.Tombstone) return;
            using IEnumerator<ByteMapEntry<T>> left = table.Rows(first).Enumerate().GetEnumerator();
            using IEnumerator<ByteMapEntry<T>> right = table.Rows(second).Enumerate().GetEnumerator();
            bool hasLeft = left.MoveNext(), hasRight = right.MoveNext();
            while (hasLeft || hasRight)
            {
                int order = !hasRight ? -1 : !hasLeft ? 1 : left.Current.Key.SequenceCompareTo(right.Current.Key);
                if (order < 0) Add(table, left.Current, DifferenceKind.OnlyInFirst, []);
                else if (order > 0) Add(table, right.Current, DifferenceKind.OnlyInSecond, []);
                else Compare(table, left.Current, right.Current);
                if (order <= 0) hasLeft = left.MoveNext();
                if (order >= 0) hasRight = right.MoveNext();
            }
        }

        private void Compare<T>(SnapshotTable<T> table, ByteMapEntry<T> left, ByteMapEntry<T> right)
        {
            byte[] one = Encode(left, (writer, row) => table.Write(writer, row.Key, row.Value));
            byte[] other = Encode(right, (writer, row) => table.Write(writer, row.Key, row.Value));
            if (one.AsSpan().SequenceEqual(other)) return;
            List<string> fields = RecordFields.Compare(
                ProtobufRecords.ToMsgPack(table.Record.Type, one, hidesSecrets: false),
                ProtobufRecords.ToMsgPack(table.Record.Type, other, hidesSecrets: false), table.IsSecret, result._ignoreIndexes);
            if (fields.Count > 0) Add(table, left, DifferenceKind.Changed, fields);
        }

        private void Add<T>(SnapshotTable<T> table, ByteMapEntry<T> row, DifferenceKind kind, IReadOnlyList<string> fields)
        {
            // The restore marker records only when something was written.
            if (result._ignoreIndexes && row.Value is SystemMetadataEntry { Key: SystemMetadataEntry.LastRestore }) return;
            string name = table.GetName(row);
            string record = name.Length == 0 ? table.Noun.One : $"{table.Noun.One} {GoText.Quote(name)}";
            result.Add(new StateDifference(record + owner, kind, fields));
        }
    }
}

/// <summary>A record that differs between the two states.</summary>
/// <param name="Record">The record's type and name.</param>
/// <param name="Fields">The differing fields, if the record exists in both states.</param>
public sealed record StateDifference(string Record, DifferenceKind Kind, IReadOnlyList<string> Fields);

public enum DifferenceKind
{
    OnlyInFirst,
    OnlyInSecond,
    Changed,
}
