using System.Buffers;
using System.IO.Pipelines;
using System.Numerics;
using Consul.Fast.Net.Buffers;
using Consul.Fast.Net.MsgPack;

namespace Consul.Fast.Net.Rpc;

/// <summary>
/// Splits a channel's bytes into complete msgpack values, and into raw bytes where the protocol calls for them. A contiguous value is
/// returned in place. Any other value is assembled in a pooled array while the pipe is drained, so a peer with a small window can send a
/// message of any size.
/// </summary>
/// <remarks>
/// <para>The caller does the waiting, because awaiting here would add a second state machine per message:
/// <c>while (reader.Read(...) == NeedMore) reader.Accept(await input.ReadAsync())</c>.</para>
/// <para>Not thread safe. A value is valid until <see cref="Release"/>, which must precede the next read.</para>
/// </remarks>
/// <param name="reserve">Is asked before the value's memory grows to a size. Null to allow any size.</param>
public sealed class RpcMessageReader(PipeReader input, Func<long, bool>? reserve = null)
{
    /// <summary>
    /// Maximum bytes preallocated from a peer's declared length. Beyond this, the array doubles as data arrives, so a false length costs
    /// nothing.
    /// </summary>
    private const int TrustedBytesMax = 256 * 1024;

    private const int FirstBytes = 4096;

    /// <summary>A larger value with reserved memory is gathered in pieces, because doubling needs up to three times its size.</summary>
    private const int PieceBytes = 1 << 20;

    private ReadOnlySequence<byte> _buffer;
    private MsgPackScanner _scanner;
    private byte[]? _gathered;
    private int _gatheredCount;

    /// <summary>The full pieces that precede <see cref="_gathered"/>; null if there are none.</summary>
    private List<byte[]>? _pieces;
    private bool _holding;
    private bool _completed;

    /// <summary>True if a value is partially read or more bytes are buffered.</summary>
    public bool HasPending => _scanner.InProgress || (_holding && !_buffer.IsEmpty);

    /// <summary>Accepts a pipe read result. Call only after <see cref="Read"/> has returned <c>NeedMore</c>.</summary>
    public void Accept(in ReadResult result)
    {
        _buffer = result.Buffer;
        _completed = result.IsCompleted;
        _holding = true;
    }

    /// <summary>Returns the next value if it is complete.</summary>
    /// <param name="maxBytes">Maximum value size.</param>
    public RpcReadStatus Read(long maxBytes, out ReadOnlyMemory<byte> message)
    {
        message = default;
        if (!_holding) return WhenDrained();
        if (_buffer.IsEmpty)
        {
            Drain();
            return WhenDrained();
        }

        if (!_scanner.InProgress)
        {
            ReadOnlyMemory<byte> first = _buffer.First;
            MsgPackScanner trial = default;
            MsgPackScanStatus status = trial.Advance(first.Span, maxBytes, out int used);
            if (status == MsgPackScanStatus.Done)
            {
                message = first[..used];
                _buffer = _buffer.Slice(used);
                return RpcReadStatus.Message;
            }
        }

        return Gather(maxBytes, out message);
    }

    /// <summary>Returns the next contiguous run of raw bytes that are not part of a msgpack value.</summary>
    /// <param name="maxBytes">Maximum number of bytes to return; at least 1.</param>
    public RpcReadStatus ReadRaw(long maxBytes, out ReadOnlyMemory<byte> raw)
    {
        raw = default;
        if (_holding && !_buffer.IsEmpty)
        {
            foreach (ReadOnlyMemory<byte> segment in _buffer)
            {
                if (segment.IsEmpty) continue;
                raw = segment[..(int)Math.Min(segment.Length, maxBytes)];
                _buffer = _buffer.Slice(raw.Length);
                return RpcReadStatus.Message;
            }
        }

        if (_holding) Drain();
        return _completed ? RpcReadStatus.Truncated : RpcReadStatus.NeedMore;
    }

    /// <summary>Releases the last value's memory, which reopens the peer's send window.</summary>
    public void Release()
    {
        ReturnGathered();
        if (_holding && _buffer.IsEmpty) Drain();
    }

