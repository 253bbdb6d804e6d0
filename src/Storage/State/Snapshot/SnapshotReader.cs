using Consul.Fast.Net.MsgPack;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Tables;

namespace Consul.Fast.Storage.State;

/// <summary>Builds a new state from a state stream, record by record.</summary>
internal sealed class SnapshotReader
{
    private readonly StateEdit _edit = new(StateTables.Empty);
    private readonly NewerRecords _newer = new();
    private List<KeyValuePair<ulong, ChunkedOperation>> _chunks = [];
    private ulong _lastIndex;

    private readonly ByteMap<DirEntry> _earlier;

    private SnapshotReader(ByteMap<DirEntry> earlier) => _earlier = earlier;

    /// <param name="earlier">
    /// The state being replaced. It stays in memory until the restore completes, and on a follower or with a backup most keys are
    /// unchanged, so those entries are shared instead of duplicated.
    /// </param>
    /// <exception cref="InvalidDataException">
    /// The stream is damaged or has unsupported records; the message includes the position.
    /// </exception>
    public static RestoredState Read(Stream state, StateTables? earlier = null)
    {
        var reader = new SnapshotReader(earlier?.Kv ?? ByteMap<DirEntry>.Empty);
        var records = new RecordStream(state);
        reader.ReadHeader(records.ReadObject());
        while (true)
        {
            long position = records.Position;
            if (!records.TryReadByte(out byte type)) break;
            if (reader.ReadRecord((CommandType)type, records.ReadObject()) is { } fault)
                throw new InvalidDataException($"{fault} (record at byte {position} of the state stream)");
        }

        WriteResults.FinishRestore(reader._edit);
        return new RestoredState(reader._edit.Freeze(), reader._chunks, reader._newer.Skipped);
    }

    private void ReadHeader(ReadOnlySpan<byte> encoded)
    {
        var reader = new MsgPackReader(encoded);
        int count = reader.ReadMapHeader();
        for (int i = 0; i < count && !reader.Failed; i++)
        {
            if (reader.ReadKey().SequenceEqual("LastIndex"u8)) _lastIndex = reader.ReadUInt64();
            else reader.Skip();
        }

        if (reader.Failed) throw new InvalidDataException("the header of the state stream is malformed");
    }

    /// <returns>The error, or null.</returns>
    private string? ReadRecord(CommandType type, ReadOnlySpan<byte> encoded)
    {
        if (_newer.Skips(type, encoded)) return null;
        var reader = new MsgPackReader(encoded);
        string? fault = null;
        switch (type)
        {
            case CommandType.Register:
                RegisterRequest request = RegisterRequestCodec.Read(ref reader);
                fault = reader.Failed ? null : CatalogCommands.Register(_edit, _lastIndex, request, keepIndexes: true);
                break;
            case CommandType.CoordinateBatch:
                ReadCoordinates(ref reader);
                break;
            case CommandType.Session:
                Restore(ref reader, SessionCodec.Read, SessionWriter.Restore);
                break;
            case CommandType.Kvs:
                ReadKey(ref reader);
                break;
            case CommandType.KvExpiry:
                fault = Restore<KvDeadline>(ref reader, KvDeadlineCodec.Read, KvDeadlines.Restore);
                break;
            case CommandType.Tombstone:
                ReadTombstone(ref reader);
                break;
            case CommandType.KvHistoryRule:
                Restore(ref reader, KvHistoryRuleCodec.Read, KvHistoryCommands.Restore);
                break;
            case CommandType.KvVersion:
                fault = Restore<KvHistoryRecord>(ref reader, KvHistoryRecordCodec.Read, KvHistoryWriter.Restore);
                break;
            case CommandType.SystemMetadata:
                Restore(ref reader, SystemMetadataEntryCodec.Read, SystemMetadataCommands.Restore);
                break;
            case CommandType.Index:
                ReadIndexRow(ref reader);
                break;
            case CommandType.AclBootstrap:
                ReadBootstrap(ref reader);
                break;
            case CommandType.PreparedQuery:
                Restore(ref reader, PreparedQueryCodec.Read, QueryCommands.Restore);
                break;
            case CommandType.AclLegacy or CommandType.AclTokenSet or CommandType.AclPolicySet or CommandType.AclRoleSet
                or CommandType.AclBindingRuleSet or CommandType.AclAuthMethodSet:
                fault = ReadAcl(type, ref reader);
                break;
            case CommandType.WriteResult:
                Restore(ref reader, WriteResultCodec.Read, WriteResults.Restore);
                break;
            case CommandType.Autopilot:
                _edit.Autopilot = AutopilotConfigurationCodec.Read(ref reader);
                break;
            case CommandType.ChunkingState:
                _chunks = ChunkCodec.Read(ref reader);
                break;
            default:
                if (!ReadMeshRecord(type, ref reader, ref fault)) return _newer.TrySkip(type, encoded);
                break;
        }

        // Discard the recorded changes, because nothing watches rows during a restore.
        _edit.NextBatch();
        return reader.Failed ? $"a record of type {(int)type} cannot be decoded" : fault;
    }

