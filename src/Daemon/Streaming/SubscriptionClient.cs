namespace Consul.Fast.Daemon.Streaming;

/// <summary>
/// Creates the HTTP/2 client for subscriptions, which multiplexes many streams, possibly idle for months, over a few connections.
/// </summary>
internal static class SubscriptionClient
{
    /// <param name="pingDelay">The idle time after which a keepalive ping is sent.</param>
    /// <param name="pingTimeout">How long to wait for the ping to be acknowledged.</param>
    /// <param name="connect">Opens a connection to a server.</param>
    public static HttpMessageInvoker Create(
        TimeSpan pingDelay, TimeSpan pingTimeout, Func<SocketsHttpConnectionContext, CancellationToken, ValueTask<Stream>> connect) =>
        new(new SocketsHttpHandler
        {
            UseProxy = false,
            UseCookies = false,
            AllowAutoRedirect = false,
            ActivityHeadersPropagator = null,
            EnableMultipleHttp2Connections = true,
            KeepAlivePingDelay = pingDelay,
            KeepAlivePingTimeout = pingTimeout,
            KeepAlivePingPolicy = HttpKeepAlivePingPolicy.WithActiveRequests,
            ConnectCallback = connect,
        });
}
