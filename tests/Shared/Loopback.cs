using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;

namespace Consul.Fast.Tests;

/// <summary>Loopback addresses and ports that parallel tests cannot take. A released port on 127.0.0.1 can be reused at any time.</summary>
internal static class Loopback
{
    /// <summary>Keeps the reserved ports bound until the process exits.</summary>
    private static readonly ConcurrentQueue<Socket> s_reserved = new();

    private static int s_addresses;

    /// <summary>Returns a TCP endpoint that refuses connections, because its socket is bound but never listens.</summary>
    public static IPEndPoint ClosedPort()
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        s_reserved.Enqueue(socket);
        socket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        return (IPEndPoint)socket.LocalEndPoint!;
    }

    /// <summary>Returns an address of its own to a test that releases a port and binds it again.</summary>
    public static IPAddress PrivateAddress()
    {
        int process = Environment.ProcessId;
        int host = 1 + (Interlocked.Increment(ref s_addresses) % 250);
        return new IPAddress([127, (byte)(200 + (process % 50)), (byte)(process / 50 % 250), (byte)host]);
    }
}
