using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Threading.Channels;
using Consul.Fast.Daemon.Http;
using Consul.Fast.Daemon.Http.Direct;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Net.Tests.Tls;
using Consul.Fast.Net.Tls;
using Consul.Fast.Net.Transport;

namespace Consul.Fast.Daemon.Tests.Http.Direct;

/// <summary>Tests the fast path over TLS, and the handover of an HTTPS connection to Kestrel.</summary>
public sealed class HttpsSessionTests : IDisposable
{
    private const string Http11 = " HTTP/1.1\r\nHost: a\r\n";
    private const string Close = "Connection: close\r\n\r\n";

    private readonly TestCa _ca = new();
    private readonly TlsFiles _files;
    private readonly Channel<TaskCompletionSource<string>> _waits = Channel.CreateUnbounded<TaskCompletionSource<string>>();
    private readonly byte[] _large = RandomNumberGenerator.GetBytes(8_000_000);
    private int _echoes;

    public HttpsSessionTests()
    {
        using X509Certificate2 certificate = _ca.Server();
        _files = TlsFiles.With(_ca, certificate);
    }

    public void Dispose()
    {
        _files.Dispose();
        _ca.Dispose();
    }

    [Fact]
    public async Task Pipelined_responses_stay_in_order_across_the_handover_to_Kestrel()
    {
        await using HttpTestServer server = await StartAsync();
        await using SslStream client = await ConnectAsync(server);

        await SendAsync(client, $"GET /echo{Http11}\r\nPUT /echo{Http11}Content-Length: 4\r\n\r\nbody"
            + $"PUT /echo{Http11}Transfer-Encoding: chunked\r\n\r\n3\r\nabc\r\n0\r\n\r\nGET /echo{Http11}{Close}");

        Assert.Equal(["direct ", "direct body", "Kestrel abc", "Kestrel "], await ReadBodiesAsync(client));
    }

    [Theory]
    [InlineData(7)]
    [InlineData(512)]
    [InlineData(20_000)]
    [InlineData(1_000_000)]
    public async Task Requests_may_be_split_into_any_records(int pieceLength)
    {
        await using HttpTestServer server = await StartAsync();
        await using SslStream client = await ConnectAsync(server);
        string body = Convert.ToHexString(_large, 0, 30_000);
        string requests = $"PUT /echo{Http11}X: {new string('x', 5000)}\r\nContent-Length: {body.Length}\r\n\r\n{body}GET /echo{Http11}{Close}";

        foreach (char[] piece in requests.Chunk(pieceLength)) await SendAsync(client, new string(piece));

        Assert.Equal([body, ""], (await ReadBodiesAsync(client)).Select(static text => text.Split(' ')[1]));
    }

    /// <summary>The requests exceed the connection's input buffer, so backpressure applies.</summary>
    [Fact]
    public async Task Long_pipeline_is_served_completely()
    {
        await using HttpTestServer server = await StartAsync();
        await using SslStream client = await ConnectAsync(server);
        string[] bodies = [.. Enumerable.Range(0, 3000).Select(i => Convert.ToHexString(_large, i, 500))];
        string requests = string.Concat(bodies.Select(static body => $"PUT /echo{Http11}Content-Length: 1000\r\n\r\n{body}"));

        Task sending = SendAsync(client, $"GET /wait{Http11}\r\n{requests}GET /echo{Http11}{Close}");
        (await NextWaitAsync()).SetResult("first ");

        Assert.Equal(["", .. bodies, ""], (await ReadBodiesAsync(client)).Select(static text => text.Split(' ')[1]));
        await sending;
    }

    [Theory]
    [InlineData(100)]
    [InlineData(200_000)]
    [InlineData(8_000_000)]
    public async Task Shared_body_is_encrypted_and_arrives_unchanged(int length)
    {
        await using HttpTestServer server = await StartAsync();
        await using SslStream client = await ConnectAsync(server);

        await SendAsync(client, $"GET /large/{length}{Http11}\r\nGET /echo{Http11}{Close}");

        Assert.Equal([Encoding.Latin1.GetString(_large, 0, length), "direct "], await ReadBodiesAsync(client));
    }

