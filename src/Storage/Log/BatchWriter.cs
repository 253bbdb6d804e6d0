using System.Buffers;

namespace Consul.Fast.Storage.Log;

/// <summary>The tail of the log: where the next batch is written and the frame it chains to.</summary>
/// <param name="Address">Address just past the last batch.</param>
/// <param name="Link">Checksum of the last frame; 0 in an empty log.</param>
/// <param name="Batch">Number of the last batch; 0 in an empty log.</param>
internal readonly record struct LogTail(long Address, uint Link, ulong Batch);

/// <summary>Makes the Raft log's batches durable, and erases a batch that failed. Used only by the log writer.</summary>
internal sealed class BatchWriter : IDisposable
{
    private readonly SegmentFiles _files;
    private readonly LogGeometry _geometry;
    private readonly uint _salt;
    private readonly DurableMark _mark;
    private FrameWriter? _frames;
    private long _abandoned = -1;

    public BatchWriter(SegmentFiles files, LogGeometry geometry, uint salt, LogTail tail, DurableMark mark)
    {
        _mark = mark;
        _files = files;
        _geometry = geometry;
        _salt = salt;
        Tail = tail;
    }

    /// <summary>The end of the last durable batch.</summary>
    public LogTail Tail { get; private set; }

    /// <summary>Writes and syncs a batch. On failure, the log's tail is unchanged.</summary>
    /// <returns>Address of the batch.</returns>
    /// <exception cref="IOException">The batch is not durable.</exception>
    public long Write(ReadOnlySequence<byte> payload)
    {
        try
        {
            _mark.Advance(Tail.Batch);
            _frames ??= new FrameWriter(_files, _geometry, _files.Size, _salt, Tail);
            var batch = _geometry.NextFrame(Tail.Address);
            if (_frames.Write(Tail.Batch + 1, payload) is { } failure)
                throw new IOException($"cannot write the raft log: {failure.Message}", failure);
            _files.WriteAhead(Tail.Address, _frames.Tail.Address);
            _files.Sync();
            Tail = _frames.Tail;
            _abandoned = -1;
            return batch;
        }
        catch
        {
            Abandon();
            throw;
        }
    }

    /// <summary>
    /// Closes the writer and retries erasing a failed batch, so that the batch is not recovered when the log is reopened.
    /// </summary>
    public void Dispose()
    {
        _frames?.Dispose();
        TryErase();
    }

    /// <summary>Rolls the log back to its durable tail. FASTER cannot remove frames, so the next write reopens it.</summary>
    private void Abandon()
    {
        _frames?.Dispose();
        _frames = null;
        _files.ForgetUnsynced();
        _abandoned = _geometry.NextFrame(Tail.Address);
        TryErase();
    }

    /// <summary>Overwrites the header of an abandoned batch, in case the process exits before the next batch overwrites it.</summary>
    private void TryErase()
    {
        if (_abandoned < 0) return;
        try
        {
            if (_files.Exists((int)(_abandoned / _files.Size)))
            {
                _files.Write(_abandoned, stackalloc byte[LogGeometry.Overhead]);
                _files.Sync();
            }
            _abandoned = -1;
        }
        catch (IOException)
        {
            // The disk is still failing. The original error was already reported; the next batch or Dispose retries.
            _files.ForgetUnsynced();
        }
    }
}
