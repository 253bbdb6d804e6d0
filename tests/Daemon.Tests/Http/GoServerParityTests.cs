using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.RegularExpressions;
using Consul.Fast.Daemon.Http;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Net.Tests.Tls;
using Consul.Fast.Net.Tls;

namespace Consul.Fast.Daemon.Tests.Http;

/// <summary>Tests requests that Go's server accepts and Kestrel by default does not, on every kind of listener.</summary>
public sealed partial class GoServerParityTests : IAsyncLifetime, IDisposable
{
    private const string Http11 = " HTTP/1.1\r\nHost: a\r\n";
    private const string KeepAlive10 = " HTTP/1.0\r\nConnection: keep-alive\r\n";

    private readonly TestCa _ca = new();
    private readonly TaskCompletionSource _started = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _finished = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private HttpTestServer _server = null!;

    /// <summary>In the order of the server's endpoints.</summary>
    public enum Listener
    {
        Tcp,
        Unix,
        Https,
    }

    public static TheoryData<Listener> Listeners => [.. Enum.GetValues<Listener>()];

    public async ValueTask InitializeAsync()
    {
        using X509Certificate2 certificate = _ca.Server();
        using TlsFiles files = TlsFiles.With(_ca, certificate);
        var options = new HttpOptions
        {
            Listeners =
            [
                new HttpListenAddress { EndPoint = new IPEndPoint(IPAddress.Loopback, 0) },
                new HttpListenAddress { UnixPath = Path.Combine(Path.GetTempPath(), $"consul-{Guid.NewGuid():N}.sock") },
                new HttpListenAddress { EndPoint = new IPEndPoint(IPAddress.Loopback, 0), IsEncrypted = true },
            ],
        };
        _server = await HttpTestServer.StartAsync(Map, options, tls: files.Load());
    }

    public async ValueTask DisposeAsync()
    {
        await _server.DisposeAsync();
        Dispose();
    }

    public void Dispose() => _ca.Dispose();

    [Theory]
    [MemberData(nameof(Listeners))]
    public async Task Http_1_0_write_needs_no_length(Listener listener)
    {
        Assert.Equal([""], await ExchangeAsync(listener, "PUT /echo HTTP/1.0\r\nHost: a\r\nConnection: close\r\n\r\n"));
        Assert.Equal([""], await ExchangeAsync(listener, "POST /echo HTTP/1.0\nX-Content-Length: 1\n\n"));
        Assert.Equal(["x"], await ExchangeAsync(listener, "PUT /echo HTTP/1.0\r\ncontent-length: 1\r\n\r\nx"));
    }

    [Theory]
    [MemberData(nameof(Listeners))]
    public async Task Later_http_1_0_write_needs_no_length_and_bodies_are_unchanged(Listener listener)
    {
        const string Lookalike = "PUT /echo HTTP/1.0\r\n\r\n";
        string body = $"Content-Length: {Lookalike.Length}\r\n\r\n{Lookalike}";
        string requests = $"GET /echo{Http11}\r\nPUT /echo{KeepAlive10}\r\nPUT /echo{KeepAlive10}{body}\r\nPOST /echo{KeepAlive10}\r\n"
            + $"PUT /ignore{Http11}{body}PUT /echo{KeepAlive10}\r\n"
            + $"PUT /echo{Http11}Transfer-Encoding: chunked\r\n\r\n{Lookalike.Length:x}\r\n{Lookalike}\r\n0\r\n\r\n"
            + $"GET /echo{Http11}\r\nPUT /echo HTTP/1.0\r\n\r\n";
        foreach (int pieceLength in (int[])[1, 7, 50, requests.Length])
        {
            await using Client client = await ConnectAsync(listener);
            foreach (char[] piece in requests.Chunk(pieceLength)) await client.SendAsync(new string(piece));

            Assert.Equal(["", "", Lookalike, "", "ignored", "", Lookalike, "", ""], await client.ReadBodiesAsync());
        }
    }

