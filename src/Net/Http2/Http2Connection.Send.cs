using System.Buffers;
using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using Consul.Fast.Net.Buffers;
using Consul.Fast.Net.Transport;

namespace Consul.Fast.Net.Http2;

/// <content>The combining writer. Control frames and headers are sent first, then the streams round-robin, one frame each.</content>
public sealed partial class Http2Connection
{
    /// <summary>Maximum frame payload in either direction.</summary>
    internal const int FrameMax = 16 * 1024;

    /// <summary>
    /// Reading pauses while more than this many control bytes are unsent, so a peer that sends without reading only blocks itself.
    /// </summary>
    private const int ControlMax = 64 * 1024;

    /// <summary>Minimum size of a partial DATA frame that is worth adding at the end of a block.</summary>
    private const int PieceMin = 1024;

    private const int PingSize = 8;

    /// <summary>Queued non-DATA frames, in order.</summary>
    private readonly BlockBuffer _control;

    private Http2Stream? _firstReady;
    private Http2Stream? _lastReady;

    /// <summary>The connection's send window, and the initial send window of new streams.</summary>
    private long _sendWindow = FirstWindow;
    private int _firstSendWindow = FirstWindow;
    private bool _isWriting;
    private bool _needsTableUpdate;
    private bool _isPingPending;
    private volatile bool _isSilent;
    private IMemoryOwner<byte>? _written;
    private ConfiguredValueTaskAwaitable.ConfiguredValueTaskAwaiter _write;
    private Action? _onWritten;
    private TaskCompletionSource? _writingEnds;
    private TaskCompletionSource? _capacityAvailable;

    private bool HasWork => !_control.IsEmpty || (_firstReady is not null && _sendWindow > 0);

    /// <inheritdoc cref="Http2Stream.WriteAsync"/>
    internal ValueTask<bool> WriteAsync(Http2Stream stream, ReadOnlyMemory<byte> part)
    {
        bool isWriter;
        lock (_gate)
        {
            if (stream.IsClosed) return new ValueTask<bool>(false);
            QueueHead(stream);
            stream.Unsent = part;
            MakeReady(stream);
            isWriter = ClaimWriter();
        }

        if (isWriter) Pump();
        lock (_gate)
        {
            if (stream.IsClosed) return new ValueTask<bool>(false);
            return stream.Unsent.IsEmpty ? new ValueTask<bool>(true) : stream.WaitWritten();
        }
    }

    /// <inheritdoc cref="Http2Stream.End"/>
    internal void End(Http2Stream stream, ReadOnlySpan<byte> trailers)
    {
        lock (_gate)
        {
            if (stream.IsClosed) return;
            ReadOnlySpan<byte> head = stream.HasHead ? default : GetHead(stream);
            QueueLastHeaders(stream.Id, stream.IsRequestOver, head.IsEmpty ? trailers : [.. head, .. trailers]);
            Remove(stream);
        }

        Flush();
    }

    /// <summary>Writes the queued frames unless another thread is already writing.</summary>
    private void Flush()
    {
        bool isWriter;
        lock (_gate) isWriter = ClaimWriter();
        if (isWriter) Pump();
    }

    private void Greet()
    {
        Span<byte> settings = stackalloc byte[3 * SettingSize];
        Set(settings, Http2Setting.MaxConcurrentStreams, StreamsMax);
        Set(settings[SettingSize..], Http2Setting.InitialWindowSize, StreamReceiveWindow);
        Set(settings[(2 * SettingSize)..], Http2Setting.MaxHeaderListSize, HeaderDecoder.ListMax);
        lock (_gate) QueueFrame(Http2FrameType.Settings, Http2Flags.None, 0, settings);
        QueueWindowUpdate(0, ReceiveWindow - FirstWindow);
        Flush();

        static void Set(Span<byte> destination, Http2Setting name, int value)
        {
            BinaryPrimitives.WriteInt16BigEndian(destination, (short)name);
            BinaryPrimitives.WriteInt32BigEndian(destination[2..], value);
        }
    }

    /// <summary>Sends a keepalive PING to an idle peer.</summary>
    private void SendKeepAlive()
    {
        Span<byte> nothing = stackalloc byte[PingSize];
        nothing.Clear();
        lock (_gate) QueueFrame(Http2FrameType.Ping, Http2Flags.None, 0, nothing);
        Flush();
    }

    private void SayGoodbye(in Http2ConnectionError error)
    {
        Span<byte> goAway = stackalloc byte[2 * sizeof(int)];
        BinaryPrimitives.WriteInt32BigEndian(goAway, _lastId);
        BinaryPrimitives.WriteInt32BigEndian(goAway[sizeof(int)..], (int)error.Code);
        lock (_gate) QueueFrame(Http2FrameType.GoAway, Http2Flags.None, 0, goAway);
        Flush();
    }

