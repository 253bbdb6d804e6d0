using System.Buffers;
using System.IO.Pipelines;
using System.Net.Sockets;
using Consul.Fast.Net.Transport;

namespace Consul.Fast.Net.Yamux;

/// <content>The read loop, which parses and applies frames regardless of how reads split them.</content>
public sealed partial class YamuxSession
{
    /// <summary>
    /// Reading pauses while more than this many control bytes are unsent, so a peer that never reads its replies gets backpressure instead
    /// of consuming memory.
    /// </summary>
    private const int ControlMax = 64 * 1024;

    private readonly byte[] _header = new byte[FrameHeader.Size];
    private int _headerBytes;
    private uint _payloadLeft;
    private uint _payloadId;
    private bool _payloadFin;

    /// <summary>The stream that receives the current payload; null if the payload is discarded.</summary>
    private YamuxStream? _payloadStream;

    /// <summary>
    /// Runs the read loop; call only once. Completes when the session has ended and no write is in flight. Peer and connection errors never
    /// throw.
    /// </summary>
    public async Task RunAsync()
    {
        try
        {
            StartKeepAlive();
            while (!_ended)
            {
                ReadResult result = await _input.ReadAsync().ConfigureAwait(false);
                _hasReceived = true;
                if (!HandleBatch(result.Buffer)) break;
                _input.AdvanceTo(result.Buffer.End);
                if (result.IsCompleted) End(_headerBytes == 0 && _payloadLeft == 0 ? "EOF" : "unexpected EOF");
                else if (IsControlFull()) await WhenControlSentAsync().ConfigureAwait(false);
            }
        }
        catch (Exception e) when (IsConnectionError(e))
        {
            End(e.Message);
        }
        catch (Exception e)
        {
            YamuxLog.Failed(_logger, e, _peer);
            End("internal error");
        }

        End(YamuxStream.SessionShutdown);
        await WhenWrittenAsync().ConfigureAwait(false);
        await _input.CompleteAsync().ConfigureAwait(false);
    }

    private static bool IsConnectionError(Exception e) =>
        e is IOException or SocketException or ObjectDisposedException or OperationCanceledException;

    /// <summary>
    /// Handles the data from one read. Replies produced meanwhile are sent in one write. Returns false if the session has ended.
    /// </summary>
    private bool HandleBatch(in ReadOnlySequence<byte> buffer)
    {
        using WorkBatch batch = WorkBatch.Begin();
        // Pings and window updates can also make frames ready to send.
        batch.Defer(_writeHeld);
        foreach (ReadOnlyMemory<byte> part in buffer)
        {
            if (!Feed(part.Span)) return false;
        }

        // Deliver the partial payload now, because the rest of the frame may take a while.
        if (_payloadStream is not null) Deliver(_payloadStream, _payloadId);
        return !_ended;
    }

    /// <summary>Consumes all input. Partial headers are buffered here, and partial payloads go to their stream.</summary>
    private bool Feed(ReadOnlySpan<byte> input)
    {
        while (!input.IsEmpty)
        {
            if (_ended) return false;
            if (_payloadLeft > 0)
            {
                int count = (int)Math.Min(_payloadLeft, (uint)input.Length);
                TakePayload(input[..count]);
                input = input[count..];
                continue;
            }

            if (!TryTakeHeader(ref input, out FrameHeader header)) return true;
            if (!Handle(header)) return false;
        }

        return true;
    }

    private bool TryTakeHeader(ref ReadOnlySpan<byte> input, out FrameHeader header)
    {
        if (_headerBytes == 0 && input.Length >= FrameHeader.Size)
        {
            header = FrameHeader.Read(input);
            input = input[FrameHeader.Size..];
            return true;
        }

        int count = Math.Min(FrameHeader.Size - _headerBytes, input.Length);
        input[..count].CopyTo(_header.AsSpan(_headerBytes));
        _headerBytes += count;
        input = input[count..];
        header = default;
        if (_headerBytes < FrameHeader.Size) return false;
        header = FrameHeader.Read(_header);
        _headerBytes = 0;
        return true;
    }

    private bool Handle(in FrameHeader header)
    {
        if (header.Version != 0) return Reject("invalid protocol version");
        switch (header.Type)
        {
            case FrameType.Data:
            case FrameType.WindowUpdate:
                return HandleStreamFrame(header);
            case FrameType.Ping:
                HandlePing(header);
                return true;
            case FrameType.GoAway:
                return HandleGoAway((GoAwayCode)header.Length);
            default:
                return Reject("invalid msg type");
        }
    }

