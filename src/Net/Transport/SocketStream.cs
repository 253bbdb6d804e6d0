using System.Net.Sockets;
using System.Runtime.CompilerServices;

namespace Consul.Fast.Net.Transport;

/// <summary>
/// A network stream whose zero-byte reads complete only when data or EOF is available. .NET's complete on any socket event, even for data
/// that was already read, which makes TLS rent a buffer and hold it while the connection is idle.
/// </summary>
public sealed class SocketStream : NetworkStream
{
    /// <summary>Takes ownership of the socket and makes it non-blocking.</summary>
    public SocketStream(Socket socket)
        : base(socket, ownsSocket: true) => socket.Blocking = false;

    /// <summary>True if the next read would return data, EOF or an error immediately.</summary>
    private bool IsReady
    {
        get
        {
            Span<byte> peeked = stackalloc byte[1];
            Socket.Receive(peeked, SocketFlags.Peek, out SocketError error);
            return error != SocketError.WouldBlock;
        }
    }

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
        buffer.IsEmpty ? WaitAsync(cancellationToken) : base.ReadAsync(buffer, cancellationToken);

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<int> WaitAsync(CancellationToken cancellation)
    {
        do await base.ReadAsync(Memory<byte>.Empty, cancellation).ConfigureAwait(false);
        while (!IsReady);
        return 0;
    }
}
