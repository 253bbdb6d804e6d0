using System.Collections.Immutable;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Consul.Fast.Daemon.Http.Direct;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Net.Tls;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;

namespace Consul.Fast.Daemon.Http;

/// <summary>The HTTP interface of an agent: Kestrel without host, container or middleware.</summary>
internal sealed class HttpServer : IAsyncDisposable
{
    /// <summary>What a request head may have beyond the configured limit.</summary>
    private const int HeaderSlop = 4096;

    private const int DefaultHeaderBytes = 1024 * 1024;

    /// <summary>Kestrel copies all earlier values of a header for each repetition, on the connection thread.</summary>
    public const int MaxHeaderCount = 2048;

    /// <summary>A body up to this size is taken from the socket before its handler asks for it.</summary>
    private const int BodyReadAheadBytes = 2 * 1024 * 1024;

    /// <summary>Requests at the same time on one connection of HTTP/2; what Go's server allows.</summary>
    private const int StreamsMax = 250;

    /// <summary>
    /// Clients may hold connections as long as they like. The server's own "infinite" overflows when it becomes a number of
    /// nanoseconds and closes every connection at the next tick, so this is a time that merely never comes.
    /// </summary>
    private static readonly TimeSpan NoTimeout = TimeSpan.FromDays(3650);

    private readonly HttpOptions _options;
    private readonly HttpApplication _application;
    private readonly HttpConnectionLimiter _limiter;
    private readonly ILogger _logger;
    private readonly TlsContext _tls;
    private readonly HttpsHandshakes _handshakes;
    private readonly DirectServer _direct;

    /// <summary>A running Kestrel cannot add listeners, so HTTPS ports that open after startup get a second instance.</summary>
    private ImmutableArray<KestrelServer> _servers = [];

    /// <summary>HTTPS addresses that stay closed until there is a certificate.</summary>
    private HttpListenAddress[] _pending = [];

    /// <param name="tls">The certificates of the listeners for HTTPS; null when there are none.</param>
    /// <param name="meter">Counts the requests of the API; null for none.</param>
    public HttpServer(RouteTable routes, HttpOptions options, ILogger logger, TlsContext? tls = null, RequestMeter? meter = null)
    {
        _options = options;
        _logger = logger;
        _application = new HttpApplication(routes, options, logger, meter);
        _limiter = new HttpConnectionLimiter(options.MaxConnectionsPerClient);
        _tls = tls ?? TlsContext.None;
        _handshakes = new HttpsHandshakes(_tls, options.HandshakeTimeout, logger);
        _direct = new DirectServer(_application, _limiter, HeadMax, logger);
    }

    /// <summary>Addresses that are listened on, with the ports that port 0 became. Empty before the start.</summary>
    public IReadOnlyList<EndPoint> EndPoints { get; private set; } = [];

    private int HeadMax => (_options.MaxHeaderBytes > 0 ? _options.MaxHeaderBytes : DefaultHeaderBytes) + HeaderSlop;

    /// <summary>
    /// Makes sockets complete where they become ready instead of on the thread pool. Must run before the first socket of
    /// the process; the runtime reads it once.
    /// </summary>
    public static void PreferInlineCompletions()
    {
        const string Name = "DOTNET_SYSTEM_NET_SOCKETS_INLINE_COMPLETIONS";
        if (Environment.GetEnvironmentVariable(Name) is null) Environment.SetEnvironmentVariable(Name, "1");
    }

    /// <summary>Opens the listeners; the HTTPS listeners only if there is a certificate.</summary>
    /// <exception cref="IOException">An address cannot be listened on.</exception>
    public async Task StartAsync(CancellationToken cancellation = default)
    {
        foreach (HttpListenAddress listener in _options.Listeners)
        {
            if (listener.UnixPath is not { } path || !File.Exists(path)) continue;
            HttpLog.ReplacingSocket(_logger, path);
            File.Delete(path);
        }

        if (!_tls.HasCertificate) _pending = [.. _options.Listeners.Where(static listener => listener.IsEncrypted)];
        await ListenAsync([.. _options.Listeners.Where(listener => !_pending.Contains(listener))], cancellation);
        foreach (HttpListenAddress listener in _options.Listeners)
        {
            if (listener.UnixPath is not null) UnixSocketFile.Apply(listener);
        }
    }

    /// <summary>Opens the HTTPS listeners that were waiting for a certificate, if there is one now. One call at a time.</summary>
    /// <returns>Null, or why they cannot be opened; the next call tries again.</returns>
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

    /// <summary>Applies what may change while running; listeners and header limits stay.</summary>
    public void Reload(HttpOptions options)
    {
        _limiter.Limit = options.MaxConnectionsPerClient;
        _application.Options = options;
    }

    /// <summary>Closes the listeners, waits for running requests until <paramref name="cancellation"/>, then drops them.</summary>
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
        await server.StartAsync(_application, cancellation);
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
        // The default takes ASCII alone and drops the connection over anything else.
        server.ResponseHeaderEncodingSelector = static _ => Encoding.UTF8;
        server.Limits.MaxRequestHeadersTotalSize = head;
        server.Limits.MaxRequestLineSize = head;
        server.Limits.MaxRequestHeaderCount = MaxHeaderCount;
        server.Limits.MaxRequestBufferSize = Math.Max(head, BodyReadAheadBytes);
        server.Limits.MaxRequestBodySize = null;
        server.Limits.MinRequestBodyDataRate = null;
        server.Limits.MinResponseDataRate = null;
        server.Limits.KeepAliveTimeout = NoTimeout;
        server.Limits.RequestHeadersTimeout = NoTimeout;
        server.Limits.Http2.MaxStreamsPerConnection = StreamsMax;
        server.Limits.Http2.MaxRequestHeaderFieldSize = head;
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

    private void ConfigureHttps(ListenOptions listener)
    {
        listener.Protocols = HttpProtocols.Http1AndHttp2;
        listener.Use(next => connection => _limiter.OnConnectionAsync(connection, next, _handshakes.OpenForRefusalAsync));
        listener.Use(next => connection => _handshakes.OnConnectionAsync(connection, next));
    }
}
