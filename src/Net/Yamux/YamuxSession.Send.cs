using System.Buffers;
using System.IO.Pipelines;
using System.Runtime.CompilerServices;
using Consul.Fast.Net.Buffers;
using Consul.Fast.Net.Transport;

namespace Consul.Fast.Net.Yamux;

/// <content>
/// The combining writer. Control frames are sent first. Next come newly ready streams with little data, one frame each, so that small RPCs
/// overtake bulk transfers. The remaining streams are served round-robin.
/// </content>
public sealed partial class YamuxSession : IThreadPoolWorkItem
{
    /// <summary>Maximum frame payload. With its header, a frame fills a quarter of an output block.</summary>
    private const int PayloadMax = (PinnedBlockPool.LargeBlock / 4) - FrameHeader.Size;

    /// <summary>Minimum size of a partial frame that is worth adding at the end of a block.</summary>
    private const int PieceMin = 1024;

    /// <summary>A flush waits when a stream has this much queued, until the queue drops to half of this.</summary>
    internal const int QueueMark = 64 * 1024;

    /// <summary>Maximum bytes that a work batch may accumulate before they are written early.</summary>
    private const int HoldMax = 64 * 1024;

    /// <summary>
    /// Maximum blocks written on the calling thread. The rest are written on the thread pool, so that the caller can continue.
    /// </summary>
    private const int BlocksInline = 4;

    /// <summary>A stream that becomes ready with at most this much data is sent before bulk transfers.</summary>
    private const int SmallMax = 4096;

    private static readonly FlushResult s_over = new(isCanceled: false, isCompleted: true);

    private readonly Action _onWritten;
    private readonly WorkItem _writeHeld;

    /// <summary>Encoded frames without payload, in order.</summary>
    private readonly BlockBuffer _control;

    /// <summary>
    /// Newly ready streams with little data. After its frame, a stream joins the round-robin list even if it is empty, and stays there
    /// until its turn, so it overtakes the others at most once per round.
    /// </summary>
    private readonly StreamList _small = new(timed: false);

    /// <summary>Streams served round-robin.</summary>
    private readonly StreamList _round = new(timed: false);

    private long _queuedBytes;
    private bool _writing;
    private volatile bool _writePending;
    private IMemoryOwner<byte>? _block;
    private ConfiguredValueTaskAwaitable.ConfiguredValueTaskAwaiter _write;
    private TaskCompletionSource? _writtenWait;
    private TaskCompletionSource? _controlWait;

    /// <summary>
    /// Completes when nothing sendable is queued and no write is in flight, and immediately if the session has ended and is idle. To shut
    /// down gracefully: send GoAway, wait for the RPCs, await this, then close.
    /// </summary>
    public Task WhenWrittenAsync()
    {
        lock (Gate)
        {
            if (!_writing && !HasWork) return Task.CompletedTask;
            _writtenWait ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            return _writtenWait.Task;
        }
    }

    void IThreadPoolWorkItem.Execute() => Pump();

    /// <summary>Queues the data written to the stream. See <see cref="YamuxStream.Output"/> for when the flush completes.</summary>
    /// <param name="mark">The flush waits if this much is queued, until half of it remains.</param>
    internal ValueTask<FlushResult> Flush(YamuxStream stream, int mark, CancellationToken cancellation)
    {
        bool claimed;
        bool full;
        lock (Gate)
        {
            if (!QueueLocked(stream)) return new ValueTask<FlushResult>(s_over);
            claimed = ClaimWriter();
            full = stream.Queued.Length >= mark;
        }

        if (claimed) Pump();
        return full ? WaitForCapacity(stream, mark, cancellation) : default;
    }

    internal void FlushAndClose(YamuxStream stream)
    {
        lock (Gate) QueueLocked(stream);
        CloseStream(stream);
    }

    internal void CancelFlush(YamuxStream stream)
    {
        lock (Gate) stream.Writer.Wake(new FlushResult(isCanceled: true, isCompleted: false));
    }

