namespace Consul.Fast.Daemon.Grpc.Subscriptions;

/// <summary>
/// Creates the HTTP/2 client for subscriptions, which multiplexes many streams, possibly idle for months, over a few connections.
/// </summary>
internal static class SubscriptionClient
{
    /// <summary>The idle time before a keepalive ping. Consul closes a connection whose pings are less than 15 s apart.</summary>
    internal static readonly TimeSpan PingDelay = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan s_pingTimeout = TimeSpan.FromSeconds(10);

    /// <param name="connect">Opens a connection to a server.</param>
    public static HttpMessageInvoker Create(Func<SocketsHttpConnectionContext, CancellationToken, ValueTask<Stream>> connect) =>
        new(new SocketsHttpHandler
        {
            UseProxy = false,
            UseCookies = false,
            AllowAutoRedirect = false,
            ActivityHeadersPropagator = null,
            EnableMultipleHttp2Connections = true,
            KeepAlivePingDelay = PingDelay,
            KeepAlivePingTimeout = s_pingTimeout,
            KeepAlivePingPolicy = HttpKeepAlivePingPolicy.WithActiveRequests,
            ConnectCallback = connect,
        });
}