    private string? ReadAcl(CommandType type, ref MsgPackReader reader)
    {
        switch (type)
        {
            case CommandType.AclLegacy:
                return Restore(ref reader, LegacyAclCodec.Read, LegacyAclCommands.Restore);
            case CommandType.AclTokenSet:
                return Restore(ref reader, AclTokenCodec.Read, AclTokenWriter.Insert);
            case CommandType.AclPolicySet:
                Restore(ref reader, AclPolicyCodec.Read, AclPolicyWriter.Insert);
                return null;
            case CommandType.AclRoleSet:
                Restore(ref reader, AclRoleCodec.Read, AclPolicyWriter.Insert);
                return null;
            case CommandType.AclBindingRuleSet:
                Restore(ref reader, AclBindingRuleCodec.Read, AclLoginWriter.Insert);
                return null;
            default:
                Restore(ref reader, AclAuthMethodCodec.Read, AclLoginWriter.Insert);
                return null;
        }
    }

    /// <returns>False if the type is not a mesh record.</returns>
    private bool ReadMeshRecord(CommandType type, ref MsgPackReader reader, ref string? fault)
    {
        switch (type)
        {
            case CommandType.Intention:
                Restore(ref reader, IntentionCodec.Read, LegacyIntentions.Restore);
                break;
            case CommandType.ConnectCa:
                Restore(ref reader, CARootCodec.Read, ConnectCaCommands.Restore);
                break;
            case CommandType.ConnectCaProviderState:
                Restore(ref reader, CAConsulProviderStateCodec.Read, ConnectCaCommands.Restore);
                break;
            case CommandType.ConnectCaConfig:
                Restore(ref reader, CAConfigurationCodec.Read, ConnectCaCommands.Restore);
                break;
            case CommandType.ConfigEntry:
                if (ConfigEntryRequestCodec.Read(ref reader) is { Entry: var entry }) fault = ConfigEntryWriter.Restore(_edit, entry);
                break;
            case CommandType.ServiceVirtualIp:
                fault = Restore<ServiceVirtualIp>(ref reader, ServiceVirtualIpCodec.Read, VirtualIpPool.Restore);
                break;
            case CommandType.FreeVirtualIp:
                fault = Restore<FreeVirtualIp>(ref reader, FreeVirtualIpCodec.Read, VirtualIpPool.Restore);
                break;
            case CommandType.FederationState:
                Restore(ref reader, FederationStateRequestCodec.Read, FederationCommands.Restore);
                break;
            default:
                return false;
        }

        return true;
    }

    private void Restore<T>(ref MsgPackReader reader, MsgPackCollections.ItemReader<T> read, Action<StateEdit, T> restore)
    {
        T record = read(ref reader);
        if (!reader.Failed) restore(_edit, record);
    }

    private string? Restore<T>(ref MsgPackReader reader, MsgPackCollections.ItemReader<T> read, Func<StateEdit, T, string?> restore)
    {
        T record = read(ref reader);
        return reader.Failed ? null : restore(_edit, record);
    }

    private void ReadKey(ref MsgPackReader reader)
    {
        DirEntryView entry = DirEntryCodec.ReadView(ref reader);
        if (reader.Failed) return;
        DirEntry? earlier = _earlier.Count == 0 ? null : _earlier.Get(entry.Key);
        KvWriter.Restore(_edit, earlier is not null && entry.IsSame(earlier) ? earlier : entry.ToEntry());
    }

    private void ReadCoordinates(ref MsgPackReader reader)
    {
        Coordinate[]? batch = MsgPackCollections.ReadList(ref reader, CoordinateCodec.Read);
        foreach (Coordinate coordinate in batch ?? [])
        {
            // Old servers did not validate coordinates.
            if (coordinate.Point.IsValid) CoordinateCommands.Store(_edit, coordinate);
        }

        if (!reader.Failed) _edit.RaiseIndex(IndexNames.Coordinates, _lastIndex);
    }

    private void ReadTombstone(ref MsgPackReader reader)
    {
        DirEntryView tombstone = DirEntryCodec.ReadView(ref reader);
        if (reader.Failed) return;
        _edit.Tombstones.Set(tombstone.Key.ToArray(), tombstone.ModifyIndex);
        _edit.RaiseIndex(IndexNames.Tombstones, tombstone.ModifyIndex);
    }

    private void ReadIndexRow(ref MsgPackReader reader)
    {
        string name = "";
        ulong value = 0;
        int count = reader.ReadMapHeader();
        for (int i = 0; i < count && !reader.Failed; i++)
        {
            ReadOnlySpan<byte> key = reader.ReadKey();
            if (key.SequenceEqual("Key"u8)) name = reader.ReadString();
            else if (key.SequenceEqual("Value"u8)) value = reader.ReadUInt64();
            else reader.Skip();
        }

        if (!reader.Failed) _edit.SetIndex(name, value);
    }

    /// <summary>Reads the separate ACL bootstrap record that older servers wrote.</summary>
    private void ReadBootstrap(ref MsgPackReader reader)
    {
        ulong modifyIndex = 0;
        int count = reader.ReadMapHeader();
        for (int i = 0; i < count && !reader.Failed; i++)
        {
            if (reader.ReadKey().SequenceEqual("ModifyIndex"u8)) modifyIndex = reader.ReadUInt64();
            else reader.Skip();
        }

        if (!reader.Failed) _edit.SetIndex(IndexNames.TokenBootstrap, modifyIndex);
    }
}

/// <summary>The contents of a state stream.</summary>
/// <param name="Skipped">Describes the skipped records, one sentence per kind.</param>
internal sealed record RestoredState(
    StateTables Tables, IReadOnlyList<KeyValuePair<ulong, ChunkedOperation>> Chunks, IReadOnlyList<string> Skipped);