    /// <summary>Sends a window update for data that has been read.</summary>
    internal void GrantWindow(YamuxStream stream, uint id, uint credit)
    {
        bool claimed;
        lock (Gate)
        {
            if (stream.IsRemoved || stream.Id != id) return;
            stream.ReceiveWindow += credit;
            QueueControl(new FrameHeader(FrameType.WindowUpdate, FrameFlags.None, id, credit));
            claimed = ClaimWriter();
        }

        if (claimed) Pump();
    }

    private bool HasWork => _control.Length > 0 || _small.First is not null || _round.First is not null;

    private ValueTask<FlushResult> WaitForCapacity(YamuxStream stream, int mark, CancellationToken cancellation)
    {
        short version;
        WaitCancellation? registration;
        lock (Gate)
        {
            if (stream.IsRemoved) return new ValueTask<FlushResult>(s_over);
            if (stream.Queued.Length < mark) return default;
            stream.Writer.ResumeAt = mark / 2;
            version = stream.Writer.Arm(cancellation, out registration);
        }

        registration?.Register();
        return new ValueTask<FlushResult>(stream.Writer, version);
    }

    /// <summary>Moves the stream's written data to its send queue. Returns false and discards the data if the stream is closed.</summary>
    private bool QueueLocked(YamuxStream stream)
    {
        BlockBuffer pending = stream.Writer.Pending;
        if (stream.IsRemoved || stream.IsFinQueued)
        {
            pending.Clear();
            return false;
        }

        _queuedBytes += pending.Length;
        pending.MoveTo(stream.Queued);
        MakeReady(stream);
        return true;
    }

    private void QueueControl(in FrameHeader header)
    {
        if (_ended) return;
        header.Write(_control.GetSpan(FrameHeader.Size));
        _control.Advance(FrameHeader.Size);
    }

    private void QueueReset(uint id) => QueueControl(new FrameHeader(FrameType.WindowUpdate, FrameFlags.Rst, id, 0));

    private void MakeReady(YamuxStream stream)
    {
        if (stream.SendLink.List is not null || !stream.CanSend) return;
        (stream.Queued.Length <= SmallMax ? _small : _round).Append(stream);
    }

    /// <summary>Returns true if the caller has become the writer. It must then call <see cref="Pump"/> without holding the lock.</summary>
    /// <param name="held">
    /// Whether to defer to the end of the current <see cref="WorkBatch"/>, so that the batch's frames are sent in one write.
    /// </param>
    private bool ClaimWriter(bool held = true)
    {
        if (_writing || _ended) return false;
        if (held && _queuedBytes + _control.Length < HoldMax && WorkBatch.TryDefer(_writeHeld)) return false;
        _writing = true;
        return true;
    }

    private void WriteHeld()
    {
        bool claimed;
        lock (Gate) claimed = HasWork && ClaimWriter(held: false);
        if (claimed) Pump();
    }

    private bool IsControlFull()
    {
        lock (Gate) return _control.Length > ControlMax;
    }

    private Task WhenControlSentAsync()
    {
        lock (Gate)
        {
            if (_control.IsEmpty) return Task.CompletedTask;
            _controlWait ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            return _controlWait.Task;
        }
    }

    /// <summary>Writes until nothing is queued. The caller must have claimed the writer role.</summary>
    private void Pump()
    {
        try
        {
            for (int blocks = 0; ; blocks++)
            {
                if (blocks == BlocksInline)
                {
                    ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
                    return;
                }

                int length = FillBlock();
                if (length == 0) return;
#pragma warning disable CA2012 // Consumed once, here or in OnWritten; an async method would allocate for every write that waits.
                _write = _stream.WriteAsync(_block!.Memory[..length]).ConfigureAwait(false).GetAwaiter();
#pragma warning restore CA2012
                if (!_write.IsCompleted)
                {
                    WaitForWrite();
                    return;
                }

                _write.GetResult();
            }
        }
        catch (Exception e)
        {
            WriteFailed(e);
        }
    }

    private void WaitForWrite()
    {
        StartWriteDeadline();
        _writePending = true;
        Interlocked.MemoryBarrier();
        if (_ended) BreakWrite();
        _write.UnsafeOnCompleted(_onWritten);
    }

    private void OnWritten()
    {
        _writePending = false;
        Volatile.Write(ref _writeDue, long.MaxValue);
        try
        {
            _write.GetResult();
        }
        catch (Exception e)
        {
            WriteFailed(e);
            return;
        }

        Pump();
    }

