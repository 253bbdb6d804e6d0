using System.Buffers;
using System.Buffers.Binary;
using Consul.Fast.Consensus;

namespace Consul.Fast.Storage.Log;

/// <summary>The result of scanning a log.</summary>
/// <param name="Entries">The live entries.</param>
/// <param name="HardState">The last term and vote.</param>
/// <param name="Tail">Where the log ends.</param>
/// <param name="LastBatchAddress">Where the last batch begins; the tail's address when there is no batch.</param>
/// <param name="HasRemains">True if a torn write follows the tail.</param>
internal sealed record ScannedLog(EntryTable Entries, HardState HardState, LogTail Tail, long LastBatchAddress, bool HasRemains);

/// <summary>
/// Scans a log sequentially for recovery. Only the last batch can be torn, because a batch starts after the previous one is durable.
/// Unreadable data is therefore a torn tail if no later batch is found in the log or the mark, and damage otherwise.
/// </summary>
internal sealed class LogScanner
{
    private readonly SegmentFiles _files;
    private readonly LogGeometry _geometry;
    private readonly uint _salt;
    private readonly DurableMark _mark;
    private readonly byte[] _page;
    private readonly ArrayBufferWriter<byte> _pieces = new();
    private readonly EntryTable _entries = new();
    private readonly IReadOnlyList<int> _segments;
    private long _loaded = -1;
    private HardState _hardState = new(0, 0, "");
    private LogTail _tail;
    private bool _knowsStart;

    /// <summary>The last index removed by head truncation.</summary>
    private ulong _head;
    private bool _entriesMissing;

    private LogScanner(SegmentFiles files, LogGeometry geometry, uint salt, DurableMark mark)
    {
        _mark = mark;
        _salt = salt;
        _files = files;
        _geometry = geometry;
        _page = new byte[geometry.PageSize];
        _segments = files.Numbers;
    }

    private long End => _segments.Count == 0 ? 0 : (_segments[^1] + 1) * _files.Size;

    /// <exception cref="LogDamagedException">An acknowledged batch cannot be read.</exception>
    public static ScannedLog Scan(SegmentFiles files, LogGeometry geometry, uint salt, DurableMark mark) =>
        new LogScanner(files, geometry, salt, mark).Scan();

    private ScannedLog Scan()
    {
        for (var i = 1; i < _segments.Count; i++)
        {
            if (_segments[i] != _segments[i - 1] + 1) throw Damage("a file is missing", (_segments[i - 1] + 1) * _files.Size);
        }
        var start = _segments.Count == 0 ? 0 : _segments[0] * _files.Size;
        _knowsStart = start == 0;
        _tail = new LogTail(Math.Max(start, LogGeometry.FirstAddress), 0, 0);
        var address = start == 0 ? _tail.Address : SkipForgotten(start);
        var lastBatch = _tail.Address;
        for (var batch = address; TryReadBatch(ref address); batch = address) lastBatch = _geometry.NextFrame(batch);
        if (_tail.Batch < _mark.Batch || HasLaterBatch(address)) throw Damage(DescribeUnreadable(address), address);
        if (End <= _mark.Segment * _files.Size) throw Damage("the file is missing", End);
        if (!_knowsStart || _entriesMissing) throw Damage("the entries before this file are missing", start);
        return new ScannedLog(_entries, _hardState, _tail, lastBatch, address != _tail.Address || HasBytes(address));
    }

    private string DescribeUnreadable(long address) => _files.GetLength((int)(address / _files.Size)) switch
    {
        < 0 => "the file is missing",
        var length when length <= address % _files.Size => $"the file was truncated to {length} bytes, acknowledged batches are missing",
        _ => "a batch cannot be read",
    };

    /// <summary>Skips leading frames: the first segment may begin in the middle of a batch whose entries were all truncated.</summary>
    private long SkipForgotten(long address)
    {
        while (TryReadFrame(address, out var frame, out var payload) && (frame.Part > 0 || _tail.Batch == 0))
        {
            if (frame.Part == 0)
            {
                _tail = _tail with { Address = address, Link = frame.Link, Batch = frame.Batch - 1 };
                return address;
            }
            address = _geometry.NextFrame(LogGeometry.FrameEnd(address, payload.Length));
        }
        return address;
    }

