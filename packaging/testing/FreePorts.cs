using System.Net;
using System.Net.Sockets;

namespace Consul.Fast.Testing;

/// <summary>Finds unused loopback ports. Another process can still take one before the agent binds it.</summary>
internal static class FreePorts
{
    /// <summary>Returns distinct ports that are free for TCP.</summary>
    public static int[] Find(int count)
    {
        var sockets = new List<Socket>();
        try
        {
            while (sockets.Count < count) sockets.Add(Bind(0));
            return [.. sockets.Select(static socket => ((IPEndPoint)socket.LocalEndPoint!).Port)];
        }
        finally
        {
            foreach (Socket socket in sockets) socket.Dispose();
        }
    }

    /// <summary>Binds a port without listening, so that no other test finds it free. Returns null if the port is in use.</summary>
    public static Socket? TryReserve(int port)
    {
        try
        {
            return Bind(port);
        }
        catch (SocketException)
        {
            return null;
        }
    }

    private static Socket Bind(int port)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            socket.Bind(new IPEndPoint(IPAddress.Loopback, port));
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}
