using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests.Outside;

/// <summary>A mock TCP service on a loopback port whose behavior the test controls.</summary>
/// <param name="serve">Handles one connection; may return at any time.</param>
internal sealed class TcpService(Func<NetworkStream, Task> serve) : IDisposable
{
    private static readonly TimeSpan s_slowness = TimeSpan.FromSeconds(2);

    private readonly ConcurrentBag<Socket> _held = [];
    private readonly CancellationTokenSource _end = new();
    private Socket? _listener;
    private volatile DependencyBehavior _mood = DependencyBehavior.Refusing;
    private volatile int _calls;

    public int Port { get; } = Ports.Free();

    /// <summary>The number of accepted connections. Refused connections are not counted.</summary>
    public int Calls => _calls;

    /// <summary>Sets the behavior for new connections. Connections that are waiting for a response keep waiting.</summary>
    public void Be(DependencyBehavior behavior)
    {
        _mood = behavior;
        if (behavior == DependencyBehavior.Refusing)
        {
            _listener?.Dispose();
            _listener = null;
        }
        else if (_listener is null)
        {
            _listener = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
            _listener.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.ReuseAddress, true);
            _listener.Bind(new IPEndPoint(IPAddress.Loopback, Port));
            _listener.Listen(1024);
            _ = AcceptAsync(_listener);
        }
    }

    public void Dispose()
    {
        _end.Cancel();
        _listener?.Dispose();
        foreach (Socket socket in _held) socket.Dispose();
        _end.Dispose();
    }

    private async Task AcceptAsync(Socket listener)
    {
        try
        {
            while (true)
            {
                Socket socket = await listener.AcceptAsync();
                Interlocked.Increment(ref _calls);
                _held.Add(socket);
                _ = RespondAsync(socket);
            }
        }
        catch (Exception exception) when (exception is SocketException or ObjectDisposedException)
        {
            // The listener was closed.
        }
    }

    private async Task RespondAsync(Socket socket)
    {
        try
        {
            if (_mood == DependencyBehavior.Silent) return;
            if (_mood == DependencyBehavior.Slow) await Task.Delay(s_slowness, _end.Token);
            await using var stream = new NetworkStream(socket, ownsSocket: true);
            await serve(stream);
        }
        catch (Exception exception) when (
            exception is IOException or SocketException or ObjectDisposedException or OperationCanceledException)
        {
            // The caller gave up, or the test is over.
        }
    }
}