    [Fact]
    public async Task Queries_that_wake_together_each_get_the_response_and_keep_their_connections()
    {
        await using HttpTestServer server = await StartAsync();
        List<(SslStream Client, TaskCompletionSource<string> Wait)> watches = [];
        for (int i = 0; i < 5; i++)
        {
            SslStream client = await ConnectAsync(server);
            await SendAsync(client, $"GET /wait{Http11}\r\n");
            watches.Add((client, await NextWaitAsync()));
        }

        await Task.Run(() =>
        {
            using WorkBatch batch = WorkBatch.Begin();
            foreach ((_, TaskCompletionSource<string> wait) in watches) wait.SetResult("changed");
        });

        foreach ((SslStream client, _) in watches)
        {
            await ReadUntilAsync(client, "changed");
            await SendAsync(client, $"GET /echo{Http11}{Close}");
            Assert.Equal(["direct "], await ReadBodiesAsync(client));
            await client.DisposeAsync();
        }
    }

    [Fact]
    public async Task Unencrypted_request_after_the_handshake_is_not_served()
    {
        await using HttpTestServer server = await StartAsync();
        using Socket socket = await server.ConnectAsync();
        await using SslStream client = await AuthenticateAsync(socket);
        await SendAsync(client, $"GET /echo{Http11}\r\n");
        await ReadUntilAsync(client, "direct ");

        await socket.SendAsync(Encoding.ASCII.GetBytes($"GET /echo{Http11}\r\n"));

        Assert.DoesNotContain("HTTP/1.1", Encoding.Latin1.GetString(await HttpTestServer.ReadToEndAsync(socket)), StringComparison.Ordinal);
        Assert.Equal(1, _echoes);
    }

    [Fact]
    public async Task Reloaded_verification_applies_to_the_next_connection()
    {
        TlsSource tls = _files.Load();
        await using HttpTestServer server = await StartAsync(tls);
        using X509Certificate2 certificate = _ca.Client();
        Assert.True(await IsServedAsync(server));

        Assert.True(tls.TryReload(tls.Settings with { VerifyIncomingHttps = true }, out _));
        Assert.False(await IsServedAsync(server));
        Assert.True(await IsServedAsync(server, certificate));

        using var other = new TestCa("Other CA");
        Assert.True(tls.TryReload(tls.Settings with { CaFile = _files.Write("other.pem", other.Pem) }, out _));
        Assert.False(await IsServedAsync(server, certificate));
        Assert.Equal(2, _echoes);
    }

    [Theory]
    [InlineData("")]
    [InlineData("Upgrade: none\r\n")]
    public async Task Connection_counts_against_the_limit_until_it_is_closed(string header)
    {
        await using HttpTestServer server = await StartAsync(options: new() { Limits = new() { HttpMaxConnectionsPerClient = 1 } });
        await using (SslStream first = await ConnectAsync(server))
        {
            await SendAsync(first, $"GET /echo{Http11}{header}\r\n");
            await ReadUntilAsync(first, header.Length == 0 ? "direct " : "Kestrel ");
            Assert.False(await IsServedAsync(server));

            await SendAsync(first, $"GET /echo{Http11}{Close}");
            Assert.Single(await ReadBodiesAsync(first));
        }

        Assert.True(await IsServedAsync(server));
    }

