using System.Buffers;
using Consul.Fast.Net.MsgPack;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Snapshots;

namespace Consul.Fast.Daemon.Server.Leader;

/// <summary>
/// Appends a cluster ID record to a snapshot's state, which overrides the snapshot's own ID because the last record wins. Otherwise,
/// servers that get their state from a restored snapshot would adopt the ID of the cluster where it was taken.
/// </summary>
internal sealed class NamedState(Stream state, string cluster) : ForwardStream
{
    private ReadOnlyMemory<byte> _name = RecordOf(cluster);

    public override int Read(Span<byte> buffer)
    {
        int count = state.Read(buffer);
        return count > 0 ? count : ReadName(buffer);
    }

    public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        int count = await state.ReadAsync(buffer, cancellationToken);
        return count > 0 ? count : ReadName(buffer.Span);
    }

    private int ReadName(Span<byte> buffer)
    {
        int count = Math.Min(buffer.Length, _name.Length);
        _name.Span[..count].CopyTo(buffer);
        _name = _name[count..];
        return count;
    }

    private static byte[] RecordOf(string cluster)
    {
        var output = new ArrayBufferWriter<byte>();
        output.Write([(byte)CommandType.SystemMetadata]);
        // Use the lowest index, so that the record does not wake any blocking query.
        var entry = new SystemMetadataEntry(SystemMetadataEntry.ClusterId, cluster, CreateIndex: 1, ModifyIndex: 1);
        SystemMetadataEntryCodec.Write(new MsgPackWriter(output), entry);
        return output.WrittenSpan.ToArray();
    }
}