    [Theory]
    [MemberData(nameof(Listeners))]
    public async Task Half_closed_client_gets_its_responses(Listener listener)
    {
        (string Request, string[] Bodies)[] cases =
        [
            ($"GET /late{Http11}\r\n", [""]),
            ($"PUT /late{Http11}\r\n", [""]),
            ("PUT /late HTTP/1.0\r\n\r\n", [""]),
            ("PUT /late HTTP/1.0\r\nContent-Length: 1\r\n\r\nx", ["x"]),
            ($"PUT /late{Http11}Transfer-Encoding: chunked\r\n\r\n1\r\ny\r\n0\r\n\r\n", ["y"]),
            ($"PUT /late{Http11}Content-Length: 200000\r\n\r\n{new string('z', 200_000)}", [new string('z', 200_000)]),
            ($"PUT /late{KeepAlive10}\r\nPUT /echo{Http11}Content-Length: 1\r\n\r\n1PUT /echo{Http11}Content-Length: 1\r\n\r\n2", ["", "1", "2"]),
        ];
        foreach ((string request, string[] bodies) in cases) Assert.Equal(bodies, await ExchangeAsync(listener, request, halfCloses: true));
    }

    [Fact]
    public async Task Https_client_may_half_close_without_a_tls_alert()
    {
        await using Client client = await ConnectAsync(Listener.Https);
        await client.SendAsync($"PUT /late{Http11}Content-Length: 1\r\n\r\nx");
        client.Socket.Shutdown(SocketShutdown.Send);

        Assert.Equal(["x"], await client.ReadBodiesAsync());
    }

    [Theory]
    [MemberData(nameof(Listeners))]
    public async Task Truncated_body_is_never_accepted(Listener listener)
    {
        Assert.Empty(await ExchangeAsync(listener, $"PUT /echo{Http11}Content-Length: 200000\r\n\r\nx", halfCloses: true));
        Assert.Empty(await ExchangeAsync(listener, $"PUT /late{Http11}Transfer-Encoding: chunked\r\n\r\n1\r\ny\r\n", halfCloses: true));
        Assert.Empty(await ExchangeAsync(listener, "PUT /echo HTTP/1.0\r\nHost: a\r\n", halfCloses: true));
    }

    [Theory]
    [InlineData(Listener.Tcp, "1.0", false)]
    [InlineData(Listener.Tcp, "1.0", true)]
    [InlineData(Listener.Unix, "1.0", false)]
    [InlineData(Listener.Unix, "1.1", false)]
    [InlineData(Listener.Https, "1.1", false)]
    [InlineData(Listener.Https, "1.1", true)]
    public async Task Disconnect_releases_a_blocked_handler(Listener listener, string version, bool resets)
    {
        await using Client client = await ConnectAsync(listener);
        await client.SendAsync($"GET /late HTTP/{version}\r\nHost: a\r\n\r\n");
        await _started.Task.WaitAsync(Until.Deadline);
        Assert.False(_finished.Task.IsCompleted);

        if (resets) client.Socket.Close(timeout: 0);
        else client.Socket.Close();

        await _finished.Task.WaitAsync(Until.Deadline);
    }

    [Theory]
    [InlineData(Listener.Tcp, "1.0")]
    [InlineData(Listener.Tcp, "1.1")]
    [InlineData(Listener.Unix, "1.0")]
    [InlineData(Listener.Https, "1.1")]
    public async Task Stream_to_a_half_closed_client_continues_until_it_disconnects(Listener listener, string version)
    {
        await using Client client = await ConnectAsync(listener);
        await client.SendAsync($"GET /stream HTTP/{version}\r\nHost: a\r\n\r\n");
        await client.HalfCloseAsync();
        await client.Stream.ReadExactlyAsync(new byte[1_000_000]).AsTask().WaitAsync(Until.Deadline);
        Assert.False(_finished.Task.IsCompleted);

        client.Socket.Close();

        await _finished.Task.WaitAsync(Until.Deadline);
    }

    [Theory]
    [MemberData(nameof(Listeners))]
    public async Task Host_may_contain_the_characters_that_go_accepts(Listener listener)
    {
        // HTTP/1.0 bypasses the fast path.
        foreach (string version in (string[])["1.0", "1.1"])
        {
            foreach (string host in (string[])["[fe80::1%eth0]:8500", "%2Frun%2Fconsul.sock", "::1:8500", "a:", ":1", "[]", "a*+,;=", "[::1]:1", "a:1", ""])
                Assert.Equal([""], await ExchangeAsync(listener, $"GET /echo HTTP/{version}\r\nHost: {host}\r\nConnection: close\r\n\r\n"));
            foreach (string host in (string[])["a b", "a/b", "a@b", "\u00e4"])
                Assert.Empty(await ExchangeAsync(listener, $"GET /echo HTTP/{version}\r\nHost: {host}\r\nConnection: close\r\n\r\n"));
        }
    }

