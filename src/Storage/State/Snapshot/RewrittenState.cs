using System.Buffers;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Snapshots;

namespace Consul.Fast.Storage.State;

/// <summary>A state stream whose records are changed or left out as it is read.</summary>
public abstract class RewrittenState(Stream state) : ForwardStream
{
    /// <summary>Records are rewritten in batches of about this size.</summary>
    private const int BatchBytes = 64 * 1024;

    private readonly RecordStream _records = new(state);
    private readonly ArrayBufferWriter<byte> _batch = new();
    private int _consumed;

    /// <summary>The number of rewritten bytes that have been read.</summary>
    public long BytesRead { get; private set; }

    protected Stream Original { get; } = state;

    /// <exception cref="InvalidDataException">The original stream is damaged; the message says where.</exception>
    public override int Read(Span<byte> buffer)
    {
        if (_consumed == _batch.WrittenCount) RewriteNextBatch();
        int count = Math.Min(buffer.Length, _batch.WrittenCount - _consumed);
        _batch.WrittenSpan.Slice(_consumed, count).CopyTo(buffer);
        _consumed += count;
        BytesRead += count;
        return count;
    }

    public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) => new(Read(buffer.Span));

    /// <returns>The record to keep, valid until the next call; empty to leave the record out.</returns>
    protected abstract ReadOnlySpan<byte> Rewrite(CommandType type, ReadOnlySpan<byte> record);

    private void RewriteNextBatch()
    {
        _batch.ResetWrittenCount();
        _consumed = 0;
        bool isHeader = _records.Position == 0;
        if (isHeader) _batch.Write(_records.ReadObject());
        while (_batch.WrittenCount < BatchBytes && _records.TryReadByte(out byte type))
        {
            ReadOnlySpan<byte> record = Rewrite((CommandType)type, _records.ReadObject());
            if (record.IsEmpty) continue;
            _batch.Write([type]);
            _batch.Write(record);
        }
    }
}
