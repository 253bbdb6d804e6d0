using System.Text;
using Consul.Fast.Net.MsgPack;
using Consul.Fast.Storage.Tables;

namespace Consul.Fast.Storage.State;

/// <summary>A table that snapshots contain. Every such table is listed in <see cref="StateSchema"/>.</summary>
internal interface ISnapshotTable
{
    ISnapshotRecord Record { get; }

    void Accept(ISnapshotTableVisitor visitor);
}

/// <summary>Visits snapshot tables, to write, count or compare their rows.</summary>
internal interface ISnapshotTableVisitor
{
    void Visit<T>(SnapshotTable<T> table);
}

/// <summary>Declares how the rows of a table are saved and restored.</summary>
/// <param name="Noun">The user-facing name of a row, singular and plural.</param>
/// <param name="Write">Writes a key and its row as a record.</param>
/// <param name="Name">Returns a row's display name, which is never a secret; null to show the key as text.</param>
/// <param name="IsSecret">The rows contain secrets or private data.</param>
internal sealed record SnapshotTable<T>(
    ISnapshotRecord Record, (string One, string Many) Noun, Func<StateTables, ITable<T>> Rows,
    Action<MsgPackWriter, ReadOnlySpan<byte>, T> Write, Func<ReadOnlySpan<byte>, T, string>? Name = null, bool IsSecret = false)
    : ISnapshotTable
{
    public string GetName(ByteMapEntry<T> row) => Name?.Invoke(row.Key, row.Value) ?? Encoding.UTF8.GetString(row.Key);

    public void Accept(ISnapshotTableVisitor visitor) => visitor.Visit(this);
}
