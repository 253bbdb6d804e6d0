using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Http;

/// <summary>Binds the addresses that Kestrel listens on.</summary>
internal sealed class HttpListenerFactory(ILogger logger, TimeProvider? time = null) : IConnectionListenerFactory
{
    /// <summary>The accept backlog. The kernel's own limit (somaxconn) is usually lower.</summary>
    private const int Backlog = 4096;

    public ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default)
    {
        try
        {
            Socket listener = SocketTransportOptions.CreateDefaultBoundListenSocket(endpoint);
            listener.Listen(Backlog);
            return new ValueTask<IConnectionListener>(new HttpConnectionListener(listener, endpoint is HttpsEndPoint, logger, time));
        }
        catch (SocketException exception) when (exception.SocketErrorCode == SocketError.AddressAlreadyInUse)
        {
            throw new AddressInUseException(exception.Message, exception);
        }
    }
}