    private void WriteFailed(Exception e)
    {
        End(e.Message);
        lock (Gate) StopWriting();
    }

    /// <summary>Aborts a stalled write after the session has ended. Closing the connection is the only way to do so.</summary>
    private void BreakWrite() => _stream.Dispose();

    /// <summary>
    /// Fills the output block with frames and returns its length. Returns 0 and releases the writer role if there are no frames.
    /// </summary>
    private int FillBlock()
    {
        lock (Gate)
        {
            if (!HasWork || _ended)
            {
                StopWriting();
                return 0;
            }

            RentBlock();
            int length = Fill(_block!.Memory.Span);
            if (length == 0) StopWriting();
            return length;
        }
    }

    private void StopWriting()
    {
        _writing = false;
        _write = default;
        _block?.Dispose();
        _block = null;
        _writtenWait?.TrySetResult();
        _writtenWait = null;
    }

    /// <summary>
    /// Rents the output block. Light traffic uses a small block, which is cache-hot and ties up little memory if the write stalls.
    /// </summary>
    private void RentBlock()
    {
        bool small = _queuedBytes + _control.Length <= PinnedBlockPool.SmallBlock / 2;
        if (_block is not null && (small || _block.Memory.Length >= PinnedBlockPool.LargeBlock)) return;
        _block?.Dispose();
        _block = small ? _pool.Rent(PinnedBlockPool.SmallBlock) : PinnedBlockPool.Large.Rent();
    }

    private int Fill(Span<byte> block)
    {
        int at = TakeControl(block);
        while ((_small.First ?? _round.First) is { } stream)
        {
            int available = block.Length - at;
            int sendable = (int)Math.Min(Math.Min(stream.Queued.Length, stream.SendWindow), PayloadMax);
            if (available < FrameHeader.Size + Math.Min(sendable, PieceMin)) break;
            if (!stream.CanSend)
            {
                stream.SendLink.List!.Remove(stream);
                continue;
            }

            at += Emit(stream, sendable, block[at..]);
            if (!stream.IsRemoved) _round.Append(stream);
        }

        return at;
    }

    private int TakeControl(Span<byte> block)
    {
        if (_control.IsEmpty) return 0;
        int count = (int)Math.Min(_control.Length, block.Length / FrameHeader.Size * FrameHeader.Size);
        _control.Take(block[..count]);
        if (_control.IsEmpty && _controlWait is not null)
        {
            _controlWait.TrySetResult();
            _controlWait = null;
        }

        return count;
    }

    /// <summary>Writes one frame for a stream: a data frame, or a SYN or FIN without data.</summary>
    private int Emit(YamuxStream stream, int sendable, Span<byte> target)
    {
        Invariant.Check(!stream.IsFinSent && !stream.IsRemoved, $"yamux stream {stream.Id} sent a frame after it ended");
        var flags = FrameFlags.None;
        if (stream.IsSynPending)
        {
            flags = FrameFlags.Syn;
            stream.IsSynPending = false;
            if (!stream.IsFinQueued) SetDeadline(stream, _opening, _settings.StreamOpenTimeout);
        }

        if (sendable > 0)
        {
            int count = Math.Min(sendable, target.Length - FrameHeader.Size);
            new FrameHeader(FrameType.Data, flags, stream.Id, (uint)count).Write(target);
            stream.Queued.Take(target.Slice(FrameHeader.Size, count));
            stream.SendWindow -= count;
            _queuedBytes -= count;
            if (stream.Queued.Length <= stream.Writer.ResumeAt) stream.Writer.Wake(default);
            return FrameHeader.Size + count;
        }

        // Never set FIN on the last data frame: Go's yamux would report EOF to a waiting reader before that frame's payload.
        if (stream.IsFinQueued)
        {
            flags |= FrameFlags.Fin;
            stream.IsFinSent = true;
        }

        new FrameHeader(FrameType.WindowUpdate, flags, stream.Id, 0).Write(target);
        if (stream.IsFinSent && stream.IsRemoteClosed) Remove(stream);
        return FrameHeader.Size;
    }
}
