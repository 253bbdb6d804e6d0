using System.Buffers;
using System.Buffers.Binary;
using System.Text;

namespace Consul.Fast.Net.Http2;

/// <content>Handling of incoming frames. Runs on the read loop.</content>
public sealed partial class Http2Connection
{
    /// <summary>The connection's receive window, sized for many large concurrent requests.</summary>
    private const int ReceiveWindow = 1024 * 1024;

    /// <summary>A stream's receive window. Larger than any single request, so only bidirectional streams need a WINDOW_UPDATE.</summary>
    internal const int StreamReceiveWindow = 128 * 1024;

    /// <summary>The protocol's default initial window size.</summary>
    private const int FirstWindow = 65_535;

    /// <summary>
    /// Maximum size of a header block's frames. Their frame headers count too, which bounds a flood of empty frames. The limit is well
    /// above the header list limit, because exceeding it closes the connection instead of failing one request.
    /// </summary>
    internal const int BlockMax = 4 * HeaderDecoder.ListMax;

    /// <summary>Maximum length of a request's path.</summary>
    internal const int PathMax = 16 * 1024;

    private const int SettingSize = 6;
    private const int PrioritySize = 5;

    private static readonly byte[] s_headersTooLarge = HeaderEncoder.Encode(new HeaderField(":status", "431"));

    private readonly HeaderDecoder _headers = new();

    /// <summary>The header block received so far, and the HEADERS frame that started it.</summary>
    private ArrayBufferWriter<byte>? _block;
    private Http2FrameHeader _blockBegin;
    private int _blockFrameBytes;
    private int _lastId;
    private int _receiveWindow = ReceiveWindow;
    private int _credit;

    /// <summary>What the largest grown stream has added to the connection's receive window.</summary>
    private int _grownWindow;
    private volatile bool _hasReceived;
    private bool _hasSettings;

    /// <summary>Processes and consumes all complete frames in the input.</summary>
    private Http2ConnectionError? TakeFrames(ref ReadOnlySequence<byte> input)
    {
        _hasReceived = true;
        Http2ConnectionError? error = null;
        Span<byte> start = stackalloc byte[Http2FrameHeader.Size];
        while (error is null && input.Length >= Http2FrameHeader.Size)
        {
            input.Slice(0, Http2FrameHeader.Size).CopyTo(start);
            Http2FrameHeader header = Http2FrameHeader.Read(start);
            if (header.Length > FrameMax) return new Http2ConnectionError(Http2Error.FrameSize, $"a frame of {header.Length} bytes");
            if (input.Length < Http2FrameHeader.Size + header.Length) break;
            ReadOnlySequence<byte> payload = input.Slice(Http2FrameHeader.Size, header.Length);
            error = Take(header, payload.IsSingleSegment ? payload.FirstSpan : payload.ToArray());
            input = input.Slice(payload.End);
        }

        // Flush the replies to all of these frames in one write.
        Flush();
        return error;
    }

    private Http2ConnectionError? Take(in Http2FrameHeader header, ReadOnlySpan<byte> payload)
    {
        if (_block is not null && (header.Type != Http2FrameType.Continuation || header.Stream != _blockBegin.Stream))
            return Wrong("unexpected frame inside a header block");
        if (!_hasSettings && header.Type != Http2FrameType.Settings) return Wrong("first frame is not SETTINGS");
        return header.Type switch
        {
            Http2FrameType.Data => TakeData(header, payload),
            Http2FrameType.Headers => TakeHeaders(header, payload),
            Http2FrameType.Continuation => TakeContinuation(header, payload),
            Http2FrameType.Priority => payload.Length == PrioritySize ? null : WrongSize(header),
            Http2FrameType.Reset => TakeReset(header),
            Http2FrameType.Settings => TakeSettings(header, payload),
            Http2FrameType.PushPromise => Wrong("PUSH_PROMISE from a client"),
            Http2FrameType.Ping => TakePing(header, payload),
            Http2FrameType.WindowUpdate => TakeWindowUpdate(header, payload),
            Http2FrameType.GoAway => TakeGoAway(payload),
            // Unknown frame types must be ignored.
            _ => null,
        };
    }