    private void QueueWindowUpdate(int id, int more)
    {
        Span<byte> payload = stackalloc byte[sizeof(int)];
        BinaryPrimitives.WriteInt32BigEndian(payload, more);
        lock (_gate) QueueFrame(Http2FrameType.WindowUpdate, Http2Flags.None, id, payload);
    }

    private void QueueReset(int id, Http2Error code)
    {
        lock (_gate) QueueError(id, code);
    }

    private void QueuePingAck(ReadOnlySpan<byte> payload)
    {
        lock (_gate) QueueFrame(Http2FrameType.Ping, Http2Flags.Ack, 0, payload);
    }

    /// <param name="reducesTable">
    /// Whether the peer reduced its dynamic table. The first header block after the ACK must confirm that (RFC 9113, section 4.3.1), even
    /// though the server never uses the table.
    /// </param>
    private void QueueSettingsAck(bool reducesTable)
    {
        lock (_gate)
        {
            QueueFrame(Http2FrameType.Settings, Http2Flags.Ack, 0, []);
            _needsTableUpdate |= reducesTable;
        }
    }

    /// <summary>Completes when the control frame queue is no longer over its limit.</summary>
    private Task AwaitCapacityAsync()
    {
        lock (_gate)
        {
            if (_control.Length <= ControlMax) return Task.CompletedTask;
            _capacityAvailable ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            return _capacityAvailable.Task;
        }
    }

    /// <summary>Queues a RST_STREAM frame. The caller must hold the lock.</summary>
    private void QueueError(int id, Http2Error code)
    {
        Span<byte> payload = stackalloc byte[sizeof(int)];
        BinaryPrimitives.WriteInt32BigEndian(payload, (int)code);
        QueueFrame(Http2FrameType.Reset, Http2Flags.None, id, payload);
    }

    private ReadOnlySpan<byte> GetHead(Http2Stream stream) =>
        (stream.ResponseHead.IsEmpty ? _service.ResponseHead : stream.ResponseHead).Span;

    private void QueueHead(Http2Stream stream)
    {
        if (stream.HasHead) return;
        stream.HasHead = true;
        QueueHeaders(stream.Id, Http2Flags.None, GetHead(stream));
    }

    /// <summary>Queues the header block that ends a response. The caller must hold the lock.</summary>
    private void QueueLastHeaders(int id, bool isRequestOver, ReadOnlySpan<byte> block)
    {
        QueueHeaders(id, Http2Flags.EndStream, block);
        // The response finished before the request did, so the peer must stop sending.
        if (!isRequestOver) QueueError(id, Http2Error.None);
    }

    /// <summary>Queues a HEADERS frame and any CONTINUATION frames. The caller must hold the lock, which keeps them contiguous.</summary>
    private void QueueHeaders(int id, Http2Flags flags, ReadOnlySpan<byte> block)
    {
        if (_needsTableUpdate) block = (byte[])[.. HeaderEncoder.EmptyTableUpdate, .. block];
        _needsTableUpdate = false;
        Http2FrameType type = Http2FrameType.Headers;
        for (; block.Length > FrameMax; block = block[FrameMax..])
        {
            QueueFrame(type, flags, id, block[..FrameMax]);
            (type, flags) = (Http2FrameType.Continuation, Http2Flags.None);
        }

        QueueFrame(type, flags | Http2Flags.EndHeaders, id, block);
    }

    private void QueueFrame(Http2FrameType type, Http2Flags flags, int id, ReadOnlySpan<byte> payload)
    {
        if (_isOver) return;
        new Http2FrameHeader(payload.Length, type, flags, id).Write(_control.GetSpan(Http2FrameHeader.Size));
        _control.Advance(Http2FrameHeader.Size);
        _control.Write(payload);
    }

    private bool TryChangeWindows(int first)
    {
        lock (_gate)
        {
            int change = first - _firstSendWindow;
            _firstSendWindow = first;
            foreach (Http2Stream stream in _streams.Values)
            {
                stream.SendWindow += change;
                if (stream.SendWindow > int.MaxValue) return false;
                MakeReady(stream);
            }

            return true;
        }
    }

    private bool TryGrow(int more)
    {
        lock (_gate) return (_sendWindow += more) <= int.MaxValue;
    }

    private bool TryGrow(Http2Stream stream, int more)
    {
        lock (_gate)
        {
            stream.SendWindow += more;
            MakeReady(stream);
            return stream.SendWindow <= int.MaxValue;
        }
    }

    private void MakeReady(Http2Stream stream)
    {
        if (stream.IsReady || stream.Unsent.IsEmpty || stream.SendWindow <= 0) return;
        stream.IsReady = true;
        if (_lastReady is null) _firstReady = stream;
        else _lastReady.NextReady = stream;
        _lastReady = stream;
    }