    [Fact]
    public async Task Stopping_server_closes_idle_connections_and_incomplete_handshakes()
    {
        await using HttpTestServer server = await StartAsync(options: new() { Limits = new() { HttpsHandshakeTimeout = TimeSpan.Zero } });
        using Socket silent = await server.ConnectAsync();
        await using SslStream idle = await ConnectAsync(server);
        await SendAsync(idle, $"GET /echo{Http11}\r\n");
        await ReadUntilAsync(idle, "direct ");

        await server.Server.StopAsync(CancellationToken.None).WaitAsync(Until.Deadline);

        Assert.Empty(await ReadBodiesAsync(idle));
        Assert.Empty(await HttpTestServer.ReadToEndAsync(silent));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Stopping_server_waits_for_an_in_flight_request_until_the_timeout(bool waits)
    {
        await using HttpTestServer server = await StartAsync();
        await using SslStream client = await ConnectAsync(server);
        await SendAsync(client, $"GET /wait{Http11}\r\n");
        TaskCompletionSource<string> wait = await NextWaitAsync();

        Task stopped = server.Server.StopAsync(new CancellationToken(canceled: !waits));
        if (waits) wait.SetResult("changed");

        Assert.Equal(waits ? ["changed"] : [], await ReadBodiesAsync(client));
        await stopped.WaitAsync(Until.Deadline);
    }

    /// <summary>The pollers read for Kestrel too, so they must outlive the fast path's sessions.</summary>
    [Fact]
    public async Task Stopping_server_still_receives_the_body_of_a_request_that_Kestrel_serves()
    {
        await using HttpTestServer server = await StartAsync();
        await using SslStream client = await ConnectAsync(server);
        await SendAsync(client, $"PUT /echo{Http11}Expect: 100-continue\r\nContent-Length: 4\r\n\r\n");
        await ReadUntilAsync(client, "100 Continue\r\n\r\n");

        Task stopped = server.Server.StopAsync(CancellationToken.None);
        await SendAsync(client, "body");

        Assert.Equal(["Kestrel body"], await ReadBodiesAsync(client));
        await stopped.WaitAsync(Until.Deadline);
    }

    private static Task SendAsync(SslStream client, string text) => client.WriteAsync(Encoding.ASCII.GetBytes(text)).AsTask();

    private static async Task ReadUntilAsync(SslStream client, string end)
    {
        byte[] buffer = new byte[2000];
        for (string text = ""; !text.EndsWith(end, StringComparison.Ordinal);)
        {
            int count = await client.ReadAtLeastAsync(buffer, 1).AsTask().WaitAsync(Until.Deadline);
            text += Encoding.ASCII.GetString(buffer, 0, count);
        }
    }

    /// <summary>Reads until the server closes the connection, and returns the bodies of the successful responses.</summary>
    private static async Task<string[]> ReadBodiesAsync(SslStream client)
    {
        using var received = new MemoryStream();
        try
        {
            await client.CopyToAsync(received).WaitAsync(Until.Deadline);
        }
        catch (IOException ex) when (ex.InnerException is SocketException { SocketErrorCode: SocketError.ConnectionReset })
        {
            // An aborted connection may be reset.
        }

        return [.. Encoding.Latin1.GetString(received.ToArray()).Split("HTTP/1.1 200 OK\r\n").Skip(1)
            .Select(static response => response[(response.IndexOf("\r\n\r\n", StringComparison.Ordinal) + 4)..])];
    }

    private async Task<bool> IsServedAsync(HttpTestServer server, X509Certificate2? certificate = null)
    {
        try
        {
            using Socket socket = await server.ConnectAsync();
            await using SslStream client = await AuthenticateAsync(socket, certificate);
            await SendAsync(client, $"GET /echo{Http11}{Close}");
            return await ReadBodiesAsync(client) is ["direct "];
        }
        catch (Exception ex) when (ex is IOException or AuthenticationException)
        {
            return false;
        }
    }

    private Task<TaskCompletionSource<string>> NextWaitAsync() => _waits.Reader.ReadAsync().AsTask().WaitAsync(Until.Deadline);

    private async Task<SslStream> ConnectAsync(HttpTestServer server) => await AuthenticateAsync(await server.ConnectAsync());

    private async Task<SslStream> AuthenticateAsync(Socket socket, X509Certificate2? certificate = null)
    {
        socket.NoDelay = true;
        var stream = new SslStream(new NetworkStream(socket, ownsSocket: true));
        await stream.AuthenticateAsClientAsync(new SslClientAuthenticationOptions
        {
            TargetHost = "localhost",
            CertificateChainPolicy = ChainPolicies.Create([_ca.Certificate]),
            ClientCertificateContext = certificate is null ? null : SslStreamCertificateContext.Create(certificate, null, offline: true),
        });
        return stream;
    }

    private Task<HttpTestServer> StartAsync(TlsSource? tls = null, HttpOptions? options = null)
    {
        var listener = new HttpListenAddress { EndPoint = new IPEndPoint(IPAddress.Loopback, 0), IsEncrypted = true };
        options ??= new HttpOptions { Limits = new() { HttpsHandshakeTimeout = Until.Deadline } };
        return HttpTestServer.StartAsync(Map, options with { Listeners = [listener] }, tls: tls ?? _files.Load());
    }

    private void Map(RouteTable routes)
    {
        var read = new BlockingRead<string, string>(async _ => await BeginWait(), static (response, _, text) => response.TextAsync(200, text));
        routes.Add("/wait", "GET", exchange => read.ServeAsync(exchange, "", isBlocking: true));
        routes.Add("/echo", "GET,PUT", async exchange =>
        {
            Interlocked.Increment(ref _echoes);
            string body = Encoding.ASCII.GetString((await exchange.ReadBodyAsync()).Span);
            exchange.Text(200, $"{(exchange.RequestHeaders is RequestHead ? "direct" : "Kestrel")} {body}");
        });
        routes.Add("/large/", "GET", exchange =>
        {
            exchange.Shared("application/octet-stream", _large.AsMemory(0, int.Parse(exchange.Argument)), isGzip: false);
            return default;
        });
    }

    private ValueTask<string> BeginWait()
    {
        var wait = new TaskCompletionSource<string>();
        _waits.Writer.TryWrite(wait);
        return new ValueTask<string>(wait.Task);
    }
}