    private static Http2ConnectionError Wrong(string text) => new(Http2Error.Protocol, text);

    private static Http2ConnectionError WrongSize(in Http2FrameHeader header) =>
        new(Http2Error.FrameSize, $"a frame of type {header.Type} with {header.Length} bytes");

    /// <summary>Strips a frame's padding.</summary>
    private static bool TryUnpad(in Http2FrameHeader header, ref ReadOnlySpan<byte> payload)
    {
        if (!header.Has(Http2Flags.Padded)) return true;
        if (payload.IsEmpty || payload[0] >= payload.Length) return false;
        payload = payload[1..^payload[0]];
        return true;
    }

    private Http2ConnectionError? TakeHeaders(in Http2FrameHeader header, ReadOnlySpan<byte> payload)
    {
        if (header.Stream % 2 == 0) return Wrong($"a request on stream {header.Stream}");
        if (!TryUnpad(header, ref payload)) return Wrong("padding exceeds the frame length");
        if (header.Has(Http2Flags.Priority))
        {
            if (payload.Length < PrioritySize) return WrongSize(header);
            payload = payload[PrioritySize..];
        }

        _blockBegin = header;
        if (header.Has(Http2Flags.EndHeaders)) return TakeBlock(payload);
        _blockFrameBytes = Http2FrameHeader.Size + header.Length;
        _block = new ArrayBufferWriter<byte>();
        _block.Write(payload);
        return null;
    }

    private Http2ConnectionError? TakeContinuation(in Http2FrameHeader header, ReadOnlySpan<byte> payload)
    {
        if (_block is null) return Wrong("CONTINUATION without HEADERS");
        _blockFrameBytes += Http2FrameHeader.Size + header.Length;
        if (_blockFrameBytes > BlockMax)
            return new Http2ConnectionError(Http2Error.EnhanceYourCalm, $"header block exceeds {BlockMax} bytes");
        _block.Write(payload);
        if (!header.Has(Http2Flags.EndHeaders)) return null;
        ReadOnlySpan<byte> whole = _block.WrittenSpan;
        _block = null;
        return TakeBlock(whole);
    }

    private Http2ConnectionError? TakeBlock(ReadOnlySpan<byte> block)
    {
        var fields = new List<HeaderField>(8);
        HeaderBlockResult result = _headers.Decode(block, fields);
        if (result == HeaderBlockResult.Malformed)
            return new Http2ConnectionError(Http2Error.Compression, "header block cannot be decoded");
        bool isOver = _blockBegin.Has(Http2Flags.EndStream);
        int id = _blockBegin.Stream;
        if (_request is not null) return TakeResponseBlock(fields, id, isOver);
        if (id <= _lastId)
        {
            // Either trailers, which are unused here, or headers that raced with the end of the response.
            if (Find(id) is { } known && isOver) TakeEnd(known);
            return null;
        }

        _lastId = id;
        string? path = fields.Find(static field => field.Name == ":path").Value;
        if (result == HeaderBlockResult.TooLarge || path?.Length > PathMax)
        {
            lock (_gate) QueueLastHeaders(id, isOver, s_headersTooLarge);
            return null;
        }

        Http2Stream? stream = path is null ? null : Add(new Http2Stream(this, id, path)
        {
            Headers = RetainedHeaders(fields),
            IsBidirectional = _service.IsBidirectional(path),
        });
        if (stream is null) QueueReset(id, path is null ? Http2Error.Protocol : Http2Error.RefusedStream);
        else if (isOver) TakeEnd(stream);
        else if (stream.IsBidirectional) Dispatch(stream);
        return null;
    }

    private List<HeaderField>? RetainedHeaders(List<HeaderField> fields)
    {
        List<HeaderField>? retained = null;
        foreach (HeaderField field in fields)
        {
            if (_service.RetainsHeader(field.Name) && !Contains(retained, field.Name)) (retained ??= []).Add(field);
        }

        return retained;

        static bool Contains(List<HeaderField>? known, string name) => known?.Exists(field => field.Name == name) == true;
    }

