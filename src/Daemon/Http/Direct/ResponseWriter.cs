using System.Buffers;
using System.Globalization;
using System.IO.Pipelines;
using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace Consul.Fast.Daemon.Http.Direct;

/// <summary>
/// Gathers answers and sends them with one call to the system where the socket takes them. Holds memory only while something is unsent.
/// One user at a time.
/// </summary>
internal sealed class ResponseWriter(Socket socket) : PipeWriter
{
    private const int FirstSize = 4096;

    /// <summary>Room for the length of a piece, in eight digits, and its end of line.</summary>
    private const int PieceHead = 10;

    /// <summary>What stands behind a piece.</summary>
    private const int PieceTail = 2;

    /// <summary>From this size on a copy costs more than to send two parts.</summary>
    private const int UncopiedMin = 16 * 1024;

    [ThreadStatic]
    private static ArraySegment<byte>[]? _parts;

    private byte[] _array = [];
    private int _length;

    // A body behind what is gathered, until anything else is written or sent.
    private ArraySegment<byte> _uncopied;

    // Where the last answer begins; -1 unless all of it is gathered.
    private int _answer = -1;

    // Of a body without a declared length: where the present piece begins, or -1.
    private int _piece = -1;
    private bool _isInPieces;

    /// <summary>Whether the client can no longer be reached; what is written is dropped.</summary>
    public bool IsGone { get; private set; }

    public override bool CanGetUnflushedBytes => true;

    public override long UnflushedBytes => _length + _uncopied.Count;

    /// <summary>Whether something is unsent, and takes little memory here.</summary>
    public bool HoldsLittle => _length is > 0 and < UncopiedMin;

    /// <summary>Empty unless all of it is gathered.</summary>
    public ReadOnlySpan<byte> LastAnswer => _answer < 0 ? default : _array.AsSpan(_answer.._length);

    /// <summary>Begins an answer with its head.</summary>
    public void Begin(ResponseHead head, bool closes)
    {
        Reserve(head.SizeMax());
        _answer = _length;
        _length += head.Write(_array.AsSpan(_length), closes);
        _isInPieces = head.ContentLength is null;
    }

    /// <summary>Ends the answer; the next one may begin.</summary>
    public void End()
    {
        if (!_isInPieces) return;
        EndPiece();
        _isInPieces = false;
        "0\r\n\r\n"u8.CopyTo(GetSpan(5));
        Advance(5);
    }

    /// <summary>Writes a whole body that never changes. A large one is not copied as far as the socket takes it at once.</summary>
    public void WriteShared(ReadOnlyMemory<byte> body)
    {
        SendUncopied();
        if (!_isInPieces && body.Length >= UncopiedMin && MemoryMarshal.TryGetArray(body, out _uncopied)) _answer = -1;
        else Gather(body.Span);
    }

    /// <summary>Sends answers that have ended as far as the socket takes them now.</summary>
    public void SendGathered()
    {
        ArraySegment<byte> body = _uncopied;
        _uncopied = default;
        if (IsGone) return;
        int sent = body.Count == 0 ? SendNow(_array.AsSpan(0, _length)) : SendGatheredAnd(body);
        int gathered = Math.Min(sent, _length);
        _array.AsSpan(gathered.._length).CopyTo(_array);
        _length -= gathered;
        if (_length == 0) Release();
        Gather(body.AsSpan(sent - gathered));
    }

    /// <summary>Sends a whole answer as far as the socket takes it now, and gathers the rest.</summary>
    public void Repeat(ReadOnlySpan<byte> answer)
    {
        int sent = _length == 0 && !IsGone ? SendNow(answer) : 0;
        Gather(answer[sent..]);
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
        if (_length == 0) return new ValueTask<FlushResult>(new FlushResult(isCanceled: false, IsGone));
        if (!IsGone)
        {
            int sent = SendNow(_array.AsSpan(0, _length));
            if (!IsGone && sent < _length) return SendRestAsync(sent, cancellationToken);
        }

        Release();
        return new ValueTask<FlushResult>(new FlushResult(isCanceled: false, IsGone));
    }

    public override void CancelPendingFlush()
    {
        // Nobody waits for a flush but its caller, who has a token for that.
    }

    public override void Complete(Exception? exception = null) => Release();

    /// <returns>How much the socket has taken.</returns>
    private int SendNow(ReadOnlySpan<byte> bytes)
    {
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
        _answer = -1;
        IsGone = error is not (SocketError.Success or SocketError.WouldBlock);
        return sent;
    }

    private async ValueTask<FlushResult> SendRestAsync(int sent, CancellationToken cancellation)
    {
        try
        {
            while (sent < _length)
                sent += await socket.SendAsync(_array.AsMemory(sent, _length - sent), SocketFlags.None, cancellation);
        }
        catch (Exception gone) when (gone is SocketException or ObjectDisposedException)
        {
            IsGone = true;
        }
        finally
        {
            // What was sent in part cannot be sent again.
            IsGone |= sent < _length;
            Release();
        }

        return new FlushResult(isCanceled: false, IsGone);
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
            // An empty piece would be the end of the body.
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
        byte[] larger = ArrayPool<byte>.Shared.Rent(Math.Max(needed, Math.Max(FirstSize, _array.Length * 2)));
        _array.AsSpan(0, _length).CopyTo(larger);
        if (_array.Length > 0) ArrayPool<byte>.Shared.Return(_array);
        _array = larger;
    }

    private void Release()
    {
        _length = 0;
        _uncopied = default;
        _piece = -1;
        _answer = -1;
        if (_array.Length == 0) return;
        ArrayPool<byte>.Shared.Return(_array);
        _array = [];
    }
}
