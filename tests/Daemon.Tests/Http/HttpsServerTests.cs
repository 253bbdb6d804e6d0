using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Consul.Fast.Daemon.Http;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Daemon.Tests.Pools;
using Consul.Fast.Net.Tests.Tls;
using Consul.Fast.Net.Tls;

namespace Consul.Fast.Daemon.Tests.Http;

/// <summary>Tests the HTTP API over TLS: identical responses, HTTP/1.1 and HTTP/2, and misbehaving clients.</summary>
public sealed class HttpsServerTests : IDisposable
{
    private static readonly TimeSpan s_limit = Until.Deadline;

    private readonly TestCa _ca = new();
    private readonly X509Certificate2 _certificate;
    private readonly X509Certificate2 _client;
    private readonly TlsFiles _files;

    public HttpsServerTests()
    {
        _certificate = _ca.Server();
        _client = _ca.Client();
        _files = TlsFiles.With(_ca, _certificate);
    }

    public void Dispose()
    {
        _files.Dispose();
        _client.Dispose();
        _certificate.Dispose();
        _ca.Dispose();
    }

    [Theory]
    [InlineData("1.1")]
    [InlineData("2.0")]
    public async Task Both_versions_of_http_are_served(string version)
    {
        string large = new('x', 300_000);
        await using HttpTestServer server = await StartAsync(routes => routes.Add("/v1/echo/", "GET,PUT", async exchange =>
        {
            using var reader = new StreamReader(exchange.BodyStream);
            exchange.Text(200, exchange.Argument + await reader.ReadToEndAsync());
        }));
        using HttpClient client = Client(server, version);
        foreach (string body in (string[])["", "b", large])
        {
            using HttpResponseMessage response = await client.PutAsync(new Uri("/v1/echo/a", UriKind.Relative), new StringContent(body));
            Assert.Equal((HttpStatusCode.OK, version), (response.StatusCode, response.Version.ToString()));
            Assert.Equal("a" + body, await response.Content.ReadAsStringAsync());
        }

        string[] together = await Task.WhenAll(
            Enumerable.Range(0, 50).Select(i => client.GetStringAsync(new Uri($"/v1/echo/{i}", UriKind.Relative))));
        Assert.Equal(Enumerable.Range(0, 50).Select(static i => $"{i}"), together);
    }

    [Theory]
    [InlineData("1.1")]
    [InlineData("2.0")]
    public async Task Client_disconnect_cancels_its_blocking_query(string version)
    {
        var requested = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var ended = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using HttpTestServer server = await StartAsync(routes => routes.Add("/v1/wait", "GET", async exchange =>
        {
            CancellationToken aborted = exchange.Aborted;
            requested.SetResult();
            var source = new TaskCompletionSource();
            using (aborted.Register(source.SetResult)) await source.Task;
            ended.SetResult();
        }));
        HttpClient client = Client(server, version);
        Task<string> waiting = client.GetStringAsync(new Uri("/v1/wait", UriKind.Relative));
        await requested.Task.WaitAsync(s_limit);
        client.Dispose();
        await ended.Task.WaitAsync(s_limit);
        await Assert.ThrowsAnyAsync<Exception>(() => waiting);
    }