    private Http2ConnectionError? TakeData(in Http2FrameHeader header, ReadOnlySpan<byte> payload)
    {
        if (header.Stream == 0 || header.Stream > _lastId) return Wrong($"DATA on idle stream {header.Stream}");
        if (!TryUnpad(header, ref payload)) return Wrong("padding exceeds the frame length");
        if (Interlocked.Add(ref _receiveWindow, -header.Length) < 0)
            return new Http2ConnectionError(Http2Error.FlowControl, "DATA exceeds the flow-control window");
        Http2Stream? stream = Find(header.Stream);
        if (stream is null || stream.HasResponse)
        {
            // The connection's window is credited immediately, so a stream that is not being read does not block the others.
            Credit(header.Length);
            if (stream is { IsBidirectional: true, IsRequestOver: false }) Deliver(stream, header, payload);
            else if (stream is not null && header.Has(Http2Flags.EndStream)) TakeEnd(stream);
            return null;
        }

        // Buffered body bytes count against the window until the response starts; padding is credited immediately.
        Credit(header.Length - payload.Length);
        stream.AddBody(payload);
        if (header.Has(Http2Flags.EndStream)) TakeEnd(stream);
        else if (_service.IsEnough(stream.Body.Span)) Dispatch(stream);
        return null;
    }

    /// <summary>Buffers a DATA frame of a bidirectional stream, or resets a stream that exceeds its window.</summary>
    private void Deliver(Http2Stream stream, in Http2FrameHeader header, ReadOnlySpan<byte> payload)
    {
        bool fits;
        lock (_gate)
        {
            stream.WindowUsed += header.Length;
            fits = stream.WindowUsed <= stream.ReceiveWindow;
            if (fits) stream.AddBody(payload);
        }

        if (!fits) Reset(stream, Http2Error.FlowControl);
        else if (header.Has(Http2Flags.EndStream)) TakeEnd(stream);
        else stream.Received?.Invoke();
    }

    /// <inheritdoc cref="Http2Stream.TakeBody"/>
    internal ReadOnlyMemory<byte> TakeBody(Http2Stream stream, out bool isLast)
    {
        ReadOnlyMemory<byte> body;
        lock (_gate)
        {
            (body, isLast) = (stream.Body, stream.IsRequestOver);
            stream.ClearBody();
            if (stream.WindowUsed < StreamReceiveWindow / 2 || stream.IsClosed || isLast) return body;
            QueueWindowUpdate(stream.Id, stream.WindowUsed);
            stream.WindowUsed = 0;
        }

        Flush();
        return body;
    }

    /// <inheritdoc cref="Http2Stream.GrowReceiveWindow"/>
    internal void GrowReceiveWindow(Http2Stream stream, int size)
    {
        lock (_gate)
        {
            int more = size - stream.ReceiveWindow;
            if (more <= 0 || stream.IsClosed) return;

            // A client's stream does not exist until its headers are sent.
            if (stream == _request) QueueHead(stream);
            stream.ReceiveWindow = size;
            QueueWindowUpdate(stream.Id, more);
            if (size > _grownWindow)
            {
                Interlocked.Add(ref _receiveWindow, size - _grownWindow);
                QueueWindowUpdate(0, size - _grownWindow);
                _grownWindow = size;
            }
        }

        Flush();
    }

    /// <summary>Handles the end of a request.</summary>
    private void TakeEnd(Http2Stream stream)
    {
        stream.IsRequestOver = true;
        if (stream.HasResponse) stream.Received?.Invoke();
        else Dispatch(stream);
    }

    private void Dispatch(Http2Stream stream)
    {
        stream.HasResponse = true;
        Credit(stream.Body.Length);
        _ = _service.HandleAsync(stream);
    }

    private Http2ConnectionError? TakeReset(in Http2FrameHeader header)
    {
        if (header.Length != sizeof(int)) return WrongSize(header);
        if (header.Stream == 0 || header.Stream > _lastId) return Wrong($"RST_STREAM on idle stream {header.Stream}");
        if (Find(header.Stream) is not { } stream) return null;
        if (!stream.HasResponse) Credit(stream.Body.Length);
        lock (_gate) Remove(stream);
        stream.AbortSource?.Cancel();
        return null;
    }