    /// <summary>Releases all memory. The channel must not be read afterwards.</summary>
    public void Close()
    {
        ReturnGathered();
        if (_holding) Drain();
        _completed = true;
    }

    private RpcReadStatus WhenDrained()
    {
        if (!_completed) return RpcReadStatus.NeedMore;
        return _scanner.InProgress ? RpcReadStatus.Truncated : RpcReadStatus.End;
    }

    private RpcReadStatus Gather(long maxBytes, out ReadOnlyMemory<byte> message)
    {
        message = default;
        long taken = 0;
        foreach (ReadOnlyMemory<byte> segment in _buffer)
        {
            MsgPackScanStatus status = _scanner.Advance(segment.Span, maxBytes, out int used);
            if (status == MsgPackScanStatus.Malformed) return RpcReadStatus.Malformed;
            if (status == MsgPackScanStatus.TooLarge) return RpcReadStatus.TooLarge;
            if (!TryAppend(segment.Span[..used])) return RpcReadStatus.NoMemory;
            taken += used;
            if (status != MsgPackScanStatus.Done) continue;
            if (_pieces is not null) Join(_pieces);
            message = _gathered.AsMemory(0, _gatheredCount);
            _buffer = _buffer.Slice(taken);
            _scanner = default;
            return RpcReadStatus.Message;
        }

        Drain();
        return WhenDrained();
    }

    private bool TryAppend(ReadOnlySpan<byte> bytes)
    {
        while (!bytes.IsEmpty)
        {
            if ((_gathered is null || _gatheredCount == _gathered.Length) && !TryGrow(bytes.Length)) return false;
            int count = Math.Min(bytes.Length, _gathered!.Length - _gatheredCount);
            bytes[..count].CopyTo(_gathered.AsSpan(_gatheredCount));
            _gatheredCount += count;
            bytes = bytes[count..];
        }

        return true;
    }

    private bool TryGrow(int arrived)
    {
        if (reserve is not null && _gatheredCount == PieceBytes)
        {
            if (!reserve(((_pieces?.Count ?? 0) + 2L) * PieceBytes)) return false;
            byte[] next = BufferPool.Shared.Rent(PieceBytes);
            (_pieces ??= []).Add(_gathered!);
            (_gathered, _gatheredCount) = (next, 0);
            return true;
        }

        long wanted = Math.Max((long)_gatheredCount + arrived + Math.Min(_scanner.Announced, TrustedBytesMax), FirstBytes);
        if (reserve is not null) wanted = Math.Min(wanted, PieceBytes);
        int size = (int)Math.Min((long)BitOperations.RoundUpToPowerOf2((ulong)wanted), Array.MaxLength);
        if (reserve?.Invoke(size) == false) return false;
        byte[] larger = BufferPool.Shared.Rent(size);
        if (_gathered is not null)
        {
            _gathered.AsSpan(0, _gatheredCount).CopyTo(larger);
            BufferPool.Shared.Return(_gathered);
        }

        _gathered = larger;
        return true;
    }

    private void Join(List<byte[]> pieces)
    {
        int length = checked((pieces.Count * PieceBytes) + _gatheredCount);
        // The pool rounds up to a power of two, which pays only for an array that it retains.
        byte[] whole = length <= BufferPool.Shared.RetainedBytesMax / 2
            ? BufferPool.Shared.Rent(length) : BufferMemory.Allocate(length);
        for (int i = 0; i < pieces.Count; i++) pieces[i].CopyTo(whole, i * PieceBytes);
        _gathered.AsSpan(0, _gatheredCount).CopyTo(whole.AsSpan(pieces.Count * PieceBytes));
        ReturnGathered();
        (_gathered, _gatheredCount) = (whole, length);
    }

    private void ReturnGathered()
    {
        if (_gathered is null) return;
        _pieces?.ForEach(static piece => BufferPool.Shared.Return(piece));
        BufferPool.Shared.Return(_gathered);
        (_pieces, _gathered, _gatheredCount) = (null, null, 0);
    }

    private void Drain()
    {
        input.AdvanceTo(_buffer.End);
        _buffer = default;
        _holding = false;
    }
}
