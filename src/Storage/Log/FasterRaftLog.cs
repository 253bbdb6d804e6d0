using Consul.Fast.Consensus;
using Consul.Fast.Net;
using Consul.Fast.Storage.Snapshots;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Storage.Log;

/// <summary>
/// The Raft log, built on FASTER. A batch is encoded as it grows and made durable with one write and one sync. Until then it is tracked
/// separately from the durable entries, so it can be dropped after a failure.
/// </summary>
/// <remarks>
/// <see cref="TruncateHead"/> and <see cref="Reset"/> are batched like any other change: disk space is reclaimed by the <see cref="Sync"/>
/// that makes them durable. Durable entries are read from the files; Raft itself caches the entries it will need soon.
/// </remarks>
public sealed class FasterRaftLog : ILogStore
{
    internal const string DirectoryName = "log";

    /// <summary>A multi-entry read stops after this many bytes.</summary>
    private const long ReadMax = 4 << 20;

    private readonly Lock _gate = new();
    private readonly SegmentFiles _files;
    private readonly LogGeometry _geometry;
    private readonly DurableMark _mark;
    private readonly BatchWriter _writer;
    private readonly EntryTable _durable;
    private readonly PendingBatch _pending;
    private readonly EntryReader _reader;
    private readonly ILogger _logger;
    private readonly BatchBuffer _buffer = new();
    private HardState _durableHardState;
    private HardState _hardState;
    private bool _givesSpaceBack;

    private FasterRaftLog(
        SegmentFiles files, LogGeometry geometry, uint salt, ScannedLog scanned, DurableMark mark, RaftLogOptions options, ILogger logger)
    {
        _files = files;
        _mark = mark;
        _geometry = geometry;
        _durable = scanned.Entries;
        _hardState = _durableHardState = scanned.HardState;
        _pending = new PendingBatch(_durable);
        _reader = new EntryReader(files, geometry);
        _writer = new BatchWriter(files, geometry, salt, scanned.Tail, mark);
        _logger = logger;
    }

    public ulong FirstIndex
    {
        get
        {
            lock (_gate) return _pending.First;
        }
    }

    public ulong LastIndex
    {
        get
        {
            lock (_gate) return _pending.Last;
        }
    }

    public HardState HardState
    {
        get
        {
            lock (_gate) return _hardState;
        }
    }

    /// <summary>Opens the log in a directory, or creates an empty log.</summary>
    /// <param name="directory">The directory for the log and snapshots; the log is in its <c>log</c> subdirectory.</param>
    /// <exception cref="LogDamagedException">Acknowledged entries cannot be read.</exception>
    /// <exception cref="DataFormatException">The log was written by a newer version.</exception>
    public static FasterRaftLog Open(string directory, ILogger? logger = null) => Open(directory, new RaftLogOptions(), logger);

    internal static FasterRaftLog Open(string directory, RaftLogOptions options, ILogger? logger = null)
    {
        logger ??= NullLogger.Instance;
        var salt = FormatVersion.Check(directory);
        var mark = new DurableMark(directory, salt, options.Io);
        var files = new SegmentFiles(Path.Combine(directory, DirectoryName), options.SegmentSize, options.Io, mark);
        try
        {
            if (files.Numbers.Count == 0 && FileSnapshotStore.HasAny(directory))
                throw new LogDamagedException("snapshots exist, but there are no log files", files.Locate(0).Path, 0, 0);
            var geometry = new LogGeometry(options.PageSize);
            var scanned = LogScanner.Scan(files, geometry, salt, mark);
            WarnOfLosses(files, scanned, logger);
            Prepare(directory, files, scanned, mark);
            return new FasterRaftLog(files, geometry, salt, scanned, mark, options, logger);
        }
        catch
        {
            files.Dispose();
            mark.Dispose();
            throw;
        }
    }

    private static void WarnOfLosses(SegmentFiles files, ScannedLog scanned, ILogger logger)
    {
        var (path, offset) = files.Locate(scanned.Tail.Address);
        if (scanned.HasRemains) StorageLog.CutUnfinishedBatch(logger, path, offset);
        foreach (var number in files.Numbers)
        {
            var length = files.GetLength(number);
            if (length < files.Size) StorageLog.ShortFile(logger, files.Locate(number * files.Size).Path, length, files.Size);
        }
    }

    /// <summary>Prepares the log's tail for the next batch. The steps are ordered so that a crash at any point is safe.</summary>
    private static void Prepare(string directory, SegmentFiles files, ScannedLog scanned, DurableMark mark)
    {
        var tail = scanned.Tail;
        try
        {
            files.Reserve(tail.Address);
            // If the last batch's sync failed, the batch may exist only in the page cache, where a second sync would skip it.
            files.Rewrite(scanned.LastBatchAddress, tail.Address);
            files.SyncFound();
            // The last batch is not marked until another follows.
            mark.Start(Math.Max(mark.Batch, tail.Batch == 0 ? 0 : tail.Batch - 1), (int)(tail.Address / files.Size));
            files.DeleteAbove(tail.Address);
        }
        catch (IOException ex)
        {
            throw new IOException($"cannot write the raft log in {directory}: {ex.Message}", ex) { HResult = ex.HResult };
        }
    }

    public void Append(ReadOnlySpan<LogEntry> entries)
    {
        try
        {
            foreach (var entry in entries)
            {
                if (entry.Index == 0 || (_pending.Last != 0 && entry.Index > _pending.Last + 1))
                    throw new ArgumentException($"entry {entry.Index} cannot follow entry {_pending.Last}", nameof(entries));
                var offset = _buffer.WrittenCount;
                var length = LogRecord.WriteEntry(_buffer, entry);
                lock (_gate) _pending.Add(entry, offset, length);
            }
        }
        catch
        {
            DiscardBatch();
            throw;
        }
    }