    /// <summary>Open streams continue, so the reason only matters once the connection ends.</summary>
    private Http2ConnectionError? TakeGoAway(ReadOnlySpan<byte> payload)
    {
        const int FixedBytes = 2 * sizeof(int), TextBytesMax = 256;
        if (payload.Length < FixedBytes) return null;
        var code = (Http2Error)BinaryPrimitives.ReadInt32BigEndian(payload[sizeof(int)..]);
        string text = Encoding.UTF8.GetString(payload[FixedBytes..Math.Min(payload.Length, FixedBytes + TextBytesMax)]);
        EndReason = $"the peer sent GOAWAY with error code {code}{(text.Length > 0 ? ": " + text : "")}";
        return null;
    }

    private Http2ConnectionError? TakePing(in Http2FrameHeader header, ReadOnlySpan<byte> payload)
    {
        if (payload.Length != PingSize) return WrongSize(header);
        if (!header.Has(Http2Flags.Ack)) QueuePingAck(payload);
        return null;
    }

    private Http2ConnectionError? TakeSettings(in Http2FrameHeader header, ReadOnlySpan<byte> payload)
    {
        if (header.Stream != 0) return Wrong("SETTINGS on a non-zero stream");
        if (payload.Length % SettingSize != 0 || (header.Has(Http2Flags.Ack) && !payload.IsEmpty)) return WrongSize(header);
        _hasSettings = true;
        if (header.Has(Http2Flags.Ack)) return null;
        bool reducesTable = false;
        for (; !payload.IsEmpty; payload = payload[SettingSize..])
        {
            // The other settings do not affect the server, which uses no push and only small frames.
            var setting = (Http2Setting)BinaryPrimitives.ReadUInt16BigEndian(payload);
            uint value = BinaryPrimitives.ReadUInt32BigEndian(payload[2..]);
            reducesTable |= setting == Http2Setting.HeaderTableSize && value < HeaderTable.SizeMax;
            if (setting == Http2Setting.InitialWindowSize && (value > int.MaxValue || !TryChangeWindows((int)value)))
                return new Http2ConnectionError(Http2Error.FlowControl, $"a window of {value} bytes");
        }

        QueueSettingsAck(reducesTable);
        return null;
    }

    private Http2ConnectionError? TakeWindowUpdate(in Http2FrameHeader header, ReadOnlySpan<byte> payload)
    {
        if (payload.Length != sizeof(int)) return WrongSize(header);
        if (header.Stream > _lastId) return Wrong($"WINDOW_UPDATE on idle stream {header.Stream}");
        int more = BinaryPrimitives.ReadInt32BigEndian(payload) & Http2FrameHeader.StreamMask;
        if (header.Stream == 0)
        {
            if (more == 0) return Wrong("WINDOW_UPDATE with a zero increment");
            return TryGrow(more) ? null : new Http2ConnectionError(Http2Error.FlowControl, "flow-control window overflow");
        }

        if (Find(header.Stream) is not { } stream || (more > 0 && TryGrow(stream, more))) return null;
        Reset(stream, more == 0 ? Http2Error.Protocol : Http2Error.FlowControl);
        return null;
    }

    private void Reset(Http2Stream stream, Http2Error code)
    {
        QueueReset(stream.Id, code);
        lock (_gate) Remove(stream);
        stream.AbortSource?.Cancel();
    }

    private Http2Stream? Find(int id)
    {
        lock (_gate) return _streams.GetValueOrDefault(id);
    }

    /// <summary>Registers a stream. Returns null if the stream limit is reached.</summary>
    private Http2Stream? Add(Http2Stream stream)
    {
        lock (_gate)
        {
            if (_streams.Count >= StreamsMax) return null;
            stream.SendWindow = _firstSendWindow;
            _streams.Add(stream.Id, stream);
            return stream;
        }
    }

    /// <summary>Credits released bytes to the receive window. Sends a WINDOW_UPDATE once half the window has accumulated.</summary>
    private void Credit(int count)
    {
        _credit += count;
        if (_credit < ReceiveWindow / 2) return;
        QueueWindowUpdate(0, _credit);
        Interlocked.Add(ref _receiveWindow, _credit);
        _credit = 0;
    }
}
