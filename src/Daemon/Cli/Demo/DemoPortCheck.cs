using System.Net;
using System.Net.Sockets;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Cli.Demo;

/// <summary>Finds taken ports before an agent starts, so that the demo does not join or write to another program.</summary>
internal static class DemoPortCheck
{
    /// <exception cref="CommandException">A port of the agent is not available.</exception>
    public static void Verify(DemoNode node)
    {
        foreach (int port in node.TcpPorts) Bind(port, ProtocolType.Tcp, node.Name).Dispose();
        foreach (int port in node.UdpPorts) Bind(port, ProtocolType.Udp, node.Name).Dispose();
    }

    /// <exception cref="CommandException">The port is not available.</exception>
    public static Socket Bind(int port, ProtocolType protocol, string user)
    {
        bool isTcp = protocol == ProtocolType.Tcp;
        var socket = new Socket(AddressFamily.InterNetwork, isTcp ? SocketType.Stream : SocketType.Dgram, protocol);
        try
        {
            socket.Bind(new IPEndPoint(IPAddress.Loopback, port));
            return socket;
        }
        catch (SocketException ex)
        {
            socket.Dispose();
            string problem = ex.SocketErrorCode == SocketError.AddressAlreadyInUse
                ? "which is in use. Stop the agent, demo or other program that uses it, or select"
                : $"but cannot bind it: {GoErrors.Socket(ex)}. Select";
            throw new CommandException($"{user} needs {(isTcp ? "TCP" : "UDP")} port {port}, {problem} other ports with -base-port.");
        }
    }
}
