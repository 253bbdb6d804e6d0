using System.Net;
using System.Net.Sockets;

namespace Consul.Fast.Daemon.Tests.Http.Direct;

/// <summary>Both ends of a loopback connection. The server socket is non-blocking.</summary>
internal sealed record SocketPair(Socket Server, NetworkStream Client) : IDisposable
{
    public static SocketPair Open()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var client = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        client.Connect(listener.LocalEndpoint);
        Socket server = listener.AcceptSocket();
        server.Blocking = false;
        return new SocketPair(server, new NetworkStream(client, ownsSocket: true));
    }

    public void Dispose()
    {
        Server.Dispose();
        Client.Dispose();
    }
}
