using System.Buffers;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Snapshots;

namespace Consul.Fast.Storage.State.Downgrade;

/// <summary>
/// A state stream without the records and fields that are unknown or above a state level, and without the entries that describe the
/// snapshot's cluster rather than its content, such as the cluster's own level.
/// </summary>
/// <remarks>
/// The leader reads a user's snapshot through this stream before Raft stores it, so every follower receives the converted records and
/// restores the same state, whichever version it runs. The state machine must not convert records itself: a snapshot that another
/// version's leader sends would then give different states on different servers.
/// </remarks>
/// <param name="state">The original stream. The caller disposes it.</param>
/// <param name="level">The highest state level to keep.</param>
/// <param name="observer">Receives each record that is kept, except keys and indexes, which are not decoded.</param>
public sealed class DowngradedState(Stream state, int level = StateFeature.SupportedLevel, Action<object>? observer = null) : ForwardStream
{
    /// <summary>Records are converted in batches of about this size.</summary>
    private const int BatchBytes = 64 * 1024;

    private readonly RecordStream _records = new(state);
    private readonly RecordDowngrade _downgrade = new(level, observer);
    private readonly ArrayBufferWriter<byte> _batch = new();
    private int _consumed;

    /// <summary>Describes everything that was dropped or changed. Complete once the stream has been read to its end.</summary>
    public IReadOnlyList<string> Warnings => _downgrade.Warnings;

    /// <summary>The level of the content that was kept. Complete once the stream has been read to its end.</summary>
    public SnapshotLevel Level => _downgrade.Level;

    /// <summary>The <see cref="WriteResults.Clock"/> of the converted state. Complete once the stream has been read to its end.</summary>
    public long ResultClock => _downgrade.ResultClock;

    /// <summary>The number of converted bytes that have been read.</summary>
    public long BytesRead { get; private set; }

    /// <exception cref="InvalidDataException">The original stream is damaged; the message says where.</exception>
    public override int Read(Span<byte> buffer)
    {
        if (_consumed == _batch.WrittenCount) ConvertNextBatch();
        int count = Math.Min(buffer.Length, _batch.WrittenCount - _consumed);
        _batch.WrittenSpan.Slice(_consumed, count).CopyTo(buffer);
        _consumed += count;
        BytesRead += count;
        return count;
    }

    public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) => new(Read(buffer.Span));

    private void ConvertNextBatch()
    {
        _batch.ResetWrittenCount();
        _consumed = 0;
        bool isHeader = _records.Position == 0;
        if (isHeader) _batch.Write(_records.ReadObject());
        while (_batch.WrittenCount < BatchBytes && _records.TryReadByte(out byte type))
        {
            ReadOnlySpan<byte> record = _downgrade.Apply((CommandType)type, _records.ReadObject());
            if (record.IsEmpty) continue;
            _batch.Write([type]);
            _batch.Write(record);
        }
    }
}
