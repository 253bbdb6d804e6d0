using System.Buffers;
using FASTER.core;

namespace Consul.Fast.Storage.Log;

/// <summary>
/// Appends batches of chained frames to a <see cref="FasterLog"/>, which lays them out in its pages and passes them to a
/// <see cref="LogDevice"/> on the calling thread. The caller syncs the files. Not thread safe.
/// </summary>
/// <remarks>
/// FASTER's own commit records (<c>FastCommitMode</c>) are disabled: frames already delimit and checksum each batch, and omitting the
/// records makes commits smaller and leaves readers only one kind of record to parse.
/// </remarks>
internal sealed class FrameWriter : IDisposable
{
    /// <summary>FASTER holds the current page and the next one in memory.</summary>
    private const int Pages = 2;

    private readonly LogGeometry _geometry;
    private readonly uint _salt;
    private readonly LogDevice _device;
    private readonly FasterLog _log;
    private FasterLogScanIterator? _unwritten;
    private bool _isDisposed;

    /// <param name="segmentSize">A multiple of the page size, and a power of two.</param>
    /// <param name="tail">The end of the existing frames.</param>
    public FrameWriter(ILogFiles files, LogGeometry geometry, long segmentSize, uint salt, LogTail tail)
    {
        _geometry = geometry;
        _salt = salt;
        _device = new LogDevice(files, tail.Address);
        using var settings = new FasterLogSettings
        {
            LogDevice = _device,
            LogCommitManager = new NoCommitFiles(),
            PageSize = geometry.PageSize,
            MemorySize = Pages * geometry.PageSize,
            SegmentSize = segmentSize,
            TryRecoverLatest = false,
            AutoRefreshSafeTailAddress = true,
        };
        _log = new FasterLog(settings);
        if (tail.Address > LogGeometry.FirstAddress) _log.Initialize(tail.Address, tail.Address);
        Tail = tail;
    }

    /// <summary>The end of the last batch that was written.</summary>
    public LogTail Tail { get; private set; }

    /// <summary>Writes a batch. After a failure, every call returns the same error.</summary>
    /// <param name="payload">At least five bytes: FASTER would place a smaller frame in the gap at the end of a page.</param>
    /// <returns>Null on success, otherwise the error of the files.</returns>
    public Exception? Write(ulong batch, ReadOnlySequence<byte> payload)
    {
        if (_device.Failure is { } earlier) return earlier;
        var link = Enqueue(batch, payload);
        Flush();
        if (_device.Failure is { } failure) return failure;
        if (_device.WrittenUntil != _log.TailAddress) throw new InvalidOperationException("FASTER left part of a batch unwritten");
        Tail = new LogTail(_log.TailAddress, link, batch);
        return null;
    }

    public void Dispose()
    {
        // FASTER counts references, so it must be disposed only once.
        if (_isDisposed) return;
        _isDisposed = true;
        _unwritten?.Dispose();
        _log.Dispose();
        _device.Dispose();
    }

    /// <returns>The checksum of the last frame.</returns>
    private uint Enqueue(ulong batch, ReadOnlySequence<byte> payload)
    {
        var link = Tail.Link;
        var address = _geometry.NextFrame(Tail.Address);
        for (var part = 0; payload.Length > 0; part++)
        {
            var length = (int)Math.Min(payload.Length, _geometry.Capacity(address));
            var piece = payload.Slice(0, length);
            payload = payload.Slice(piece.End);
            var frame = LogFrame.Seal(_salt, link, batch, part, payload.Length == 0, piece);
            var placed = _log.Enqueue(new FrameEntry(frame, piece));
            if (placed != address) throw new InvalidOperationException($"FASTER placed a frame at {placed}, expected {address}");
            link = frame.Crc;
            address = LogGeometry.FrameEnd(address, length);
        }
        return link;
    }

    /// <summary>
    /// Passes the new frames to the device. A commit wakes the thread pool, so it is used only when a page is complete. Within a page,
    /// FASTER's iterator delivers the same bytes on this thread.
    /// </summary>
    private void Flush()
    {
        if (_geometry.PageStart(Tail.Address) == _geometry.PageStart(_log.TailAddress))
        {
            _unwritten ??= _log.Scan(Tail.Address, long.MaxValue, scanUncommitted: true);
            _unwritten.TryBulkConsumeNext(_device);
            return;
        }
        _unwritten?.Dispose();
        _unwritten = null;
        _log.Commit();
    }
}
