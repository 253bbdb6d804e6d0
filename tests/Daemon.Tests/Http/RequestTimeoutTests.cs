using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Http;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Net.Tests.Tls;
using Consul.Fast.Net.Tls;

namespace Consul.Fast.Daemon.Tests.Http;

/// <summary>Tests the header and idle timeouts, with and without TLS, on the fast path and after Kestrel has taken over.</summary>
public sealed class RequestTimeoutTests : IDisposable
{
    private const string Direct = "GET /v1/ok HTTP/1.1\r\nHost: a\r\n\r\n";
    private const string ThroughKestrel = "GET /v1/ok HTTP/1.1\r\nHost: a\r\nUpgrade: none\r\n\r\n";
    private const string Put = "PUT /v1/ok HTTP/1.1\r\nHost: a\r\nContent-Length: 2\r\n\r\n1";
    private const string PartialHead = "GET /v1/ok HTTP/1.1\r\nHo";
    private static readonly TimeSpan s_short = TimeSpan.FromSeconds(1), s_limit = TimeSpan.FromSeconds(30);

    /// <summary>Elapses only on the fake clock, so Kestrel's own timeout, which uses the real clock, never expires.</summary>
    private static readonly TimeSpan s_headerTimeout = TimeSpan.FromHours(1);

    private readonly TimerCountingTime _time = new();
    private readonly TestCa _ca = new();
    private readonly X509Certificate2 _certificate;
    private readonly TlsFiles _files;
    private readonly TaskCompletionSource _released = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public RequestTimeoutTests()
    {
        _certificate = _ca.Server();
        _files = TlsFiles.With(_ca, _certificate);
    }

    public void Dispose()
    {
        _files.Dispose();
        _certificate.Dispose();
        _ca.Dispose();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Header_timeout_closes_only_connections_that_owe_a_head(bool isEncrypted)
    {
        await using HttpTestServer server = await StartAsync(new HttpConfig { ReadHeaderTimeout = s_headerTimeout }, isEncrypted, _time);
        (Stream Connection, string Remainder)[] patient =
        [
            (await OpenAsync(server, Direct, ""), Direct), (await OpenAsync(server, ThroughKestrel, ""), Direct),
            (await OpenAsync(server, "", Put), "2"), (await OpenAsync(server, ThroughKestrel, Put), "2"),
        ];
        // Each connection has a timer for its first head, and with TLS another for its handshake.
        await Until.True(() => _time.CreatedTimers >= patient.Length * (isEncrypted ? 2 : 1) && _time.PendingTimers == 0);
        (string Completed, string Sent)[] slow = [("", ""), ("", PartialHead), (Direct, PartialHead)];
        Stream[] stalled = await Task.WhenAll(slow.Select(each => OpenAsync(server, each.Completed, each.Sent)));
        Task closing = Task.WhenAll(stalled.Select(AwaitCloseAsync));
        await _time.AdvanceUntil(s_headerTimeout / 50, () => closing.IsCompleted);
        await closing;
        foreach ((Stream connection, string rest) in patient)
        {
            await using (connection) await ExchangeAsync(connection, rest);
        }
    }

    /// <summary>Kestrel's own timeout uses the real clock.</summary>
    [Theory]
    [Trait("Suite", "Long")]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Header_timeout_of_Kestrel_closes_only_connections_that_owe_a_head(bool isEncrypted)
    {
        await using HttpTestServer server = await StartAsync(new HttpConfig { ReadHeaderTimeout = s_short }, isEncrypted);
        await using Stream idle = await OpenAsync(server, ThroughKestrel, ""), sending = await OpenAsync(server, ThroughKestrel, Put);
        await AwaitCloseAsync(await OpenAsync(server, ThroughKestrel, PartialHead));
        await ExchangeAsync(idle, Direct);
        await ExchangeAsync(sending, "2");
    }

    [Theory]
    [Trait("Suite", "Long")]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Idle_timeout_spares_a_blocking_query(bool isEncrypted)
    {
        await using HttpTestServer server = await StartAsync(new HttpConfig { IdleTimeout = s_short }, isEncrypted);
        string wait = Direct.Replace("ok", "wait", StringComparison.Ordinal);
        Stream[] waiting = [await OpenAsync(server, Direct, wait), await OpenAsync(server, ThroughKestrel, wait)];
        await Task.WhenAll(new[] { Direct, ThroughKestrel }.Select(async first => await AwaitCloseAsync(await OpenAsync(server, first, ""))));
        _released.SetResult();
        foreach (Stream connection in waiting) await ExchangeAsync(connection, "");
        await Task.WhenAll(waiting.Select(AwaitCloseAsync));
    }

    [Fact]
    public async Task Trickling_bytes_do_not_extend_the_header_timeout()
    {
        await using HttpTestServer server = await StartAsync(new HttpConfig { ReadHeaderTimeout = s_headerTimeout }, false, _time);
        await using Stream connection = await OpenAsync(server, Direct, PartialHead);
        await Until.True(async () =>
        {
            _time.Advance(s_headerTimeout / 50);
            return await Record.ExceptionAsync(() => connection.WriteAsync("o"u8.ToArray()).AsTask()) is IOException;
        });
    }

    private static async Task ExchangeAsync(Stream connection, string request)
    {
        await connection.WriteAsync(Encoding.ASCII.GetBytes(request));
        var buffer = new byte[4096];
        for (string response = ""; !response.EndsWith("done", StringComparison.Ordinal);)
        {
            int read = await connection.ReadAsync(buffer).AsTask().WaitAsync(s_limit);
            Assert.True(read > 0, $"closed after: {response}");
            response += Encoding.ASCII.GetString(buffer, 0, read);
        }
    }

    private static async Task AwaitCloseAsync(Stream connection)
    {
        await using (connection)
        {
            Exception? error = await Record.ExceptionAsync(() => connection.CopyToAsync(Stream.Null).WaitAsync(s_limit));
            Assert.True(error is null or IOException, $"{error}");
        }
    }

    private Task<HttpTestServer> StartAsync(HttpConfig config, bool isEncrypted, TimeProvider? time = null)
    {
        var listener = new HttpListenAddress { EndPoint = new IPEndPoint(IPAddress.Loopback, 0), IsEncrypted = isEncrypted };
        var options = new HttpOptions { Http = config, Listeners = [listener], Time = time ?? TimeProvider.System };
        return HttpTestServer.StartAsync(Map, options, tls: _files.Load(null));
    }

    private void Map(RouteTable routes)
    {
        routes.Add("/v1/ok", "GET,PUT", static async exchange =>
        {
            await exchange.BodyStream.CopyToAsync(Stream.Null);
            exchange.Text(200, "done");
        });
        routes.Add("/v1/wait", "GET", async exchange =>
        {
            await _released.Task;
            exchange.Text(200, "done");
        });
    }

    /// <summary>Opens a connection, completes one request unless it is empty, and then sends more text.</summary>
    private async Task<Stream> OpenAsync(HttpTestServer server, string completed, string sent)
    {
        Stream connection = new NetworkStream(await server.ConnectAsync(), ownsSocket: true);
        if (server.IsEncrypted)
        {
            var tls = new SslStream(connection);
            await tls.AuthenticateAsClientAsync(
                new SslClientAuthenticationOptions { TargetHost = "localhost", CertificateChainPolicy = ChainPolicies.Create([_ca.Certificate]) });
            connection = tls;
        }

        if (completed.Length > 0) await ExchangeAsync(connection, completed);
        if (sent.Length > 0) await connection.WriteAsync(Encoding.ASCII.GetBytes(sent));
        return connection;
    }
}
