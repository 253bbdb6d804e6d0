using System.Net;
using System.Net.Sockets;
using Consul.Fast.Net.Platform;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Net.Datagrams;

/// <summary>Binds endpoints and chooses their implementation.</summary>
public static class DatagramEndpoint
{
    /// <summary>The minimum that fits the burst of one gossip round. If the OS rejects even this size, its default is used.</summary>
    private const int ReceiveBufferMin = 64 * 1024;

    /// <summary>Binds a socket.</summary>
    /// <exception cref="SocketException">The address is in use or not local, or its address family is unavailable.</exception>
    public static IDatagramEndpoint Bind(DatagramOptions options, ILogger logger)
    {
        ArgumentNullException.ThrowIfNull(options);
        ArgumentNullException.ThrowIfNull(logger);
        var socket = new Socket(options.LocalEndPoint.AddressFamily, SocketType.Dgram, ProtocolType.Udp);
        try
        {
            socket.Blocking = false;
            if (options.LocalEndPoint.Address.Equals(IPAddress.IPv6Any)) socket.DualMode = true;
            SetReceiveBuffer(socket, options.ReceiveBufferBytes, logger);
            socket.Bind(options.LocalEndPoint);
            IDatagramEndpoint endpoint = CurrentPlatform.Sockets.CreateEndpoint(socket, options, logger);
            Log.DatagramEndpointBound(logger, endpoint.LocalEndPoint, endpoint.Mode, CurrentPlatform.Sockets.GetReceiveBufferSize(socket));
            return endpoint;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    private static void SetReceiveBuffer(Socket socket, int wanted, ILogger logger)
    {
        for (int size = wanted; size >= Math.Min(wanted, ReceiveBufferMin); size /= 2)
        {
            try
            {
                socket.ReceiveBufferSize = size;
                break;
            }
            catch (SocketException)
            {
                // Some systems reject a size above their limit; Linux caps it instead.
            }
        }

        int granted = CurrentPlatform.Sockets.GetReceiveBufferSize(socket);
        if (granted < wanted) Log.DatagramReceiveBufferSmall(logger, wanted, granted);
    }
}
