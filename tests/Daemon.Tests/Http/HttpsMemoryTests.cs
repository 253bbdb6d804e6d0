using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Http;
using Consul.Fast.Daemon.Tests.Pools;
using Consul.Fast.Net.Tests.Tls;
using Consul.Fast.Net.Tls;

namespace Consul.Fast.Daemon.Tests.Http;

/// <summary>The limits for the connections and request bodies of the HTTPS port.</summary>
public sealed class HttpsMemoryTests : IDisposable
{
    private const string Watch = "/v1/body?index=1";
    private const int Large = 300_000;

    /// <summary>Has two slots, and space for four HTTP/2 or six HTTP/1 connections, or for two waiting HTTP/2 bodies.</summary>
    private static readonly HttpOptions s_small = new() { LimitsTlsConnections = true, Memory = new MemoryBudget(1 << 20) };

    private readonly TestCa _ca = new();
    private readonly X509Certificate2 _certificate;
    private readonly TlsFiles _files;
    private readonly LogLines _log = new();
    private readonly List<HttpClient> _clients = [];
    private Task _handlerMayEnd = Task.CompletedTask;

    public HttpsMemoryTests()
    {
        _certificate = _ca.Server();
        _files = TlsFiles.With(_ca, _certificate);
    }

    public void Dispose()
    {
        _clients.ForEach(static client => client.Dispose());
        _files.Dispose();
        _certificate.Dispose();
        _ca.Dispose();
    }

    [Theory]
    [InlineData("1.1", 6)]
    [InlineData("2.0", 4)]
    public async Task Excess_connections_serve_one_request_but_no_watch(string version, int fitting)
    {
        await using HttpTestServer server = await StartAsync(s_small);
        HttpClient[] lasting = await FillAsync(server, version, fitting);

        // More than there are slots, so each of these connections must be closed.
        for (int i = 0; i < 3; i++)
        {
            Assert.Equal((429, TlsConnectionLimiter.Rejection), await SendAsync(Connect(server, version), Watch));
            Assert.Equal((200, $"{Large}"), await SendAsync(Connect(server, version), "/v1/body", Large));
        }

        Assert.Single(_log.Lines, static line => line.Contains("Closing new HTTPS connections", StringComparison.Ordinal));
        Assert.Equal(200, (await SendAsync(lasting[0], Watch)).Status);
        lasting[0].Dispose();
        await Until.True(async () => (await SendAsync(Connect(server, version), Watch)).Status == 200);
    }

    [Theory]
    [InlineData("1.1")]
    [InlineData("2.0")]
    public async Task Excess_connection_without_a_request_is_closed(string version)
    {
        await using HttpTestServer server = await StartAsync(s_small with { Http = new() { ReadHeaderTimeout = TimeSpan.FromHours(1) } });
        await FillAsync(server, "2.0", 4);
        await using var idle = new SslStream(new NetworkStream(await server.ConnectAsync(), ownsSocket: true));
        SslClientAuthenticationOptions options = CreateTlsOptions();
        options.ApplicationProtocols = [version == "2.0" ? SslApplicationProtocol.Http2 : SslApplicationProtocol.Http11];
        await idle.AuthenticateAsClientAsync(options);
        if (version == "2.0") await idle.WriteAsync(RawHttp2.Opening);

        Exception? error = await Record.ExceptionAsync(() => idle.CopyToAsync(Stream.Null).WaitAsync(Until.Deadline));

        Assert.True(error is null or IOException, $"{error}");
    }

    [Fact]
    public async Task Silent_connections_and_failed_handshakes_hold_no_slot()
    {
        await using HttpTestServer server = await StartAsync(s_small with { Limits = new() { HttpsHandshakeTimeout = TimeSpan.Zero } });
        using Socket first = await server.ConnectAsync(), second = await server.ConnectAsync();
        for (int i = 0; i < 3; i++)
        {
            using Socket broken = await server.ConnectAsync();
            await broken.SendAsync(new byte[] { 22, 3, 1 });
        }

        Assert.Equal(200, (await SendAsync(Connect(server, "2.0"), Watch)).Status);
    }

    /// <summary>A connection can time out just as it gets its slot.</summary>
    [Fact]
    public async Task Handshake_on_a_closed_connection_fails_without_an_exception()
    {
        var closed = new MemoryStream();
        await closed.DisposeAsync();

        Assert.NotNull((await _files.Load().ForHttps().RunAsync(closed, CancellationToken.None)).Failure);
    }

