using System.Diagnostics;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using System.Text;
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

    /// <summary>OpenSSL's share of the small server has space for this many connections.</summary>
    private const int Fitting = 12;

    private static readonly string s_largeText = string.Join(',', Enumerable.Range(0, 20_000));

    /// <summary>Has two slots, space for two waiting HTTP/2 bodies, and lets one connection send large records.</summary>
    private readonly HttpOptions _small = new() { LimitsTlsConnections = true, Memory = new(new MemoryBudget(2170 << 10), static () => 0) };

    private readonly TestCa _ca = new();
    private readonly X509Certificate2 _certificate;
    private readonly TlsFiles _files;
    private readonly LogLines _log = new();
    private readonly List<HttpClient> _clients = [];
    private readonly TaskCompletionSource _held = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _released = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _bodyRead = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Task _handlerMayEnd = Task.CompletedTask;
    private int _heldCalls;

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
    [InlineData("1.1")]
    [InlineData("2.0")]
    public async Task Excess_connections_serve_one_request_but_no_watch(string version)
    {
        await using HttpTestServer server = await StartAsync(_small);
        HttpClient[] lasting = await FillAsync(server, version, Fitting);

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
        await using HttpTestServer server = await StartAsync(_small with { Http = new() { ReadHeaderTimeout = TimeSpan.FromHours(1) } });
        await FillAsync(server, "2.0", Fitting);
        await using SslStream idle = await OpenAsync(server, version);
        if (version == "2.0") await idle.WriteAsync(RawHttp2.Opening);

        await AssertClosesAsync(idle);
    }

    /// <summary>A client acknowledges the server's settings while the response is on its way.</summary>
    [Fact]
    public async Task Excess_http2_connection_accepts_input_after_its_response_until_a_deadline()
    {
        await using HttpTestServer server = await StartAsync(_small);
        await FillAsync(server, "2.0", Fitting);
        await using SslStream excess = await OpenAsync(server, "2.0");
        long start = Stopwatch.GetTimestamp();

        await RawHttp2.SendAsync(excess, new(":method", "GET"), new(":scheme", "https"), new(":authority", "test"), new(":path", "/v1/body"));
        await AssertClosesAsync(excess);

        await Until.True(async () => await Record.ExceptionAsync(() => excess.WriteAsync(new byte[100]).AsTask()) is IOException);
        Assert.True(Stopwatch.GetElapsedTime(start) > TimeSpan.FromSeconds(1.5));
    }

    [Fact]
    public async Task Silent_connections_and_failed_handshakes_hold_no_slot()
    {
        await using HttpTestServer server = await StartAsync(_small with { Limits = new() { HttpsHandshakeTimeout = TimeSpan.Zero } });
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
        await using HttpTestServer server = await StartAsync(_small);
        HttpClient[] lasting = await FillAsync(server, "2.0", Fitting - 1);

        Assert.Equal(200, (await SendAsync(lasting[0], "/v1/body", Large)).Status);

        Assert.Equal(429, (await SendAsync(Connect(server, "2.0"), Watch)).Status);
    }

    [Fact]
    public async Task Uploads_beyond_the_memory_close_only_silent_connections()
    {
        await using HttpTestServer server = await StartAsync(_small);
        await using SslStream silent = await OpenAsync(server, "1.1");
        await silent.WriteAsync("GET / HTTP/1.1\r\nHost: test\r\n\r\n"u8.ToArray());
        await silent.ReadExactlyAsync(new byte[1]);
        HttpClient[] lasting = await FillAsync(server, "2.0", Fitting - 1);

        Assert.All(
            await Task.WhenAll(lasting[^3..].Select(static client => SendAsync(client, "/v1/body", Large))),
            static response => Assert.Equal(200, response.Status));

        await AssertClosesAsync(silent);
        Assert.Single(_log.Lines, static line => line.Contains("silent for the longest", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("1.1")]
    [InlineData("2.0")]
    public async Task Idle_connections_are_closed_before_a_blocking_query(string version)
    {
        await using HttpTestServer server = await StartAsync(_small);
        Task<(int Status, string)> watch = SendAsync(Connect(server, version), "/v1/held?index=1");
        await _held.Task.WaitAsync(Until.Deadline);
        HttpClient[] lasting = await FillAsync(server, version, Fitting - 1);

        foreach (HttpClient client in lasting[^3..]) Assert.Equal(200, (await SendAsync(client, "/v1/body", Large)).Status);
        _released.SetResult();

        Assert.Single(_log.Lines, static line => line.Contains("silent for the longest", StringComparison.Ordinal));
        Assert.Equal((200, "call 1"), await watch);
    }

    [Fact]
    public async Task Evicted_http2_connection_sends_goaway_and_accepts_input_until_a_deadline()
    {
        await using HttpTestServer server = await StartAsync(_small);
        await using SslStream idle = await OpenAsync(server, "2.0");
        await RawHttp2.SendAsync(idle, new(":method", "GET"), new(":scheme", "https"), new(":authority", "test"), new(":path", "/v1/body"));
        HttpClient[] lasting = await FillAsync(server, "2.0", Fitting - 1);
        long start = Stopwatch.GetTimestamp();

        foreach (HttpClient client in lasting[^3..]) Assert.Equal(200, (await SendAsync(client, "/v1/body", Large)).Status);

        Assert.True(await RawHttp2.EndsWithGoAwayAsync(idle));
        await Until.True(async () => await Record.ExceptionAsync(() => idle.WriteAsync(new byte[100]).AsTask()) is IOException);
        Assert.True(Stopwatch.GetElapsedTime(start) > TimeSpan.FromSeconds(1.5));
    }

    [Fact]
    public async Task Growing_kv_store_takes_the_memory_of_connections()
    {
        // The connections and watches take 13 of 14 MiB, which the store reduces to 10.
        long storeBytes = 0;
        var memory = new RequestMemory(new MemoryBudget(40 << 20), () => Volatile.Read(ref storeBytes));
        await using HttpTestServer server = await StartAsync(_small with { Memory = memory });
        await FillAsync(server, "2.0", 80);
        for (int i = 0; i < 1050; i++) Assert.True(memory.AddWatch(watchesMax: 1050));

        Volatile.Write(ref storeBytes, 12 << 20);

        await Until.True(() => !memory.IsOverdrawn);
        Assert.Single(_log.Lines, static line => line.Contains("silent for the longest", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("1.1")]
    [InlineData("2.0")]
    public async Task Large_response_is_whole_in_large_and_in_small_records(string version)
    {
        await using HttpTestServer server = await StartAsync(_small);

        foreach (HttpClient client in await FillAsync(server, version, 3))
            Assert.Equal((200, s_largeText), await SendAsync(client, "/v1/text"));
    }

    [Theory]
    [InlineData(null)]
    [InlineData("gzip")]
    public async Task Many_http2_watchers_get_their_own_bodies_in_small_pieces(string? encoding)
    {
        await using HttpTestServer server = await StartAsync(_small);
        HttpClient client = (await FillAsync(server, "2.0", 1))[0];
        for (int i = 0; i < 1000; i++) Assert.True(_small.Memory.AddWatch(long.MaxValue));
        if (encoding is not null) client.DefaultRequestHeaders.Add("Accept-Encoding", encoding);

        await Task.WhenAll(Enumerable.Range(0, 50).Select(async i =>
        {
            byte[] body = await client.GetByteArrayAsync(new Uri($"/v1/text?index={i % 7}", UriKind.Relative));
            Assert.Equal($"{i % 7}{s_largeText}", Encoding.ASCII.GetString((encoding is null ? body : GzipBody.Unpack(body)).Span));
        }));
    }

    [Fact]
    public async Task Connections_stay_open_without_the_limit()
    {
        await using HttpTestServer server = await StartAsync(_small with { LimitsTlsConnections = false });
        await FillAsync(server, "2.0", Fitting + 1);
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
        await using HttpTestServer server = await StartAsync(_small with { Bodies = new BodyQueue(1000, Large, time) });
        HttpClient client = Connect(server, "2.0");

        Task<(int Status, string)> first = SendAsync(client, "/v1/body", Large);
        await _bodyRead.Task.WaitAsync(Until.Deadline);
        Task<(int Status, string)>[] waiting = [SendAsync(client, "/v1/body", Large), SendAsync(client, "/v1/body", Large)];
        await Until.True(() => time.PendingTimers == waiting.Length);

        Assert.Equal((429, BodyQueue.Rejection), await SendAsync(client, "/v1/body", Large));
        finish.SetResult();
        Assert.All(await Task.WhenAll([first, .. waiting]), static response => Assert.Equal(200, response.Status));
    }

    private static async Task<(int Status, string Body)> SendAsync(HttpClient client, string target, int bodyBytes = 0)
    {
        var address = new Uri(target, UriKind.Relative);
        using var body = new ByteArrayContent(new byte[bodyBytes]);
        using HttpResponseMessage response = await (bodyBytes == 0 ? client.GetAsync(address) : client.PutAsync(address, body));
        return ((int)response.StatusCode, await response.Content.ReadAsStringAsync());
    }

    private static async Task AssertClosesAsync(SslStream stream)
    {
        Exception? error = await Record.ExceptionAsync(() => stream.CopyToAsync(Stream.Null).WaitAsync(Until.Deadline));
        Assert.True(error is null or IOException, $"{error}");
    }

    private async Task<SslStream> OpenAsync(HttpTestServer server, string version)
    {
        var stream = new SslStream(new NetworkStream(await server.ConnectAsync(), ownsSocket: true));
        SslClientAuthenticationOptions options = CreateTlsOptions();
        options.ApplicationProtocols = [version == "2.0" ? SslApplicationProtocol.Http2 : SslApplicationProtocol.Http11];
        await stream.AuthenticateAsClientAsync(options);
        return stream;
    }

    private async Task<HttpClient[]> FillAsync(HttpTestServer server, string version, int count)
    {
        HttpClient[] clients = [.. Enumerable.Range(0, count).Select(_ => Connect(server, version))];
        foreach (HttpClient client in clients) Assert.Equal(200, (await SendAsync(client, Watch)).Status);
        return clients;
    }

    private Task<HttpTestServer> StartAsync(HttpOptions options) => HttpTestServer.StartAsync(
        routes =>
        {
            routes.Add("/v1/body", "GET,PUT", HandleAsync);
            routes.Add("/v1/held", "GET", HoldAsync);
            routes.Add("/v1/text", "GET", static exchange =>
            {
                exchange.Text(200, exchange.Query.Get("index") + s_largeText);
                return default;
            });
        },
        options with { Listeners = [new HttpListenAddress { EndPoint = new IPEndPoint(IPAddress.Loopback, 0), IsEncrypted = true }] },
        _log, tls: _files.Load());

    private async ValueTask HandleAsync(HttpExchange exchange)
    {
        int length = (await exchange.ReadRawBodyAsync(BodyLimit.Definition)).Length;
        _bodyRead.TrySetResult();
        await _handlerMayEnd;
        exchange.Text(200, $"{length}");
    }

    /// <summary>Numbers its calls, because a client may repeat a read whose connection was closed.</summary>
    private async ValueTask HoldAsync(HttpExchange exchange)
    {
        int call = Interlocked.Increment(ref _heldCalls);
        _held.TrySetResult();
        await _released.Task;
        exchange.Text(200, $"call {call}");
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
