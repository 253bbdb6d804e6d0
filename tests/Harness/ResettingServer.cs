using System.Net;
using System.Net.Sockets;

namespace Consul.Fast.Tests.Harness;

/// <summary>Resets every connection as soon as it is established, as the kernel does when a process is killed.</summary>
internal sealed class ResettingServer : IAsyncDisposable
{
    /// <summary>Enough connections for some resets to arrive before the client has used its socket.</summary>
    public const int Attempts = 300;

    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly Task _accepting;
    private volatile bool _isStopping;

    public ResettingServer()
    {
        _listener.Start();
        _accepting = Task.Factory.StartNew(Accept, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
    }

    public IPEndPoint EndPoint => (IPEndPoint)_listener.LocalEndpoint;

    public async ValueTask DisposeAsync()
    {
        _isStopping = true;
        await _accepting;
        _listener.Dispose();
    }

    private void Accept()
    {
        while (!_isStopping)
        {
            if (_listener.Server.Poll(TimeSpan.FromMilliseconds(50), SelectMode.SelectRead)) _listener.AcceptSocket().Close(timeout: 0);
        }
    }
}