    [Fact]
    public async Task Client_certificate_is_required_with_verify_incoming()
    {
        var log = new LogLines();
        await using HttpTestServer server = await StartAsync(static _ => { }, s => s with { VerifyIncomingHttps = true }, log: log);
        using HttpClient known = Client(server, "1.1", _client);
        Assert.Equal("Consul Agent", await known.GetStringAsync(new Uri("/", UriKind.Relative)));
        using var stranger = new TestCa("Other CA");
        using X509Certificate2 foreign = stranger.Client();
        foreach (X509Certificate2? certificate in (X509Certificate2?[])[null, foreign])
        {
            using HttpClient rejected = Client(server, "1.1", certificate);
            await Assert.ThrowsAsync<HttpRequestException>(() => rejected.GetStringAsync(new Uri("/", UriKind.Relative)));
        }

        await Until.True(() => log.Lines.Any(
            static line => line.Contains("tls: client didn't provide a certificate", StringComparison.Ordinal)));
        await Until.True(() => log.Lines.Any(
            static line => line.Contains("x509: certificate signed by unknown authority", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData("GET / HTTP/1.1\r\nHost: x\r\n\r\n", "HTTP/1.0 400 Bad Request\r\n\r\nClient sent an HTTP request to an HTTPS server.\n")]
    [InlineData("PUT /v1/kv/a HTTP/1.1\r\nContent-Length: 1\r\n\r\nx", "HTTP/1.0 400 Bad Request\r\n\r\nClient sent an HTTP request to an HTTPS server.\n")]
    [InlineData("hello, hello", "")]
    [InlineData("", "")]
    [InlineData("\u0016\u0003\u0001", "")]
    public async Task Plaintext_client_gets_400_or_is_disconnected(string sent, string expected)
    {
        // Only a client that stalls needs the timeout. The others must not run into it.
        var options = new HttpOptions { Limits = new() { HttpsHandshakeTimeout = expected.Length == 0 ? TimeSpan.FromMilliseconds(300) : Until.Deadline } };
        await using HttpTestServer server = await StartAsync(static _ => { }, options: options);
        using Socket socket = await server.ConnectAsync();
        await socket.SendAsync(Encoding.Latin1.GetBytes(sent));
        Assert.Equal(expected, Encoding.Latin1.GetString(await HttpTestServer.ReadToEndAsync(socket)));
    }

    /// <summary>Browsers and connection pools open connections before they need them.</summary>
    [Fact]
    public async Task Connection_may_be_idle_after_the_handshake()
    {
        var time = new TimerCountingTime();
        var options = new HttpOptions { Limits = new() { HttpsHandshakeTimeout = TimeSpan.FromSeconds(3) }, Time = time };
        await using HttpTestServer server = await StartAsync(static _ => { }, options: options);
        await using SslStream connection = await HandshakeAsync(server);
        await Until.True(() => time.CreatedTimers == 2, "the timers of the handshake and of the first request");
        time.Advance(options.Limits.HttpsHandshakeTimeout + TimeSpan.FromMilliseconds(500));
        await connection.WriteAsync("GET / HTTP/1.0\r\n\r\n"u8.ToArray());
        using var reader = new StreamReader(connection);
        Assert.EndsWith("Consul Agent", await reader.ReadToEndAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Http2_connection_is_closed_only_if_its_preface_is_late()
    {
        var time = new TimerCountingTime();
        var options = new HttpOptions { Limits = new() { HttpsHandshakeTimeout = TimeSpan.FromSeconds(3) }, Time = time };
        var released = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var requested = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using HttpTestServer server = await StartAsync(
            routes => routes.Add("/v1/wait", "GET", async exchange =>
            {
                requested.SetResult();
                await released.Task;
                exchange.Text(200, "done");
            }),
            options: options);
        using HttpClient client = Client(server, "2.0");
        Task<string> waiting = client.GetStringAsync(new Uri("/v1/wait", UriKind.Relative));
        await requested.Task.WaitAsync(s_limit);

        await using var silent = new SslStream(new NetworkStream(await server.ConnectAsync(), ownsSocket: true));
        SslClientAuthenticationOptions tls = Options(null);
        tls.ApplicationProtocols = [SslApplicationProtocol.Http2];
        await silent.AuthenticateAsClientAsync(tls);
        await silent.WriteAsync("PRI * HT"u8.ToArray());
        Task closing = silent.CopyToAsync(Stream.Null);
        // Small steps, so that the server completes the handshake before a timeout expires.
        await time.AdvanceUntil(options.Limits.HttpsHandshakeTimeout / 50, () => closing.IsCompleted);
        Exception? error = await Record.ExceptionAsync(() => closing);
        Assert.True(error is null or IOException, $"{error}");
        released.SetResult();
        Assert.Equal("done", await waiting);
    }

    [Fact]
    public async Task Connection_above_the_limit_gets_429_over_tls()
    {
        await using HttpTestServer server = await StartAsync(static _ => { }, options: new HttpOptions { Limits = new() { HttpMaxConnectionsPerClient = 1 } });
        await using SslStream first = await HandshakeAsync(server);
        string response = "";
        // Only a client that completes the handshake quickly gets the response, so retry in case the machine is busy.
        for (int i = 0; i < 50 && response.Length == 0; i++)
        {
            try
            {
                await using SslStream second = await HandshakeAsync(server);
                using var reader = new StreamReader(second);
                response = await reader.ReadToEndAsync();
            }
            catch (Exception late) when (late is IOException or AuthenticationException)
            {
                response = "";
            }
        }

        Assert.StartsWith("HTTP/1.1 429 Too Many Requests\r\n", response, StringComparison.Ordinal);
    }

    /// <summary>Like a Go client, this one sends no more of the body once it has seen the status.</summary>
    [Fact]
    public async Task Oversized_body_is_rejected_over_http2_without_waiting_for_it()
    {
        await using HttpTestServer server = await StartAsync(
            static routes => routes.Add("/v1/body", "PUT", static async exchange => await exchange.ReadRawBodyAsync(new BodyLimit(10, "limit"))));
        await using SslStream stream = await HandshakeAsync(server, [SslApplicationProtocol.Http2]);

        string body = await RawHttp2.SendAsync(
            stream, new(":scheme", "https"), new(":method", "PUT"), new(":authority", "localhost"), new(":path", "/v1/body"),
            new("content-length", "2000000"));

        Assert.Contains("too large", body, StringComparison.Ordinal);
    }

    /// <summary>A proxy that forwards plain HTTP over TLS keeps the scheme.</summary>
    [Fact]
    public async Task Http2_request_may_have_the_scheme_http()
    {
        await using HttpTestServer server = await StartAsync(static _ => { });
        await using SslStream stream = await HandshakeAsync(server, [SslApplicationProtocol.Http2]);

        Assert.Equal("Consul Agent", await RawHttp2.SendAsync(
            stream, new(":scheme", "http"), new(":method", "GET"), new(":authority", "localhost"), new(":path", "/")));
    }

    private async Task<HttpTestServer> StartAsync(
        Action<RouteTable> map, Func<TlsSettings, TlsSettings>? change = null, HttpOptions? options = null, LogLines? log = null)
    {
        var listener = new HttpListenAddress { EndPoint = new IPEndPoint(IPAddress.Loopback, 0), IsEncrypted = true };
        options = (options ?? new HttpOptions()) with { Listeners = [listener] };
        return await HttpTestServer.StartAsync(map, options, log, tls: _files.Load(change));
    }

    private HttpClient Client(HttpTestServer server, string version, X509Certificate2? certificate = null) =>
        new(new SocketsHttpHandler { SslOptions = Options(certificate) })
        {
            BaseAddress = new Uri($"https://localhost:{server.EndPoint.Port}"),
            DefaultRequestVersion = Version.Parse(version),
            DefaultVersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Timeout = s_limit,
        };

    private async Task<SslStream> HandshakeAsync(HttpTestServer server, List<SslApplicationProtocol>? protocols = null)
    {
        var stream = new SslStream(new NetworkStream(await server.ConnectAsync(), ownsSocket: true));
        SslClientAuthenticationOptions options = Options(null);
        options.ApplicationProtocols = protocols;
        await stream.AuthenticateAsClientAsync(options);
        return stream;
    }

    private SslClientAuthenticationOptions Options(X509Certificate2? certificate) => new()
    {
        TargetHost = "localhost",
        CertificateChainPolicy = ChainPolicies.Create([_ca.Certificate]),
        ClientCertificateContext = certificate is null ? null : SslStreamCertificateContext.Create(certificate, null, offline: true),
    };
}
