using System.Collections.Immutable;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Consul.Fast.Daemon.Config.Schema;
using Consul.Fast.Daemon.Files;
using Consul.Fast.Daemon.Http.Direct;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Net.Tls;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;

namespace Consul.Fast.Daemon.Http;

/// <summary>The agent's HTTP server: Kestrel without the generic host, DI container or middleware.</summary>
internal sealed class HttpServer : IAsyncDisposable
{
    /// <summary>The number of bytes by which request headers may exceed the configured limit.</summary>
    private const int HeaderSlop = 4096;

    private static readonly int DefaultHeaderBytes = KeyDefaults.Int("http_config.max_header_bytes");

    /// <summary>Kestrel copies all earlier values of a header for each repetition, on the connection thread.</summary>
    public const int MaxHeaderCount = 2048;

    /// <summary>Up to this many body bytes are read from the socket before the handler requests them.</summary>
    private const int BodyReadAheadBytes = 2 * 1024 * 1024;

    /// <summary>Maximum concurrent streams per HTTP/2 connection, the same as in Go's server.</summary>
    private const int StreamsMax = 250;

    /// <summary>
    /// By default, clients may keep connections open indefinitely. Kestrel's own infinite timeout overflows when converted to nanoseconds
    /// and closes every connection at the next tick, so this is just a very long timeout.
    /// </summary>
    private static readonly TimeSpan NoTimeout = TimeSpan.FromDays(3650);

    private readonly HttpOptions _options;
    private readonly HttpConnectionLimiter _limiter;
    private readonly ILogger _logger;
    private readonly TlsSource _tls;
    private readonly DirectServer _direct;

    /// <summary>A running Kestrel cannot add listeners, so HTTPS ports that open after startup get a second instance.</summary>
    private ImmutableArray<KestrelServer> _servers = [];

    /// <summary>HTTPS addresses that stay closed until there is a certificate.</summary>
    private HttpListenAddress[] _pending = [];

    /// <param name="tls">The certificates for the HTTPS listeners; null if there are none.</param>
    /// <param name="meter">Counts API requests; null for none.</param>
    public HttpServer(RouteTable routes, HttpOptions options, ILogger logger, TlsSource? tls = null, RequestMeter? meter = null)
    {
        _options = options;
        _logger = logger;
        Application = new HttpApplication(routes, options, logger, meter);
        _limiter = new HttpConnectionLimiter(options.Limits, logger, routes.Metrics);
        _tls = tls ?? TlsSource.None;
        var handshakes = new HttpsHandshakes(_tls, options.Limits.HttpsHandshakeTimeout, logger);
        _direct = new DirectServer(Application, _limiter, handshakes, HeadMax, logger);
    }

    public HttpApplication Application { get; }

    /// <summary>The bound endpoints, with the actual ports where port 0 was requested. Empty before startup.</summary>
    public IReadOnlyList<EndPoint> EndPoints { get; private set; } = [];

    private int HeadMax => (_options.Http.MaxHeaderBytes > 0 ? _options.Http.MaxHeaderBytes : DefaultHeaderBytes) + HeaderSlop;

    /// <summary>Opens the listeners. HTTPS listeners open only if there is a certificate.</summary>
    /// <exception cref="IOException">An address cannot be bound.</exception>
    public async Task StartAsync(CancellationToken cancellation = default)
    {
        foreach (HttpListenAddress listener in _options.Listeners)
        {
            if (listener.UnixPath is { } path && UnixSocketFile.Remove(path)) HttpLog.ReplacingSocket(_logger, path);
        }

        if (!_tls.HasCertificate) _pending = [.. _options.Listeners.Where(static listener => listener.IsEncrypted)];
        await ListenAsync([.. _options.Listeners.Where(listener => !_pending.Contains(listener))], cancellation);
        foreach (HttpListenAddress listener in _options.Listeners)
        {
            if (listener.UnixPath is { } path) UnixSocketFile.Apply(path, listener.Mode, listener.User, listener.Group);
        }
    }

    /// <summary>
    /// Opens the HTTPS listeners that were waiting for a certificate, if one is available. Must not be called concurrently.
    /// </summary>
    /// <returns>Null on success, otherwise the error; the next call retries.</returns>
    public async Task<string?> OpenPendingHttpsAsync()
    {
        if (_pending.Length == 0 || !_tls.HasCertificate) return null;
        try
        {
            await ListenAsync(_pending, CancellationToken.None);
            _pending = [];
            return null;
        }
        catch (Exception ex) when (ex is IOException or SocketException)
        {
            return ex.Message;
        }
    }