    private bool HandleStreamFrame(in FrameHeader header)
    {
        uint id = header.StreamId;
        YamuxStream? accepted = null;
        YamuxStream? stream;
        string? error = null;
        bool over = false;
        lock (Gate)
        {
            if (_ended) return false;
            if (header.Has(FrameFlags.Syn)) error = AdmitLocked(id, out accepted);
            stream = _table.Find(id);
            if (error is null && stream is not null) error = ApplyLocked(stream, header);
            if (stream is { IsRemoved: true })
            {
                over = header.Has(FrameFlags.Rst);
                if (over && accepted is not null) Recycle(accepted);
            }
        }

        if (error is not null) return ProtocolError(error);
        if (stream is null) YamuxLog.FrameForMissingStream(_logger, _peer, header.Type, header.Flags, id, header.Length);
        if (over) stream!.Reader.Abandon(id);
        else if (accepted is not null) _acceptor!.OnStream(accepted);
        if (header.Type == FrameType.Data && header.Length > 0)
        {
            _payloadLeft = header.Length;
            _payloadId = id;
            _payloadFin = header.Has(FrameFlags.Fin);
            _payloadStream = over ? null : stream;
        }
        else if (header.Has(FrameFlags.Fin))
        {
            stream?.Reader.End(id);
        }

        return true;
    }

    /// <summary>Applies a frame's flags, then its payload size or window credit. Returns a protocol error message, or null.</summary>
    private string? ApplyLocked(YamuxStream stream, in FrameHeader header)
    {
        if (header.Has(FrameFlags.Ack)) AcknowledgeLocked(stream);
        if (header.Has(FrameFlags.Fin))
        {
            if (stream.IsRemoteClosed) return "unexpected flag";
            stream.IsRemoteClosed = true;
            _ = stream.InputEndedSource?.CancelAsync();
            if (stream.TimedLink.List == _opening) _opening.Remove(stream);
        }

        if (header.Type == FrameType.Data)
        {
            if (header.Length > stream.ReceiveWindow) return "recv window exceeded";
            stream.ReceiveWindow -= header.Length;
        }
        else
        {
            stream.SendWindow = Math.Min(stream.SendWindow + header.Length, uint.MaxValue);
        }

        if (header.Has(FrameFlags.Rst)) Fail(stream, YamuxStream.ConnectionReset);
        else if (stream.IsRemoteClosed && stream.IsFinSent) Remove(stream);
        else if (header.Type == FrameType.WindowUpdate && !stream.Queued.IsEmpty) MakeReady(stream);
        return null;
    }

    private void TakePayload(ReadOnlySpan<byte> bytes)
    {
        _payloadLeft -= (uint)bytes.Length;
        if (_payloadStream is not { } stream) return;
        stream.Reader.Append(_payloadId, bytes);
        if (_payloadLeft > 0) return;
        _payloadStream = null;
        if (_payloadFin) stream.Reader.End(_payloadId);
        Deliver(stream, _payloadId);
    }

    /// <summary>
    /// Wakes the stream's reader. Data left unread is charged to the budget, and the stream is reset if that exceeds the limit.
    /// </summary>
    private void Deliver(YamuxStream stream, uint id)
    {
        stream.Reader.Notify(id);
        if (!stream.Reader.HasUnread || stream.Reader.TryCharge(id)) return;
        YamuxLog.UnreadLimit(_logger, _peer, id, UnreadBytes, _settings.ReceiveBudget.Used);
        ResetStream(stream, id, YamuxStream.ConnectionReset);
    }

    private void HandlePing(in FrameHeader header)
    {
        lock (Gate)
        {
            if (_ended) return;
            if (header.Has(FrameFlags.Syn)) QueueControl(new FrameHeader(FrameType.Ping, FrameFlags.Ack, 0, header.Length));
            else OnPingAckLocked(header.Length);
        }
    }

    private bool HandleGoAway(GoAwayCode code)
    {
        switch (code)
        {
            case GoAwayCode.Normal:
                TaskCompletionSource? openers;
                lock (Gate)
                {
                    _remoteGoAway = true;
                    (openers, _openWait) = (_openWait, null);
                }

                openers?.TrySetResult();
                return true;
            case GoAwayCode.ProtocolError:
                return Reject("yamux protocol error");
            case GoAwayCode.InternalError:
                return Reject("remote yamux internal error");
            default:
                return Reject("unexpected go away received");
        }
    }

    /// <summary>Ends the session without notifying the peer.</summary>
    private bool Reject(string text)
    {
        YamuxLog.Rejected(_logger, _peer, text);
        End(text);
        return false;
    }

    /// <summary>Ends the session, sending a GoAway frame if that is possible without waiting.</summary>
    private bool ProtocolError(string text)
    {
        bool claimed;
        lock (Gate)
        {
            _localGoAway = true;
            QueueControl(new FrameHeader(FrameType.GoAway, FrameFlags.None, 0, (uint)GoAwayCode.ProtocolError));
            claimed = ClaimWriter(held: false);
        }

        if (claimed) Pump();
        return Reject(text);
    }
}
