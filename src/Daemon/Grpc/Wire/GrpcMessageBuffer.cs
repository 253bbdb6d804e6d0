namespace Consul.Fast.Daemon.Grpc.Wire;

/// <summary>Reassembles the messages of a gRPC stream from chunks of any size. Holds no memory between messages. Not thread safe.</summary>
internal sealed class GrpcMessageBuffer(int maxBytes)
{
    private ReadOnlyMemory<byte> _unread;

    /// <summary>The array that ends with the unread bytes and has room for more; null while they are part of a caller's chunk.</summary>
    private byte[]? _joined;
    private int _joinedLength;

    /// <summary>The bytes of a discarded message that have not arrived yet.</summary>
    private long _discarding;

    /// <summary>The maximum size of a message.</summary>
    public int MaxBytes { get; set; } = maxBytes;

    /// <param name="chunk">Must not change afterwards.</param>
    public void Append(ReadOnlyMemory<byte> chunk)
    {
        int discarded = (int)Math.Min(_discarding, chunk.Length);
        _discarding -= discarded;
        chunk = chunk[discarded..];
        if (_unread.IsEmpty)
        {
            _unread = chunk;
            return;
        }

        int length = _unread.Length + chunk.Length;
        if (_joined is null || chunk.Length > _joined.Length - _joinedLength)
        {
            (_joined, _joinedLength) = (new byte[2 * length], _unread.Length);
            _unread.CopyTo(_joined);
        }

        chunk.CopyTo(_joined.AsMemory(_joinedLength));
        _joinedLength += chunk.Length;
        _unread = _joined.AsMemory(_joinedLength - length, length);
    }

    /// <summary>Consumes the next message if it is complete.</summary>
    /// <param name="invalid">Set if the next message is compressed or too large.</param>
    public bool TryTake(out ReadOnlySpan<byte> message, out GrpcStatus? invalid)
    {
        message = default;
        GrpcFrameStatus status = GrpcFrame.Peek(_unread.Span, MaxBytes, out uint length);
        invalid = GrpcFrame.GetError(status, length, MaxBytes);
        if (status != GrpcFrameStatus.Message) return false;
        message = _unread.Span.Slice(GrpcFrame.HeaderBytes, (int)length);
        Consume(GrpcFrame.HeaderBytes + (int)length);
        return true;
    }

    /// <summary>
    /// Discards a message that <see cref="TryTake"/> has reported as too large, without buffering the rest of it. Returns false until its
    /// first bytes have arrived.
    /// </summary>
    /// <param name="head">The first <paramref name="headBytes"/> of the message, or all of a shorter one.</param>
    public bool TryDiscard(int headBytes, out ReadOnlySpan<byte> head)
    {
        head = default;
        GrpcFrame.Peek(_unread.Span, MaxBytes, out uint length);
        int headLength = (int)Math.Min(length, headBytes);
        if (_unread.Length < GrpcFrame.HeaderBytes + headLength) return false;
        head = _unread.Span.Slice(GrpcFrame.HeaderBytes, headLength);
        long size = GrpcFrame.HeaderBytes + (long)length;
        _discarding = Math.Max(0, size - _unread.Length);
        Consume((int)(size - _discarding));
        return true;
    }

    private void Consume(int count)
    {
        _unread = _unread[count..];
        if (_unread.IsEmpty) (_unread, _joined) = (default, null);
    }
}
