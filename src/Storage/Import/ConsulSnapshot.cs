using System.Buffers.Binary;
using System.Globalization;
using System.Text.Json;
using Consul.Fast.Consensus;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Import.Core;
using Consul.Fast.Storage.Snapshots;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.State.Downgrade;

namespace Consul.Fast.Storage.Import;

/// <summary>A snapshot in Consul's Raft directory. All members throw <see cref="InvalidDataException"/> for damage.</summary>
internal sealed record ConsulSnapshot(string StateFile, SnapshotMeta Meta, ulong Checksum)
{
    /// <summary>Returns null if there is none. An older snapshot never replaces a damaged one: a restore may lie between.</summary>
    public static ConsulSnapshot? FindLatest(string raftDirectory)
    {
        string directory = Path.Combine(raftDirectory, FileSnapshotStore.DirectoryName);
        string[] paths = Directory.Exists(directory) ? Directory.GetDirectories(directory) : [];
        // Consul deletes an old snapshot file by file, so a crash can leave its directory without the metadata.
        ConsulSnapshot[] snapshots =
        [
            .. paths.Where(static path => FileSnapshotStore.IsId(Path.GetFileName(path))).OrderByDescending(ParseName)
                .Where(static (path, age) => age == 0 || File.Exists(Path.Combine(path, FileSnapshotStore.MetaFile))).Select(Read),
        ];
        return snapshots.FirstOrDefault();
    }

    public void Verify(CancellationToken cancellation)
    {
        using FileStream state = File.OpenRead(StateFile);
        byte[] block = new byte[64 * 1024];
        ulong crc = 0;
        while (state.Read(block) is > 0 and var count)
        {
            cancellation.ThrowIfCancellationRequested();
            crc = Crc64Xz.Compute(block.AsSpan(0, count), crc);
        }

        if (crc != Checksum) throw new InvalidDataException($"{StateFile} is damaged: it fails its checksum");
    }

    /// <summary>Reads only as far as the registrations, which Consul writes together and before the keys.</summary>
    public void FindVersions(ServerVersions versions)
    {
        using FileStream state = File.OpenRead(StateFile);
        var records = new RecordStream(state);
        _ = records.ReadObject();
        while (records.TryReadByte(out byte type) && (CommandType)type != CommandType.Kvs)
            versions.Observe((CommandType)type, records.ReadObject(), index: null);
    }

    /// <summary>Converts the state as a restore does, so that an unknown field cannot vanish without restricting its record.</summary>
    public RestoredState Restore(ISet<string> warnings)
    {
        using FileStream state = File.OpenRead(StateFile);
        using var converted = new DowngradedState(state);
        RestoredState restored = SnapshotReader.Read(converted);
        warnings.UnionWith(converted.Warnings);
        return restored;
    }

    private static (ulong Term, ulong Index, ulong Time) ParseName(string directory)
    {
        ulong[] parts = [.. Path.GetFileName(directory).Split('-').Select(static part => ulong.Parse(part, CultureInfo.InvariantCulture))];
        return (parts[0], parts[1], parts[2]);
    }

    private static ConsulSnapshot Read(string directory)
    {
        string path = Path.Combine(directory, FileSnapshotStore.MetaFile);
        byte[] json = File.ReadAllBytes(path);
        try
        {
            SnapshotMeta meta = SnapshotMetaJson.Decode(json);
            // The metadata has no checksum, but the directory's name repeats the position.
            string prefix = FormattableString.Invariant($"{meta.Term}-{meta.Index}-");
            if (!Path.GetFileName(directory).StartsWith(prefix, StringComparison.Ordinal))
                throw new InvalidDataException("its term and index are not those in the directory's name");
            using var document = JsonDocument.Parse(json);
            return document.RootElement.TryGetProperty("CRC", out JsonElement crc) && crc.ValueKind == JsonValueKind.String
                && crc.TryGetBytesFromBase64(out byte[]? bytes) && bytes.Length == sizeof(ulong)
                ? new(Path.Combine(directory, SavedState.PlainStateFile), meta, BinaryPrimitives.ReadUInt64BigEndian(bytes))
                : throw new InvalidDataException("it has no checksum");
        }
        catch (InvalidDataException ex)
        {
            throw new InvalidDataException($"{path} is damaged: {ex.Message}", ex);
        }
    }
}
