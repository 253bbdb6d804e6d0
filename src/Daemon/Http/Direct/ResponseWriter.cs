using System.Globalization;
using System.IO.Pipelines;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Consul.Fast.Net.Buffers;

namespace Consul.Fast.Daemon.Http.Direct;

/// <summary>
/// Buffers responses and sends them in a single system call if the socket has room. Holds memory only while there is unsent data. Not
/// thread safe.
/// </summary>
/// <param name="tls">The stream that encrypts for the socket, or null. If set, only a flush sends data.</param>
#pragma warning disable CA1001 // A CancellationTokenSource without a timer needs no disposal.
internal sealed class ResponseWriter(Socket socket, Stream? tls = null) : PipeWriter
#pragma warning restore CA1001
{
    private const int FirstSize = 4096;

    /// <summary>The size of a chunk header: eight hex digits for the length, plus CRLF.</summary>
    private const int PieceHead = 10;

    /// <summary>The size of the CRLF that follows a chunk.</summary>
    private const int PieceTail = 2;

    /// <summary>At this size and above, copying a body costs more than a vectored send.</summary>
    private const int UncopiedMin = 16 * 1024;

    [ThreadStatic]
    private static ArraySegment<byte>[]? _parts;

    private byte[] _array = [];
    private int _length;

    // A body that follows the buffered bytes without being copied. Held until the next write or send.
    private ArraySegment<byte> _uncopied;

    // The offset of the last response; -1 unless the response is fully buffered.
    private int _responseStart = -1;

    // The offset of the current chunk of a chunked body, or -1.
    private int _piece = -1;
    private bool _isInPieces;
    private volatile bool _isAborted;
    private CancellationTokenSource? _aborted;

    /// <summary>Whether the client has disconnected. Further output is discarded.</summary>
    public bool IsAborted => _isAborted;

    /// <summary>Canceled when <see cref="IsAborted"/> becomes true. Allocated on demand.</summary>
    public CancellationToken Aborted
    {
        get
        {
            if (_aborted is null) Interlocked.CompareExchange(ref _aborted, new CancellationTokenSource(), null);
            return _isAborted ? new CancellationToken(canceled: true) : _aborted.Token;
        }
    }

    public override bool CanGetUnflushedBytes => true;

    public override long UnflushedBytes => _length + _uncopied.Count;

    /// <summary>Whether the buffer holds unsent data, but only a small amount.</summary>
    public bool HoldsLittle => _length is > 0 and < UncopiedMin;

    /// <summary>Records that the connection is lost. Thread safe.</summary>
    public void MarkAborted()
    {
        _isAborted = true;
        Interlocked.MemoryBarrier();
        _ = _aborted?.CancelAsync();
    }

    /// <summary>The bytes of the last response; empty unless the response is fully buffered.</summary>
    public ReadOnlySpan<byte> LastResponse => _responseStart < 0 ? default : _array.AsSpan(_responseStart.._length);

    /// <summary>Starts a response by writing its head.</summary>
    public void Begin(ResponseHead head, bool closes)
    {
        Reserve(head.SizeMax());
        _responseStart = _length;
        _length += head.Write(_array.AsSpan(_length), closes);
        _isInPieces = head.ContentLength is null;
    }

    /// <summary>Ends the current response, so that the next one can start.</summary>
    public void End()
    {
        if (!_isInPieces) return;
        EndPiece();
        _isInPieces = false;
        "0\r\n\r\n"u8.CopyTo(GetSpan(5));
        Advance(5);
    }

    /// <summary>
    /// Writes a complete, immutable body. For a large body, only the part that the socket does not accept immediately is copied.
    /// </summary>
    public void WriteShared(ReadOnlyMemory<byte> body)
    {
        SendUncopied();
        if (tls is null && !_isInPieces && body.Length >= UncopiedMin && MemoryMarshal.TryGetArray(body, out _uncopied))
            _responseStart = -1;
        else Gather(body.Span);
    }

    /// <summary>Sends as much of the completed responses as the socket accepts without blocking.</summary>
    public void SendGathered()
    {
        ArraySegment<byte> body = _uncopied;
        _uncopied = default;
        if (IsAborted) return;
        int sent = body.Count == 0 ? SendNow(_array.AsSpan(0, _length)) : SendGatheredAnd(body);
        int gathered = Math.Min(sent, _length);
        _array.AsSpan(gathered.._length).CopyTo(_array);
        _length -= gathered;
        if (_length == 0) Release();
        Gather(body.AsSpan(sent - gathered));
    }

    /// <summary>Sends as much of a complete response as the socket accepts without blocking, and buffers the rest.</summary>
    public void Repeat(ReadOnlySpan<byte> response)
    {
        int sent = _length == 0 && !IsAborted ? SendNow(response) : 0;
        Gather(response[sent..]);
    }

    public override void Advance(int bytes)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan((uint)bytes, (uint)(_array.Length - _length), nameof(bytes));
        _length += bytes;
    }

    public override Memory<byte> GetMemory(int sizeHint = 0)
    {
        BeginPiece(sizeHint);
        return _array.AsMemory(_length, _array.Length - _length - PieceTail);
    }

    public override Span<byte> GetSpan(int sizeHint = 0)
    {
        BeginPiece(sizeHint);
        return _array.AsSpan(_length, _array.Length - _length - PieceTail);
    }

    public override ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default)
    {
        EndPiece();
        SendUncopied();
        if (_length == 0) return new ValueTask<FlushResult>(new FlushResult(isCanceled: false, IsAborted));
        if (!IsAborted)
        {
            int sent = SendNow(_array.AsSpan(0, _length));
            if (!IsAborted && sent < _length) return SendRestAsync(sent, cancellationToken);
        }

        Release();
        return new ValueTask<FlushResult>(new FlushResult(isCanceled: false, IsAborted));
    }

    public override void CancelPendingFlush()
    {
        // Only the caller of FlushAsync waits for a flush, and it can cancel through its token.
    }

    public override void Complete(Exception? exception = null) => Release();

    /// <returns>The number of bytes that the socket accepted.</returns>
    private int SendNow(ReadOnlySpan<byte> bytes)
    {
        // An encrypted record cannot be taken back, so it is written only by a caller that can wait for the socket.
        if (tls is not null) return Noted(0, SocketError.WouldBlock);
        try
        {
            return Noted(socket.Send(bytes, SocketFlags.None, out SocketError error), error);
        }
        catch (ObjectDisposedException)
        {
            return Noted(0, SocketError.Shutdown);
        }
    }

    /// <inheritdoc cref="SendNow"/>
    private int SendGatheredAnd(ArraySegment<byte> more)
    {
        ArraySegment<byte>[] parts = _parts ??= new ArraySegment<byte>[2];
        (parts[0], parts[1]) = (new ArraySegment<byte>(_array, 0, _length), more);
        try
        {
            return Noted(socket.Send(parts, SocketFlags.None, out SocketError error), error);
        }
        catch (ObjectDisposedException)
        {
            return Noted(0, SocketError.Shutdown);
        }
        finally
        {
            Array.Clear(parts);
        }
    }

    private int Noted(int sent, SocketError error)
    {
        _responseStart = -1;
        if (error is not (SocketError.Success or SocketError.WouldBlock)) MarkAborted();
        return sent;
    }

    private async ValueTask<FlushResult> SendRestAsync(int sent, CancellationToken cancellation)
    {
        try
        {
            if (tls is not null)
            {
                await tls.WriteAsync(_array.AsMemory(sent, _length - sent), cancellation);
                sent = _length;
            }

            while (sent < _length)
                sent += await socket.SendAsync(_array.AsMemory(sent, _length - sent), SocketFlags.None, cancellation);
        }
        catch (Exception ex) when (ex is SocketException or IOException or ObjectDisposedException)
        {
            MarkAborted();
        }
        finally
        {
            // A partial send cannot be retried.
            if (sent < _length) MarkAborted();
            Release();
        }

        return new FlushResult(isCanceled: false, IsAborted);
    }

    private void SendUncopied()
    {
        if (_uncopied.Count > 0) SendGathered();
    }

    private void Gather(ReadOnlySpan<byte> bytes)
    {
        if (bytes.IsEmpty) return;
        bytes.CopyTo(GetSpan(bytes.Length));
        Advance(bytes.Length);
    }

    private void BeginPiece(int sizeHint)
    {
        Reserve(PieceHead + Math.Max(sizeHint, 1) + PieceTail);
        if (!_isInPieces || _piece >= 0) return;
        _piece = _length;
        _length += PieceHead;
    }

    private void EndPiece()
    {
        if (_piece < 0) return;
        int start = _piece;
        _piece = -1;
        int bytes = _length - start - PieceHead;
        if (bytes == 0)
        {
            // An empty chunk would terminate the body.
            _length = start;
            return;
        }

        Span<byte> head = _array.AsSpan(start, PieceHead);
        bytes.TryFormat(head, out _, "x8", CultureInfo.InvariantCulture);
        "\r\n"u8.CopyTo(head[8..]);
        "\r\n"u8.CopyTo(_array.AsSpan(_length));
        _length += PieceTail;
    }

    private void Reserve(int bytes)
    {
        SendUncopied();
        int needed = checked(_length + bytes);
        if (needed <= _array.Length) return;
        byte[] larger = BufferPool.Shared.Rent(Math.Max(needed, Math.Max(FirstSize, _array.Length * 2)));
        _array.AsSpan(0, _length).CopyTo(larger);
        if (_array.Length > 0) BufferPool.Shared.Return(_array);
        _array = larger;
    }

    private void Release()
    {
        _length = 0;
        _uncopied = default;
        _piece = -1;
        _responseStart = -1;
        if (_array.Length == 0) return;
        BufferPool.Shared.Return(_array);
        _array = [];
    }
}
