using Consul.Fast.Net.MsgPack;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State.Downgrade;

namespace Consul.Fast.Storage.State;

/// <summary>Declares how one type of snapshot record is read. Several tables may share a record type.</summary>
internal interface ISnapshotRecord
{
    CommandType Type { get; }

    /// <summary>Decodes a record and, unless the reader fails, adds it to the tables.</summary>
    /// <returns>The reason the record is rejected, or null.</returns>
    string? Restore(StateEdit edit, ref MsgPackReader reader);

    /// <summary>Removes the fields that are unknown or above the target level, or the whole record if it needs a higher level.</summary>
    ReadOnlySpan<byte> Downgrade(RecordDowngrade downgrade, ReadOnlySpan<byte> record);
}

/// <param name="noun">What downgrade warnings call these records.</param>
/// <param name="restore">Returns the reason the record is rejected, or null.</param>
internal sealed class SnapshotRecord<T>(
    CommandType type, string noun, MsgPackCollections.ItemWriter<T> write, MsgPackCollections.ItemReader<T?> read,
    Func<StateEdit, T, string?> restore) : ISnapshotRecord
    where T : notnull
{
    /// <summary>Declares a record that is never rejected.</summary>
    public SnapshotRecord(
        CommandType type, string noun, MsgPackCollections.ItemWriter<T> write, MsgPackCollections.ItemReader<T?> read,
        Action<StateEdit, T> restore)
        : this(type, noun, write, read, (edit, value) =>
        {
            restore(edit, value);
            return null;
        })
    {
    }

    public CommandType Type => type;

    public string? Restore(StateEdit edit, ref MsgPackReader reader) =>
        read(ref reader) is { } value && !reader.Failed ? restore(edit, value) : null;

    public ReadOnlySpan<byte> Downgrade(RecordDowngrade downgrade, ReadOnlySpan<byte> record) =>
        downgrade.Convert(record, noun, read, write);
}
