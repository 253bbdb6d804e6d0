using System.Net.Sockets;
using System.Runtime.CompilerServices;

namespace Consul.Fast.Net.Transport;

/// <summary>
/// A network stream whose zero-byte reads complete only when data or EOF is available. .NET's complete on any socket event, even for data
/// that was already read, which makes TLS rent a buffer and hold it while the connection is idle.
/// </summary>
/// <remarks>The few sockets on a poller give up that guarantee to save a system call; see <see cref="PolledOperations"/>.</remarks>
public sealed class SocketStream : NetworkStream
{
    private readonly SystemSocket? _owner;
    private readonly bool _hasExactZeroByteReads = true;

    /// <summary>Takes ownership of the socket and makes it non-blocking.</summary>
    public SocketStream(Socket socket)
        : base(socket, ownsSocket: true) => socket.Blocking = false;

    /// <summary>Creates a stream that waits on its owner's poller whenever the owner has one.</summary>
    /// <param name="hasExactZeroByteReads">False saves a system call, for a reader that checks for data itself.</param>
    internal SocketStream(SystemSocket owner, bool hasExactZeroByteReads)
        : this(owner.Native) => (_owner, _hasExactZeroByteReads) = (owner, hasExactZeroByteReads);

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

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (_owner?.Polled is { } polled) return polled.ReceiveAsync(buffer, SocketFlags.None, cancellationToken);
        return buffer.IsEmpty && _hasExactZeroByteReads ? WaitAsync(cancellationToken) : base.ReadAsync(buffer, cancellationToken);
    }

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) =>
        _owner?.Polled?.SendAsync(buffer, cancellationToken) ?? base.WriteAsync(buffer, cancellationToken);

    protected override void Dispose(bool disposing)
    {
        if (disposing) _owner?.BeginClose();
        base.Dispose(disposing);
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<int> WaitAsync(CancellationToken cancellation)
    {
        do await base.ReadAsync(Memory<byte>.Empty, cancellation).ConfigureAwait(false);
        while (!IsReady);
        return 0;
    }
}
