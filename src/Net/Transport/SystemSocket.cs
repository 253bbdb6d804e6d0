using System.Net;
using System.Net.Sockets;
using Consul.Fast.Net.Platform;

namespace Consul.Fast.Net.Transport;

/// <summary>A TCP socket of the operating system. Its operations wait on the runtime's socket threads, or on a poller.</summary>
/// <remarks>The socket doubles as the lock, which saves an object per connection.</remarks>
internal sealed class SystemSocket(Socket socket) : ITcpSocket
{
    private volatile PolledOperations? _polled;
    private bool _isClosing;

    public INetwork Network => SystemNetwork.Instance;

    public IPEndPoint LocalEndPoint => SocketTuning.Plain(socket.LocalEndPoint);

    public IPEndPoint RemoteEndPoint => SocketTuning.Plain(socket.RemoteEndPoint);

    public Socket Native => socket;

    /// <summary>Null while the runtime's socket threads serve the socket.</summary>
    public PolledOperations? Polled => _polled;

    public ValueTask ConnectAsync(EndPoint endPoint, CancellationToken cancellation) =>
        _polled?.ConnectAsync(endPoint, cancellation) ?? socket.ConnectAsync(endPoint, cancellation);

    public ValueTask<Socket> AcceptAsync(CancellationToken cancellation) =>
        _polled?.AcceptAsync(cancellation) ?? socket.AcceptAsync(cancellation);

    public void UsePoller(SocketPoller? poller)
    {
        if (_polled?.Poller == poller) return;
        lock (socket)
        {
            ObjectDisposedException.ThrowIf(_isClosing, socket);
            _polled?.Dispose();
            _polled = poller is null ? null : new PolledOperations(socket, poller);
        }
    }

    public Stream OpenStream(bool forTls)
    {
        // A network stream can only be created for a blocking socket. The stream then makes the socket non-blocking.
        socket.Blocking = true;
        return new SocketStream(this, hasExactZeroByteReads: forTls);
    }

    public ValueTask<int> ReceiveAsync(Memory<byte> buffer, SocketFlags flags) =>
        _polled?.ReceiveAsync(buffer, flags, CancellationToken.None) ?? socket.ReceiveAsync(buffer, flags);

    public SendProgress GetSendProgress()
    {
        try
        {
            return CurrentPlatform.Sockets.GetSendProgress(socket);
        }
        catch (Exception ex) when (ex is ObjectDisposedException or SocketException)
        {
            // The connection's reader reports why it has ended.
            return default;
        }
    }

    public void Shutdown(SocketShutdown how) => socket.Shutdown(how);

    public void Abort()
    {
        BeginClose();
        socket.Close(0);
    }

    public void Dispose()
    {
        BeginClose();
        socket.Dispose();
    }

    /// <summary>Ends the operations that wait on a poller, because a poller does not report that a socket was closed locally.</summary>
    public void BeginClose()
    {
        lock (socket)
        {
            _isClosing = true;
            _polled?.Dispose();
        }
    }
}
