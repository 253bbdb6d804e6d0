using FASTER.core;

namespace Consul.Fast.Storage.Log;

/// <summary>The tail of the log: where the next batch is written and the frame it chains to.</summary>
/// <param name="Address">Address just past the last durable batch.</param>
/// <param name="Link">Checksum of the last durable frame; 0 in an empty log.</param>
/// <param name="Batch">Number of the last durable batch; 0 in an empty log.</param>
internal readonly record struct LogTail(long Address, uint Link, ulong Batch);

/// <summary>
/// Appends batches through a <see cref="FasterLog"/>: FASTER lays out the frames in its pages and passes the pages to the device, and this
/// class syncs them. Used only by the log writer.
/// </summary>
/// <remarks>
/// FASTER's own commit records (<c>FastCommitMode</c>) are disabled: frames already delimit and checksum each batch, and omitting the
/// records makes commits smaller and leaves recovery only one kind of record to parse.
/// </remarks>
internal sealed class BatchWriter : IDisposable
{
    /// <summary>FASTER holds the current page and the next one in memory.</summary>
    private const int Pages = 2;

    private readonly SegmentFiles _files;
    private readonly LogGeometry _geometry;
    private readonly uint _salt;
    private readonly DurableMark _mark;
    private SegmentDevice? _device;
    private FasterLog? _log;
    private long _abandoned = -1;

    public BatchWriter(SegmentFiles files, LogGeometry geometry, uint salt, LogTail tail, DurableMark mark)
    {
        _mark = mark;
        _files = files;
        _geometry = geometry;
        _salt = salt;
        Tail = tail;
    }

    public LogTail Tail { get; private set; }

    /// <summary>Writes and syncs a batch. On failure, the log's tail is unchanged.</summary>
    /// <returns>Address of the batch.</returns>
    /// <exception cref="IOException">The batch is not durable.</exception>
    public long Write(ReadOnlyMemory<byte> payload)
    {
        try
        {
            _mark.Advance(Tail.Batch);
            _log ??= OpenAt(Tail.Address);
            var batch = _geometry.NextFrame(Tail.Address);
            var link = WriteFrames(batch, payload);
            _log.Commit();
            if (_log.FlushedUntilAddress < _log.TailAddress) throw new InvalidOperationException("FASTER left part of a commit unwritten");
            if (_device!.Failure is { } failure) throw new IOException($"cannot write the raft log: {failure.Message}", failure);
            _files.WriteAhead(Tail.Address, _log.TailAddress);
            _files.Sync();
            Tail = new LogTail(_log.TailAddress, link, Tail.Batch + 1);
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
        _log?.Dispose();
        TryErase();
    }

    private uint WriteFrames(long batch, ReadOnlyMemory<byte> payload)
    {
        var link = Tail.Link;
        var address = batch;
        for (var part = 0; payload.Length > 0; part++)
        {
            var piece = payload[..Math.Min(payload.Length, _geometry.Capacity(address))];
            payload = payload[piece.Length..];
            var frame = LogFrame.Seal(_salt, link, Tail.Batch + 1, part, payload.Length == 0, piece.Span);
            var placed = _log!.Enqueue(new FrameEntry(frame, piece));
            if (placed != address) throw new InvalidOperationException($"FASTER placed a frame at {placed}, expected {address}");
            link = frame.Crc;
            address = LogGeometry.FrameEnd(address, piece.Length);
        }
        return link;
    }

    private FasterLog OpenAt(long address)
    {
        _device = new SegmentDevice(_files);
        using var settings = new FasterLogSettings
        {
            LogDevice = _device,
            LogCommitManager = new NoCommitFiles(),
            PageSize = _geometry.PageSize,
            MemorySize = Pages * _geometry.PageSize,
            SegmentSize = _files.Size,
            TryRecoverLatest = false,
        };
        var log = new FasterLog(settings);
        if (address > LogGeometry.FirstAddress) log.Initialize(address, address);
        return log;
    }

    /// <summary>Rolls the log back to its durable tail. FASTER cannot remove frames, so the next write reopens it.</summary>
    private void Abandon()
    {
        _log?.Dispose();
        _log = null;
        _device = null;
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
            var number = (int)(_abandoned / _files.Size);
            if (_files.Exists(number))
            {
                _files.Write(number, _abandoned % _files.Size, stackalloc byte[LogGeometry.Overhead]);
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