    private Http2Stream TakeReady()
    {
        Http2Stream stream = _firstReady!;
        _firstReady = stream.NextReady;
        if (_firstReady is null) _lastReady = null;
        stream.NextReady = null;
        stream.IsReady = false;
        return stream;
    }

    /// <summary>Returns true if the caller has become the writer. It must then call <see cref="Pump"/> without holding the lock.</summary>
    private bool ClaimWriter()
    {
        if (_isWriting || !HasWork) return false;
        return _isWriting = true;
    }

    /// <summary>Writes until nothing is queued. The caller must have claimed the writer role.</summary>
    private void Pump()
    {
        try
        {
            while (FillBlock() is > 0 and int length)
            {
#pragma warning disable CA2012 // Consumed once, here or in OnWritten; an async method would allocate for every write that waits.
                _write = _output.WriteAsync(_written!.Memory[..length]).ConfigureAwait(false).GetAwaiter();
#pragma warning restore CA2012
                if (!_write.IsCompleted)
                {
                    _write.UnsafeOnCompleted(_onWritten ??= OnWritten);
                    return;
                }

                _write.GetResult();
            }
        }
        catch (Exception exception) when (CloseReason.IsLoss(exception))
        {
            BreakWrite();
            lock (_gate) StopWriting();
        }
    }

    private void OnWritten()
    {
        try
        {
            _write.GetResult();
        }
        catch (Exception exception) when (CloseReason.IsLoss(exception))
        {
            BreakWrite();
            lock (_gate) StopWriting();
            return;
        }

        Pump();
    }

    /// <summary>Closes the connection to unblock a reader or writer that would otherwise wait forever.</summary>
    private void BreakWrite() => _output.Dispose();

    /// <summary>Waits for the last write, and aborts it if the peer does not accept it in time.</summary>
    private async Task EndWritingAsync()
    {
        Task ends;
        lock (_gate)
        {
            if (!_isWriting) return;
            _writingEnds = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            ends = _writingEnds.Task;
        }

        await ends.WaitAsync(CloseTimeout, _timers.Time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (ends.IsCompleted) return;
        BreakWrite();
        await ends;
    }

    /// <summary>
    /// Fills the output block with frames and returns its length. Returns 0 and releases the writer role if there are no frames.
    /// </summary>
    private int FillBlock()
    {
        lock (_gate)
        {
            int length = 0;
            if (HasWork)
            {
                RentBlock();
                length = Fill(_written!.Memory.Span);
            }

            if (length == 0) StopWriting();
            return length;
        }
    }

    private void StopWriting()
    {
        _isWriting = false;
        _write = default;
        _written?.Dispose();
        _written = null;
        _control.Clear();
        SignalCapacity();
        _writingEnds?.TrySetResult();
    }

    private void SignalCapacity()
    {
        _capacityAvailable?.TrySetResult();
        _capacityAvailable = null;
    }

    /// <summary>
    /// Rents the output block. Most events fit in a small block, which is cache-hot and ties up little memory if the write stalls.
    /// </summary>
    private void RentBlock()
    {
        long wanted = _control.Length + (_firstReady is { } first ? Http2FrameHeader.Size + first.Unsent.Length : 0);
        bool isSmall = WritesSmallBlocks || wanted <= PinnedBlockPool.SmallBlock;
        if (_written is not null && (isSmall || _written.Memory.Length >= PinnedBlockPool.LargeBlock)) return;
        _written?.Dispose();
        _written = isSmall ? PinnedBlockPool.Small.Rent() : PinnedBlockPool.Large.Rent();
    }

    private int Fill(Span<byte> block)
    {
        int at = (int)Math.Min(_control.Length, block.Length);
        _control.Take(block[..at]);
        if (_control.IsEmpty) SignalCapacity();
        while (_firstReady is not null && _sendWindow > 0)
        {
            int available = block.Length - at - Http2FrameHeader.Size;
            if (available < Math.Min(_firstReady.Unsent.Length, PieceMin)) break;
            Http2Stream stream = TakeReady();
            int count = (int)Math.Min(
                Math.Min(stream.Unsent.Length, available), Math.Min(Math.Min(stream.SendWindow, _sendWindow), FrameMax));
            if (count <= 0) continue;
            new Http2FrameHeader(count, Http2FrameType.Data, Http2Flags.None, stream.Id).Write(block[at..]);
            stream.Unsent.Span[..count].CopyTo(block[(at + Http2FrameHeader.Size)..]);
            at += Http2FrameHeader.Size + count;
            stream.SendWindow -= count;
            _sendWindow -= count;
            stream.Unsent = stream.Unsent[count..];
            if (stream.Unsent.IsEmpty) stream.Wake(isWritten: true);
            else MakeReady(stream);
        }

        return at;
    }
}
