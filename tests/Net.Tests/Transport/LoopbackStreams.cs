using System.Net;
using System.Net.Sockets;

namespace Consul.Fast.Net.Tests.Transport;

/// <summary>Creates both ends of a loopback TCP connection.</summary>
internal static class LoopbackStreams
{
    public static async Task<(NetworkStream Near, NetworkStream Far)> CreateAsync()
    {
        using var listener = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        listener.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        listener.Listen();
        var client = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        await client.ConnectAsync(listener.LocalEndPoint!);
        Socket server = await listener.AcceptAsync();
        return (new NetworkStream(client, ownsSocket: true), new NetworkStream(server, ownsSocket: true));
    }
}