    /// <summary>
    /// Reads and applies the batch at <paramref name="address"/>. On failure, returns false and leaves the address at the first invalid
    /// frame.
    /// </summary>
    private bool TryReadBatch(ref long address)
    {
        _pieces.ResetWrittenCount();
        address = _geometry.NextFrame(address);
        var batch = address;
        var link = _tail.Link;
        for (var part = 0; ; part++)
        {
            if (!TryReadFrame(address, out var frame, out var payload)) return false;
            if (frame.Link != link || frame.Batch != _tail.Batch + 1 || frame.Part != part) return false;
            address = LogGeometry.FrameEnd(address, payload.Length);
            link = frame.Crc;
            if (frame.IsLast && part == 0)
            {
                Apply(payload, batch);
                break;
            }
            _pieces.Write(payload);
            if (!frame.IsLast) continue;
            Apply(_pieces.WrittenSpan, batch);
            break;
        }
        _tail = new LogTail(address, link, _tail.Batch + 1);
        return true;
    }

    private void Apply(ReadOnlySpan<byte> stream, long batch)
    {
        var length = stream.Length;
        while (stream.Length > 0)
        {
            var offset = length - stream.Length;
            var address = _geometry.GetAddress(batch, offset);
            if (!LogRecord.TryTake(stream, out var kind, out var record)) throw Damage("a record cannot be read", address);
            stream = stream[record.Length..];
            switch (kind)
            {
                case RecordKind.Entry:
                    var index = LogRecord.Index(record);
                    if (!_entries.TryAdd(index, new EntryLocation(address, record.Length, (int)(address - batch))))
                        throw Damage($"entry {index} follows entry {_entries.Last}", address);
                    // This entry also replaces the missing entries, which is why their segments were deleted.
                    if (index <= _head + 1) _entriesMissing = false;
                    break;
                case RecordKind.HardState:
                    _hardState = LogRecord.ReadHardState(record);
                    break;
                case RecordKind.Head:
                    _knowsStart = true;
                    _head = LogRecord.Index(record);
                    _entries.RemoveTo(_head);
                    _entriesMissing = _entries.Count > 0 && _entries.First != _head + 1;
                    break;
                case RecordKind.Reset:
                    _knowsStart = true;
                    _entriesMissing = false;
                    _entries.Clear();
                    break;
                default:
                    throw Damage($"a record has the unknown kind {(byte)kind}", address);
            }
        }
    }

    /// <summary>Reads the frame at an address, if there is one. The payload is valid until the next page is loaded.</summary>
    private bool TryReadFrame(long address, out LogFrame frame, out ReadOnlySpan<byte> payload)
    {
        frame = default;
        payload = default;
        if (address >= End) return false;
        Load(address);
        var rest = _page.AsSpan((int)(address % _geometry.PageSize));
        if (rest.Length <= LogGeometry.Overhead) return false;
        var length = BinaryPrimitives.ReadInt32LittleEndian(rest);
        if (length <= LogFrame.HeaderSize || length > rest.Length - sizeof(int)) return false;
        if (!LogFrame.TryRead(_salt, rest.Slice(sizeof(int), length), out frame)) return false;
        payload = rest.Slice(LogGeometry.Overhead, length - LogFrame.HeaderSize);
        return true;
    }

    /// <summary>
    /// Returns whether a frame after the address belongs to a batch later than the unreadable one. Every used page starts with a frame, so
    /// pages with an empty start are skipped.
    /// </summary>
    private bool HasLaterBatch(long address)
    {
        for (var page = _geometry.PageStart(address); page < End; page += _geometry.PageSize)
        {
            var from = Math.Max(address, page);
            if (from == page && !HasBytes(page)) continue;
            for (var at = from; at < page + _geometry.PageSize; at += sizeof(int))
            {
                if (TryReadFrame(at, out var frame, out _) && frame.Batch > _tail.Batch + 1) return true;
            }
        }
        return false;
    }

    private bool HasBytes(long address)
    {
        if (address >= End) return false;
        Span<byte> word = stackalloc byte[sizeof(int)];
        _files.Read(address, word);
        return word.ContainsAnyExcept((byte)0);
    }

    private void Load(long address)
    {
        var page = _geometry.PageStart(address);
        if (page == _loaded) return;
        _files.Read(page, _page);
        _loaded = page;
    }

    private LogDamagedException Damage(string what, long address)
    {
        var (path, offset) = _files.Locate(address);
        return new LogDamagedException(what, path, offset, _entries.Last);
    }
}