    /// <summary>Applies the reloadable settings. Listeners and header limits do not change.</summary>
    public void Reload(HttpOptions options)
    {
        _limiter.Reload(options.Limits);
        Application.Options = options;
    }

    /// <summary>
    /// Closes the listeners and waits for in-flight requests until <paramref name="cancellation"/> fires, then aborts them.
    /// </summary>
    public async Task StopAsync(CancellationToken cancellation)
    {
        HttpLog.Stopping(_logger);
        await Task.WhenAll([.. _servers.Select(server => server.StopAsync(cancellation)), _direct.StopAsync(cancellation)]);
    }

    public ValueTask DisposeAsync()
    {
        foreach (KestrelServer server in _servers) server.Dispose();
        _direct.Abort();
        return default;
    }

    private async Task ListenAsync(HttpListenAddress[] addresses, CancellationToken cancellation)
    {
        // Without an address, Kestrel would listen on its default, localhost:5000.
        if (addresses.Length == 0) return;
        List<ListenOptions> listeners = [];
        var server = new KestrelServer(Options.Create(ServerOptions(addresses, listeners)), _direct, NullLoggerFactory.Instance);
        // Kestrel disposes itself when it fails to start.
        await server.StartAsync(Application, cancellation);
        _servers = _servers.Add(server);
        EndPoints = [.. EndPoints, .. listeners.Select(static listener => listener.EndPoint)];
        foreach (ListenOptions listener in listeners)
        {
            string address = listener.SocketPath ?? listener.IPEndPoint!.ToString();
            if (listener.Protocols == HttpProtocols.Http1) HttpLog.Started(_logger, address, listener.SocketPath is null ? "tcp" : "unix");
            else HttpLog.StartedHttps(_logger, address, "tcp");
        }
    }

    /// <param name="listeners">Receives Kestrel's listener for each address.</param>
    private KestrelServerOptions ServerOptions(HttpListenAddress[] addresses, List<ListenOptions> listeners)
    {
        int head = HeadMax;
        var server = new KestrelServerOptions { AddServerHeader = false, AllowHostHeaderOverride = true };
        // A proxy that forwards plain HTTP over HTTP/2 with TLS keeps the request's scheme.
        server.AllowAlternateSchemes = true;
        // By default, Kestrel accepts only ASCII in response headers and otherwise drops the connection.
        server.ResponseHeaderEncodingSelector = static _ => Encoding.UTF8;
        // By default, it also rejects a request with a header that is not valid UTF-8. Encoding.UTF8 replaces such bytes instead.
        server.RequestHeaderEncodingSelector = static name => name is "Host" or ":authority" ? HostHeaderEncoding.Instance : Encoding.UTF8;
        server.Limits.MaxRequestHeadersTotalSize = head;
        server.Limits.MaxRequestLineSize = head;
        server.Limits.MaxRequestHeaderCount = MaxHeaderCount;
        server.Limits.MaxRequestBufferSize = Math.Max(head, BodyReadAheadBytes);
        server.Limits.MaxRequestBodySize = null;
        server.Limits.MinRequestBodyDataRate = null;
        server.Limits.MinResponseDataRate = null;
        server.Limits.KeepAliveTimeout = _options.Http.IdleTimeout ?? NoTimeout;
        server.Limits.RequestHeadersTimeout = _options.Http.ReadHeaderTimeout;
        server.Limits.Http2.MaxStreamsPerConnection = StreamsMax;
        server.Limits.Http2.MaxRequestHeaderFieldSize = head;
        if (_options.Bodies is { } bodies)
        {
            server.Limits.Http2.InitialStreamWindowSize = bodies.StreamWindowBytes;
            // Streams in the queue must not use up the window of the one that they wait for. Kestrel renews it only when half is read.
            server.Limits.Http2.InitialConnectionWindowSize = 2 * StreamsMax * bodies.StreamWindowBytes;
        }

        server.ConfigureEndpointDefaults(listeners.Add);
        foreach (HttpListenAddress address in addresses)
        {
            if (address.UnixPath is { } path) server.ListenUnixSocket(path, Configure);
            else if (address.IsEncrypted) server.Listen(new HttpsEndPoint(address.EndPoint!), ConfigureHttps);
            else server.Listen(address.EndPoint!, Configure);
        }

        return server;
    }

    private static void Configure(ListenOptions listener) => listener.Protocols = HttpProtocols.Http1;

    private static void ConfigureHttps(ListenOptions listener) => listener.Protocols = HttpProtocols.Http1AndHttp2;
}
