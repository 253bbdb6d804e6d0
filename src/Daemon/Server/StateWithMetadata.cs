using System.Buffers;
using System.Globalization;
using Consul.Fast.Net.MsgPack;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Snapshots;

namespace Consul.Fast.Daemon.Server;

/// <summary>Appends system metadata to a snapshot's state. It overrides the snapshot's own entries, because the last record wins.</summary>
/// <param name="state">The original stream. The caller disposes it.</param>
/// <param name="entries">Enumerated once, when the original stream has ended.</param>
/// <param name="writeRecords">Writes further records at that time; null for none.</param>
internal sealed class StateWithMetadata(
    Stream state, IEnumerable<SystemMetadataEntry> entries, Action<IBufferWriter<byte>>? writeRecords = null) : ForwardStream
{
    private ReadOnlyMemory<byte>? _records;

    /// <summary>Creates an entry with the lowest index, so that it does not wake any blocking query.</summary>
    public static SystemMetadataEntry CreateEntry(string key, string value) => new(key, value, CreateIndex: 1, ModifyIndex: 1);

    /// <summary>Returns the entry for a state level, or none for level 0.</summary>
    public static IEnumerable<SystemMetadataEntry> CreateLevelEntries(Func<int> getLevel)
    {
        int level = getLevel();
        if (level > 0) yield return CreateEntry(SystemMetadataEntry.StateLevel, level.ToString(CultureInfo.InvariantCulture));
    }

    public override int Read(Span<byte> buffer)
    {
        int count = state.Read(buffer);
        return count > 0 ? count : ReadRecords(buffer);
    }

    public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        int count = await state.ReadAsync(buffer, cancellationToken);
        return count > 0 ? count : ReadRecords(buffer.Span);
    }

    private int ReadRecords(Span<byte> buffer)
    {
        ReadOnlyMemory<byte> records = _records ?? Encode();
        int count = Math.Min(buffer.Length, records.Length);
        records.Span[..count].CopyTo(buffer);
        _records = records[count..];
        return count;
    }

    private byte[] Encode()
    {
        var output = new ArrayBufferWriter<byte>();
        foreach (SystemMetadataEntry entry in entries)
        {
            output.Write([(byte)CommandType.SystemMetadata]);
            SystemMetadataEntryCodec.Write(new MsgPackWriter(output), entry);
        }

        writeRecords?.Invoke(output);
        return output.WrittenSpan.ToArray();
    }
}