    [Fact]
    public async Task Large_upload_counts_against_later_connections()
    {
        await using HttpTestServer server = await StartAsync(s_small);
        HttpClient[] lasting = await FillAsync(server, "2.0", 3);

        Assert.Equal(200, (await SendAsync(lasting[0], "/v1/body", Large)).Status);

        Assert.Equal(429, (await SendAsync(Connect(server, "2.0"), Watch)).Status);
    }

    [Fact]
    public void Connections_get_the_memory_that_the_kv_store_leaves()
    {
        const long MiB = 1 << 20;
        var options = new HttpOptions { Memory = new MemoryBudget(150 * MiB) };
        long Get(long storeMiB) => (options with { KvStoreBytes = () => storeMiB * MiB }).ConnectionBytes / MiB;

        Assert.Equal((130, 74, 37), (Get(0), Get(56), Get(140)));
    }

    [Fact]
    public async Task Connections_stay_open_without_the_limit()
    {
        await using HttpTestServer server = await StartAsync(s_small with { LimitsTlsConnections = false });
        await FillAsync(server, "2.0", 5);
    }

    /// <summary>The waiting streams must not use up the connection's window.</summary>
    [Fact]
    public async Task Large_bodies_on_all_streams_of_one_connection_take_turns()
    {
        // The stopped clock lets no body leave the queue by a timeout.
        var time = new TimerCountingTime();
        var finish = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _handlerMayEnd = finish.Task;
        await using HttpTestServer server = await StartAsync(new HttpOptions { Bodies = new BodyQueue(1000, Large, time) });
        HttpClient client = Connect(server, "2.0");

        Task<(int, string)>[] writes = [.. Enumerable.Range(0, 250).Select(_ => SendAsync(client, "/v1/body", Large))];
        await Until.True(() => time.PendingTimers == writes.Length - 1);
        finish.SetResult();

        Assert.All(await Task.WhenAll(writes), static response => Assert.Equal((200, $"{Large}"), response));
    }

    [Fact]
    public async Task Body_is_rejected_immediately_if_too_many_wait()
    {
        var time = new TimerCountingTime();
        var finish = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _handlerMayEnd = finish.Task;
        await using HttpTestServer server = await StartAsync(s_small with { Bodies = new BodyQueue(1000, Large, time) });
        HttpClient client = Connect(server, "2.0");

        Task<(int Status, string)>[] writes = [.. Enumerable.Range(0, 4).Select(_ => SendAsync(client, "/v1/body", Large))];

        Assert.Equal((429, BodyQueue.Rejection), await await Task.WhenAny(writes));
        finish.SetResult();
        Assert.Equal([200, 200, 200, 429], (await Task.WhenAll(writes)).Select(static response => response.Status).Order());
    }

    private static async Task<(int Status, string Body)> SendAsync(HttpClient client, string target, int bodyBytes = 0)
    {
        var address = new Uri(target, UriKind.Relative);
        using var body = new ByteArrayContent(new byte[bodyBytes]);
        using HttpResponseMessage response = await (bodyBytes == 0 ? client.GetAsync(address) : client.PutAsync(address, body));
        return ((int)response.StatusCode, await response.Content.ReadAsStringAsync());
    }

    private async Task<HttpClient[]> FillAsync(HttpTestServer server, string version, int count)
    {
        HttpClient[] clients = [.. Enumerable.Range(0, count).Select(_ => Connect(server, version))];
        foreach (HttpClient client in clients) Assert.Equal(200, (await SendAsync(client, Watch)).Status);
        return clients;
    }

    private Task<HttpTestServer> StartAsync(HttpOptions options) => HttpTestServer.StartAsync(
        routes => routes.Add("/v1/body", "GET,PUT", HandleAsync),
        options with { Listeners = [new HttpListenAddress { EndPoint = new IPEndPoint(IPAddress.Loopback, 0), IsEncrypted = true }] },
        _log, tls: _files.Load());

    private async ValueTask HandleAsync(HttpExchange exchange)
    {
        int length = (await exchange.ReadRawBodyAsync(BodyLimit.Definition)).Length;
        await _handlerMayEnd;
        exchange.Text(200, $"{length}");
    }

    private HttpClient Connect(HttpTestServer server, string version)
    {
        _clients.Add(new HttpClient(new SocketsHttpHandler { SslOptions = CreateTlsOptions() })
        {
            BaseAddress = new Uri($"https://localhost:{server.EndPoint.Port}"),
            DefaultRequestVersion = Version.Parse(version),
            DefaultVersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Timeout = 4 * Until.Deadline,
        });
        return _clients[^1];
    }

    private SslClientAuthenticationOptions CreateTlsOptions() =>
        new() { TargetHost = "localhost", CertificateChainPolicy = ChainPolicies.Create([_ca.Certificate]) };
}
