using Consul.Fast.Net.MsgPack;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Tables;

namespace Consul.Fast.Storage.State;

/// <summary>Builds a new state from a state stream, record by record.</summary>
internal sealed class SnapshotReader
{
    private readonly StateEdit _edit = new(StateTables.Empty);
    private readonly NewerRecords _newer = new();
    private readonly RegistrationGroup _registrations = new();
    private List<KeyValuePair<ulong, ChunkedOperation>> _chunks = [];
    private readonly KvTableLoader _keys;

    private SnapshotReader(KvTable earlier) => _keys = new KvTableLoader(_edit.Kv, earlier);

    /// <param name="earlier">The state being replaced, with which the result shares unchanged keys.</param>
    /// <exception cref="InvalidDataException">
    /// The stream is damaged or has unsupported records; the message includes the position.
    /// </exception>
    public static RestoredState Read(Stream state, StateTables? earlier = null)
    {
        var reader = new SnapshotReader(earlier?.Kv ?? KvTable.Empty);
        var records = new RecordStream(state);
        reader.ReadHeader(records.ReadObject());
        while (true)
        {
            long position = records.Position;
            if (!records.TryReadByte(out byte type)) break;
            if (reader.ReadRecord((CommandType)type, records.ReadObject(), position) is { } error) throw CreateException(error, position);
        }

        reader.RestoreRegistrations();
        reader._keys.Flush();
        SavedWriteResults.FinishRestore(reader._edit);
        return new RestoredState(reader._edit.Freeze(), reader._chunks, reader._newer.Skipped);
    }

    private static InvalidDataException CreateException(string error, long position) =>
        new($"{error} (record at byte {position} of the state stream)");

    private void ReadHeader(ReadOnlySpan<byte> encoded)
    {
        var reader = new MsgPackReader(encoded);
        _edit.CommandIndex = SnapshotHeaderCodec.Read(ref reader).LastIndex;
        if (reader.Failed) throw new InvalidDataException("the header of the state stream is malformed");
    }

    /// <returns>The error, or null.</returns>
    private string? ReadRecord(CommandType type, ReadOnlySpan<byte> encoded, long position)
    {
        if (type != CommandType.Register) RestoreRegistrations();
        if (type != CommandType.Kvs) _keys.Flush();
        if (_newer.Skips(type, encoded)) return null;
        var reader = new MsgPackReader(encoded);
        string? error = null;
        if (type == CommandType.Kvs) ReadKey(ref reader);
        else if (type == CommandType.Register) ReadRegistration(ref reader, position);
        else if (type == CommandType.ChunkingState) _chunks = ChunkCodec.Read(ref reader);
        else if (StateSchema.Records.TryGetValue(type, out ISnapshotRecord? declared)) error = declared.Restore(_edit, ref reader);
        else return _newer.TrySkip(type, encoded);

        // Discard the recorded changes, because nothing watches rows during a restore.
        _edit.NextBatch();
        return reader.Failed ? $"a record of type {(int)type} cannot be decoded" : error;
    }

    private void ReadRegistration(ref MsgPackReader reader, long position)
    {
        RegisterRequest record = RegisterRequestCodec.Read(ref reader);
        if (reader.Failed) return;
        if (!_registrations.Accepts(record)) RestoreRegistrations();
        _registrations.Add(record, position);
    }

    private void RestoreRegistrations()
    {
        if (_registrations.IsEmpty) return;
        foreach ((RegisterRequest record, long position) in _registrations.TakeOriginals())
        {
            if (HasLostService(record)) _newer.Skip("skipped {count} checks with a zero byte in a name: their services are missing");
            else if (CatalogCommands.Register(_edit, _edit.CommandIndex, record, keepIndexes: true) is { } error)
                throw CreateException(error, position);
            _edit.NextBatch();
        }
    }

    /// <summary>Where names with zero bytes collided, releases up to 0.3.0 could remove a service and keep its check.</summary>
    private bool HasLostService(RegisterRequest record) =>
        record is { Service: null, Check: { ServiceId.Length: > 0 } check }
        && (RegistrationGroup.HasZeroByte(check.Node) || RegistrationGroup.HasZeroByte(check.ServiceId)
            || RegistrationGroup.HasZeroByte(check.CheckId))
        && ServiceWriter.Find(_edit.OpenCatalog(record.PeerName), check.Node, check.ServiceId) is null;

    /// <summary>Restores a key like <see cref="KvCommands.Table"/>, but without copying a leaf for each key.</summary>
    private void ReadKey(ref MsgPackReader reader)
    {
        DirEntryView entry = DirEntryCodec.ReadView(ref reader);
        if (reader.Failed) return;
        _keys.Add(entry);
        KvWriter.LinkRestored(_edit, entry);
    }
}

/// <summary>The contents of a state stream.</summary>
/// <param name="Skipped">Describes the skipped records, one sentence per kind.</param>
internal sealed record RestoredState(
    StateTables Tables, IReadOnlyList<KeyValuePair<ulong, ChunkedOperation>> Chunks, IReadOnlyList<string> Skipped);