    [Theory]
    [InlineData("[fe80::1%eth0]:8500")]
    [InlineData("%2Frun%2Fconsul.sock")]
    public async Task Http2_authority_may_contain_a_percent_sign(string ca)
    {
        // HttpClient does not send such an authority, so the test writes the frames itself.
        await using Client client = await ConnectAsync(Listener.Https, SslApplicationProtocol.Http2);

        Assert.Equal("<>", await RawHttp2.SendAsync(
            client.Stream, new(":scheme", "https"), new(":method", "GET"), new(":authority", ca), new(":path", "/echo")));
    }

    [GeneratedRegex(@"HTTP/1\.1 200 OK\r\n.*?\r\n\r\n<(.*?)>", RegexOptions.Singleline)]
    private static partial Regex SuccessfulResponse { get; }

    private static async ValueTask EchoAsync(HttpExchange exchange) =>
        exchange.Text(200, $"<{Encoding.ASCII.GetString((await exchange.ReadBodyAsync()).Span)}>");

    private static Task WaitForEndOfInputAsync(HttpExchange exchange) =>
        Task.Delay(Timeout.Infinite, exchange.Aborted).ContinueWith(static _ => { }, TaskScheduler.Default);

    private void Map(RouteTable routes)
    {
        routes.Add("/echo", "GET,PUT,POST", EchoAsync);
        routes.Add("/ignore", "PUT", static exchange =>
        {
            exchange.Text(200, "<ignored>");
            return default;
        });
        routes.Add("/late", "GET,PUT", async exchange =>
        {
            _started.TrySetResult();
            await WaitForEndOfInputAsync(exchange);
            _finished.TrySetResult();
            await EchoAsync(exchange);
        });
        routes.Add("/stream", "GET", async exchange =>
        {
            await WaitForEndOfInputAsync(exchange);
            CancellationToken lost = exchange.ConnectionLost;
            await using Stream output = await exchange.BeginStreamAsync(200, null);
            byte[] piece = new byte[16_000];
            while (!lost.IsCancellationRequested)
            {
                await output.WriteAsync(piece);
                await output.FlushAsync();
                await Task.Yield();
            }

            _finished.SetResult();
        });
    }

    private async Task<string[]> ExchangeAsync(Listener listener, string request, bool halfCloses = false)
    {
        await using Client client = await ConnectAsync(listener);
        await client.SendAsync(request);
        if (halfCloses) await client.HalfCloseAsync();
        return await client.ReadBodiesAsync();
    }

    private async Task<Client> ConnectAsync(Listener listener, SslApplicationProtocol? protocol = null)
    {
        EndPoint address = _server.Server.EndPoints[(int)listener];
        var socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Unspecified);
        if (address is IPEndPoint) socket.NoDelay = true;
        await socket.ConnectAsync(address);
        var plain = new NetworkStream(socket, ownsSocket: true);
        if (listener != Listener.Https) return new Client(socket, plain);
        var tls = new SslStream(plain);
        await tls.AuthenticateAsClientAsync(new SslClientAuthenticationOptions
        {
            TargetHost = "localhost",
            CertificateChainPolicy = ChainPolicies.Create([_ca.Certificate]),
            ApplicationProtocols = protocol is { } name ? [name] : null,
        });
        return new Client(socket, tls);
    }

    private sealed record Client(Socket Socket, Stream Stream) : IAsyncDisposable
    {
        public ValueTask SendAsync(string text) => Stream.WriteAsync(Encoding.Latin1.GetBytes(text));

        public async Task HalfCloseAsync()
        {
            if (Stream is SslStream tls) await tls.ShutdownAsync();
            else Socket.Shutdown(SocketShutdown.Send);
        }

        /// <summary>Reads until the server closes the connection, and returns the bodies of the successful responses.</summary>
        public async Task<string[]> ReadBodiesAsync()
        {
            using var received = new MemoryStream();
            try
            {
                await Stream.CopyToAsync(received).WaitAsync(Until.Deadline);
            }
            catch (IOException ex) when (ex.InnerException is SocketException { SocketErrorCode: SocketError.ConnectionReset })
            {
                // The server may reset the connection after an invalid request.
            }

            return [.. SuccessfulResponse.Matches(Encoding.Latin1.GetString(received.ToArray())).Select(static match => match.Groups[1].Value)];
        }

        public ValueTask DisposeAsync() => Stream.DisposeAsync();
    }
}
