using System.Net.Sockets;
using Consul.Fast.Net.Transport;

namespace Consul.Fast.Daemon.Http.Direct;

/// <summary>The requests of an unencrypted connection, received directly from its socket.</summary>
internal sealed class SocketSource(Socket socket, SocketPoller poller) : IRequestSource
{
    private readonly PolledSocket _polled = poller.Add(socket);

    public CancellationToken Ended => _polled.Aborted;

    public ValueTask WaitAsync() => _polled.WaitAsync();

    public bool TryReceive(Span<byte> buffer, out int count) => _polled.TryReceive(buffer, out count);

    public void ForgetListeners() => _polled.ForgetListeners();

    public void Interrupt()
    {
        try
        {
            socket.Shutdown(SocketShutdown.Receive);
        }
        catch (Exception ex) when (ex is SocketException or ObjectDisposedException)
        {
            // The connection is already closed.
        }
    }

    public void OnAborted() => _polled.OnClosed();

    public void Dispose() => _polled.Dispose();
}