    public void SetHardState(HardState state)
    {
        LogRecord.WriteHardState(_buffer, state);
        lock (_gate) _hardState = state;
    }

    public void TruncateHead(ulong index)
    {
        if (_pending.First == 0 || index < _pending.First) return;
        // Rewrite the term and vote, because the segment holding the previous record may be deleted with the entries.
        LogRecord.WriteHardState(_buffer, _hardState);
        LogRecord.WriteHead(_buffer, index);
        _givesSpaceBack = true;
        lock (_gate) _pending.RemoveTo(index);
    }

    public void Reset()
    {
        try
        {
            LogRecord.WriteHardState(_buffer, _hardState);
            LogRecord.WriteReset(_buffer);
        }
        catch
        {
            DiscardBatch();
            throw;
        }
        _givesSpaceBack = true;
        lock (_gate) _pending.Clear();
    }

    public void Sync()
    {
        if (_buffer.WrittenCount == 0) return;
        long batch;
        try
        {
            // Once the batch is durable, publishing it must not fail for lack of memory.
            lock (_gate) _durable.EnsureCapacity(_pending.Count);
            batch = _writer.Write(_buffer.Written);
        }
        catch
        {
            DiscardBatch();
            throw;
        }
        lock (_gate)
        {
            (ulong first, ulong last) = (_pending.First, _pending.Last);
            _pending.Publish(_geometry, batch);
            Invariant.Check(
                _durable.First == first && _durable.Last == last,
                $"raft log synced entries {first} to {last}, but retains {_durable.First} to {_durable.Last}");
            _durableHardState = _hardState;
        }
        if (_givesSpaceBack) GiveSpaceBack(batch);
        EndBatch();
    }

    public bool TryRead(ulong index, out LogEntry entry) => TryRead(index, headOnly: false, out entry);

    public int Read(ulong first, Span<LogEntry> entries) => Read(first, entries, headsOnly: false);

    public int ReadHeads(ulong first, Span<LogEntry> entries) => Read(first, entries, headsOnly: true);

    public void Dispose()
    {
        _writer.Dispose();
        _files.Dispose();
        _mark.Dispose();
    }

    private bool TryRead(ulong index, bool headOnly, out LogEntry entry)
    {
        EntryLocation location;
        lock (_gate)
        {
            entry = _pending.Find(index)!;
            if (entry is not null) return true;
            if (!_pending.KeepsDurable(index)) return false;
            location = _durable[index];
        }
        try
        {
            entry = _reader.Read(index, location, headOnly);
            return true;
        }
        catch (Exception ex) when (ex is ObjectDisposedException or FileNotFoundException)
        {
            // Expected if the head was truncated concurrently; any other cause is an error.
            lock (_gate)
            {
                if (_pending.KeepsDurable(index) && _durable[index] == location) throw;
            }
            return false;
        }
    }

    private int Read(ulong first, Span<LogEntry> entries, bool headsOnly)
    {
        int count = 0;
        for (long bytes = 0; count < entries.Length && bytes < ReadMax;)
        {
            ulong index = first + (ulong)count;
            int read = ReadTogether(index, entries[count..], headsOnly, ReadMax - bytes);
            if (read == 0)
            {
                if (!TryRead(index, headsOnly, out entries[count])) break;
                read = 1;
            }
            foreach (var entry in entries.Slice(count, read)) bytes += entry.Data.Length;
            count += read;
        }
        return count;
    }

    /// <summary>Reads adjacent entries with a single read. Returns 0 if the entries must be read individually.</summary>
    private int ReadTogether(ulong first, Span<LogEntry> entries, bool headsOnly, long bytesMax)
    {
        Span<EntryLocation> locations = stackalloc EntryLocation[Math.Min(entries.Length, EntryReader.MaxRun)];
        int count = 0;
        lock (_gate)
        {
            for (; count < locations.Length; count++)
            {
                ulong index = first + (ulong)count;
                if (!_pending.KeepsDurable(index)) break;
                locations[count] = _durable[index];
            }
        }
        if (count > 0) count = _reader.CountTogether(locations[..count]);
        if (count < 2) return 0;
        try
        {
            return _reader.ReadTogether(first, locations[..count], entries, headsOnly, bytesMax);
        }
        catch (Exception ex) when (ex is ObjectDisposedException or FileNotFoundException)
        {
            // Fall back to individual reads, which detect the entries that were truncated.
            return 0;
        }
    }

    /// <summary>Deletes the segments that precede both the first entry and the batch that rewrote the term and vote.</summary>
    private void GiveSpaceBack(long batch)
    {
        var needed = batch;
        if (_durable.Count > 0)
        {
            var first = _durable[_durable.First];
            needed = Math.Min(batch, first.Address - first.Back);
            var last = _durable[_durable.Last];
            Invariant.Check(needed <= last.Address - last.Back, $"raft log would delete the segment of retained entry {_durable.Last}");
        }
        try
        {
            _files.DeleteBelow(needed);
        }
        catch (IOException failure)
        {
            // The entries are still removed; their space is reclaimed at the next truncation.
            StorageLog.CannotGiveSpaceBack(_logger, failure);
        }
    }

    private void DiscardBatch()
    {
        lock (_gate)
        {
            _pending.Discard();
            _hardState = _durableHardState;
        }
        EndBatch();
    }

    private void EndBatch()
    {
        _givesSpaceBack = false;
        _buffer.Clear();
    }
}
