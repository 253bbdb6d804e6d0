using System.Net;
using System.Net.Sockets;
using Consul.Fast.Net.Platform;

namespace Consul.Fast.Net.Transport;

/// <summary>Socket options for all TCP connections, and address normalization.</summary>
public static class SocketTuning
{
    /// <summary>
    /// Maximum unsent bytes in the kernel (<c>TCP_NOTSENT_LOWAT</c>). Without a limit, a bulk transfer would queue megabytes ahead of a
    /// small RPC, where it cannot be prioritized.
    /// </summary>
    private const int UnsentMax = 128 * 1024;

    /// <summary>Keepalive idle time and probe interval, as in Consul. A peer is considered dead after nine unanswered probes.</summary>
    private const int KeepAliveSeconds = 15;

    /// <summary>Disables Nagle's algorithm and enables keepalives. Options that the platform lacks are ignored.</summary>
    public static void Apply(Socket socket)
    {
        if (socket.AddressFamily == AddressFamily.Unix) return;
        try
        {
            socket.NoDelay = true;
            EnableKeepAlive(socket);
            CurrentPlatform.Sockets.LimitUnsent(socket, UnsentMax);
        }
        catch (SocketException)
        {
            // The peer may already have disconnected; the next read will report it.
        }
    }

    /// <summary>Enables TCP keepalives. Set on a listener, they apply to every connection that it accepts.</summary>
    public static void EnableKeepAlive(Socket socket)
    {
        socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
        try
        {
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, KeepAliveSeconds);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, KeepAliveSeconds);
        }
        catch (SocketException ex) when (ex.SocketErrorCode is SocketError.ProtocolOption or SocketError.InvalidArgument)
        {
            // Older versions of Windows lack these options, and use their own intervals.
        }
    }

    /// <summary>Converts an IPv4-mapped IPv6 endpoint to IPv4.</summary>
    public static IPEndPoint Plain(EndPoint? endPoint) => endPoint switch
    {
        IPEndPoint { Address.IsIPv4MappedToIPv6: true } mapped => new IPEndPoint(mapped.Address.MapToIPv4(), mapped.Port),
        IPEndPoint plain => plain,
        _ => new IPEndPoint(IPAddress.None, 0),
    };
}
