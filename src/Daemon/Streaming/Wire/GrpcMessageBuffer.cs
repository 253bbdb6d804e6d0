namespace Consul.Fast.Daemon.Streaming.Wire;

/// <summary>Reassembles the messages of a gRPC stream from chunks of any size. Holds no memory between messages. Not thread safe.</summary>
/// <param name="maxBytes">The maximum size of a message.</param>
internal sealed class GrpcMessageBuffer(int maxBytes)
{
    private ReadOnlyMemory<byte> _unread;

    /// <summary>The array that ends with the unread bytes and has room for more; null while they are part of a caller's chunk.</summary>
    private byte[]? _joined;
    private int _joinedLength;

    /// <param name="chunk">Must not change afterwards.</param>
    public void Append(ReadOnlyMemory<byte> chunk)
    {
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
        GrpcFrameStatus status = GrpcFrame.Peek(_unread.Span, maxBytes, out uint length);
        invalid = GrpcFrame.GetError(status, length, maxBytes);
        if (status != GrpcFrameStatus.Message) return false;
        message = _unread.Span.Slice(GrpcFrame.HeaderBytes, (int)length);
        _unread = _unread[(GrpcFrame.HeaderBytes + (int)length)..];
        if (_unread.IsEmpty) (_unread, _joined) = (default, null);
        return true;
    }
}
