using Consul.Fast.Net.MsgPack;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Tables;

namespace Consul.Fast.Storage.State;

/// <summary>A rarely written table that snapshots contain. For the parameters, see <see cref="SnapshotTable{T}"/>.</summary>
internal sealed class SavedTable<TRow> : GenericTable<TRow>, ISnapshotTable
    where TRow : notnull
{
    private readonly SnapshotTable<TRow> _saved;

    /// <summary>Declares a table whose rows are its records, and are never rejected.</summary>
    public SavedTable(
        CommandType type, (string One, string Many) noun, MsgPackCollections.ItemWriter<TRow> write,
        MsgPackCollections.ItemReader<TRow> read, Action<StateEdit, TRow> restore, Func<ReadOnlySpan<byte>, TRow, string> name,
        bool isSecret = false)
        : this(new SnapshotRecord<TRow>(type, noun.Many, write, read, restore), noun, (w, _, row) => write(w, row), name, isSecret)
    {
    }

    /// <summary>Declares a table whose rows are its records, and may be rejected.</summary>
    public SavedTable(
        CommandType type, (string One, string Many) noun, MsgPackCollections.ItemWriter<TRow> write,
        MsgPackCollections.ItemReader<TRow> read, Func<StateEdit, TRow, string?> restore, Func<ReadOnlySpan<byte>, TRow, string> name,
        bool isSecret = false)
        : this(new SnapshotRecord<TRow>(type, noun.Many, write, read, restore), noun, (w, _, row) => write(w, row), name, isSecret)
    {
    }

    /// <summary>Declares a table whose records differ from its rows, or share their type with another table.</summary>
    public SavedTable(
        ISnapshotRecord record, (string One, string Many) noun, Action<MsgPackWriter, ReadOnlySpan<byte>, TRow> write,
        Func<ReadOnlySpan<byte>, TRow, string>? name = null, bool isSecret = false) =>
        _saved = new(record, noun, tables => tables.Generic.Get(this), write, name, isSecret);

    public ISnapshotRecord Record => _saved.Record;

    public void Accept(ISnapshotTableVisitor visitor) => visitor.Visit(_saved);
}
