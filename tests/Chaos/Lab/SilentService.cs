using System.Net;
using System.Net.Sockets;

namespace Consul.Fast.Chaos.Tests.Lab;

/// <summary>An external service that accepts connections but never reads or writes.</summary>
internal sealed class SilentService : IDisposable
{
    private readonly Socket _listener = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);

    public SilentService(string address)
    {
        _listener.Bind(new IPEndPoint(IPAddress.Parse(address), 0));
        _listener.Listen();
    }

    public EndPoint Address => _listener.LocalEndPoint!;

    public void Dispose() => _listener.Dispose();
}
