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
            while (sockets.Count < count)
            {
                sockets.Add(new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp));
                sockets[^1].Bind(new IPEndPoint(IPAddress.Loopback, 0));
            }

            return [.. sockets.Select(static socket => ((IPEndPoint)socket.LocalEndPoint!).Port)];
        }
        finally
        {
            foreach (Socket socket in sockets) socket.Dispose();
        }
    }
}
