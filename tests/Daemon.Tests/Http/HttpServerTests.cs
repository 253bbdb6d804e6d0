using System.Diagnostics;
using System.IO.Compression;
using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using System.Runtime.Versioning;
using System.Text;
using Consul.Fast.Daemon.Http;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Daemon.Tests.Pools;
using Consul.Fast.Net.Metrics;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Tests.Http;

public sealed class HttpServerTests
{
    [Theory]
    [InlineData(1399, "gzip", false)]
    [InlineData(1400, "gzip", true)]
    [InlineData(100_000, "deflate, gzip;q=0.5", true)]
    [InlineData(100_000, "*", false)]
    [InlineData(100_000, "*;q=0, gzip", true)]
    [InlineData(100_000, "gzip;q=0", false)]
    [InlineData(100_000, "deflate", false)]
    [InlineData(100_000, "", false)]
    public async Task Body_is_compressed_above_a_threshold_when_gzip_is_accepted(int length, string accepted, bool compressed)
    {
        string text = new('x', length);
        await using HttpTestServer server = await HttpTestServer.StartAsync(
            r => r.Add("/v1/text", "GET", CreateHandler(e => e.Text(200, text))));
        using var request = new HttpRequestMessage(HttpMethod.Get, "/v1/text");
        if (accepted.Length > 0) request.Headers.TryAddWithoutValidation("Accept-Encoding", accepted);
        using HttpResponseMessage response = await server.Client.SendAsync(request);
        byte[] body = await response.Content.ReadAsByteArrayAsync();
        Assert.Equal(compressed, response.Content.Headers.ContentEncoding.Contains("gzip"));
        Assert.Equal("Accept-Encoding", response.Headers.Vary.Single());
        if (compressed)
        {
            using var plain = new StreamReader(new GZipStream(new MemoryStream(body), CompressionMode.Decompress));
            Assert.Equal(text, await plain.ReadToEndAsync());
        }
        else
        {
            Assert.Equal(length, response.Content.Headers.ContentLength);
            Assert.Equal(text, Encoding.UTF8.GetString(body));
        }
    }

    [Fact]
    public async Task Server_without_addresses_opens_no_port()
    {
        await using var server = new HttpServer(new RouteTable(), new HttpOptions(), NullLogger.Instance);
        IPEndPoint[] before = KestrelDefaultListeners();
        await server.StartAsync();
        Assert.Equal(before, KestrelDefaultListeners());

        static IPEndPoint[] KestrelDefaultListeners() =>
            [.. IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpListeners().Where(static listener => listener.Port == 5000)];
    }

    [Fact]
    public async Task Connection_above_the_limit_gets_the_fixed_reply()
    {
        var options = new HttpOptions { Limits = new() { HttpMaxConnectionsPerClient = 2 } };
        await using HttpTestServer server = await HttpTestServer.StartAsync(static _ => { }, options);
        using Socket first = await server.ConnectAsync();
        using Socket second = await server.ConnectAsync();
        Assert.Equal("Consul Agent", (await RoundTripAsync(first)).Body);
        Assert.Equal("Consul Agent", (await RoundTripAsync(second)).Body);
        using (Socket third = await server.ConnectAsync())
        {
            string rejection = Encoding.ASCII.GetString(await HttpTestServer.ReadToEndAsync(third));
            Assert.Equal(
                "HTTP/1.1 429 Too Many Requests\r\nContent-Type: text/plain\r\nContent-Length: 81\r\nConnection: close\r\n\r\n"
                + "Your IP is issuing too many concurrent connections, please rate limit your calls\n",
                rejection);
        }

        first.Close();
        await Until.True(async () =>
        {
            using Socket again = await server.ConnectAsync();
            return (await RoundTripAsync(again)).Status == 200;
        });
        Assert.Equal("Consul Agent", (await RoundTripAsync(second)).Body);
    }

    [Fact]
    public async Task Connection_in_use_is_never_closed_by_a_timer()
    {
        await using HttpTestServer server = await HttpTestServer.StartAsync(static _ => { });
        using Socket connection = await server.ConnectAsync();
        // Kestrel checks its timeouts once per second, so run long enough for two checks.
        for (var watch = Stopwatch.StartNew(); watch.Elapsed < TimeSpan.FromSeconds(2.5);)
            Assert.Equal("Consul Agent", (await RoundTripAsync(connection)).Body);
    }

    [Theory]
    [InlineData("127.0.0.1", 3)]
    [InlineData("::1", 3)]
    [InlineData("::ffff:127.0.0.1", 3)]
    [InlineData("192.0.2.1", 1)]
    public void Only_loopback_gets_the_higher_limit(string address, int expected)
    {
        var limiter = new HttpConnectionLimiter(
            new() { HttpMaxConnectionsPerClient = 1, HttpMaxConnectionsPerLoopbackClient = 3 }, NullLogger.Instance, NoMetrics.Instance);

        Assert.Equal(expected, Enumerable.Range(0, 5).Count(_ => limiter.TryEnter(IPAddress.Parse(address))));
    }

    [Fact]
    public async Task Limit_changes_on_reload()
    {
        await using HttpTestServer server = await HttpTestServer.StartAsync(static _ => { }, new HttpOptions { Limits = new() { HttpMaxConnectionsPerClient = 1 } });
        using Socket first = await server.ConnectAsync();
        Assert.Equal(200, (await RoundTripAsync(first)).Status);
        server.Server.Reload(new HttpOptions { Limits = new() { HttpMaxConnectionsPerClient = 0 } });
        using Socket second = await server.ConnectAsync();
        Assert.Equal(200, (await RoundTripAsync(second)).Status);
    }

    [Fact]
    public async Task Any_text_can_be_in_a_header()
    {
        await using HttpTestServer server = await HttpTestServer.StartAsync(static routes => routes.Add("/v1/echo/", "GET", exchange =>
        {
            exchange.SetHeader("X-Echo", exchange.Argument);
            exchange.Empty();
            return default;
        }), new HttpOptions { Http = new() { DisableUnprintableCharFilter = true } });
        Assert.Equal("a\u00e9 b c\u20ac", (await server.GetRawAsync("/v1/echo/a%C3%A9%0Ab%01c%E2%82%AC%0D%0A")).Header("X-Echo"));
        for (int unit = 1; unit < 256; unit++)
        {
            Assert.Equal(200, (await server.GetRawAsync($"/v1/echo/x%{unit:X2}y")).Status);
        }
    }

    [Fact]
    public async Task Headers_above_the_limit_get_431()
    {
        await using HttpTestServer server = await HttpTestServer.StartAsync(static _ => { }, new HttpOptions { Http = new() { MaxHeaderBytes = 1000 } });
        Assert.Equal(200, (await server.GetRawAsync("/", "X-Fill: " + new string('x', 4000))).Status);
        RawResponse rejected = await server.GetRawAsync("/", "X-Fill: " + new string('x', 6000));
        Assert.Equal((431, "431 Request Header Fields Too Large"), (rejected.Status, rejected.Body));
    }

    [Theory]
    [InlineData("\u0016\u0003\u0001\u0001\u003d\u0001\0\u0001\u0039\u0003\u0003 the hello of a TLS client\n")]
    [InlineData("no request\r\n\r\n")]
    [InlineData("GET /without-a-host HTTP/1.1\r\n\r\n")]
    public async Task Non_http_input_gets_400(string sent)
    {
        await using HttpTestServer server = await HttpTestServer.StartAsync(static _ => { });
        RawResponse response = await server.ExchangeAsync(Encoding.Latin1.GetBytes(sent));
        Assert.Equal(
            "HTTP/1.1 400 Bad Request\r\nContent-Type: text/plain; charset=utf-8\r\nConnection: close\r\n\r\n400 Bad Request",
            $"{response.Head}\r\n\r\n{response.Body}");
        // The same applies after a valid request, and the error must not replace the agent's own responses.
        RawResponse second = await server.ExchangeAsync(Encoding.Latin1.GetBytes("GET /v1/none HTTP/1.1\r\nHost: x\r\n\r\n" + sent));
        Assert.Equal(404, second.Status);
        Assert.EndsWith("\r\n\r\n400 Bad Request", second.Body, StringComparison.Ordinal);
        RawResponse missing = await server.GetRawAsync("/v1/none");
        Assert.Equal((404, "Invalid URL path: not a recognized HTTP API endpoint"), (missing.Status, missing.Body));
    }

    [Fact]
    public async Task Configured_headers_are_on_every_handled_reply()
    {
        var options = new HttpOptions { Http = new() { ResponseHeaders = [new("X-Mine", "1")], BlockEndpoints = ["/v1/blocked"] }, Node = new() { TranslateWanAddresses = true } };
        await using HttpTestServer server = await HttpTestServer.StartAsync(
            static r =>
            {
                r.Add("/v1/text", "GET", CreateHandler(static e => e.Text(200, "ok")));
                r.Add("/v1/blocked/", "GET", CreateHandler(static e => e.Text(200, "ok")));
            },
            options);
        foreach (string target in new[] { "/v1/text", "/", "/none", "/v1/blocked/x" })
            Assert.Equal("1", (await server.GetRawAsync(target)).Header("X-Mine"));
        Assert.Equal("1", (await server.SendRawAsync("OPTIONS", "/v1/text")).Header("X-Mine"));
        Assert.Equal("1", (await server.SendRawAsync("PUT", "/v1/text")).Header("X-Mine"));
        Assert.Null((await server.GetRawAsync("/v1/blocked")).Header("X-Mine"));
        Assert.Equal("true", (await server.GetRawAsync("/v1/text")).Header("X-Consul-Translate-Addresses"));
        RawResponse blocked = await server.SendRawAsync("OPTIONS", "/v1/blocked/x");
        Assert.Equal((403, "Endpoint is blocked by agent configuration"), (blocked.Status, blocked.Body));
    }

    [Theory]
    [InlineData("127.0.0.0/8", 200)]
    [InlineData("10.0.0.0/8", 403)]
    public async Task Writes_are_denied_from_other_networks(string network, int status)
    {
        var options = new HttpOptions { Http = new() { AllowWriteFrom = [IPNetwork.Parse(network)] } };
        await using HttpTestServer server = await HttpTestServer.StartAsync(
            static r => r.Add("/v1/text", "GET,PUT", CreateHandler(static e => e.Text(200, "ok"))), options);
        Assert.Equal(200, (await server.GetRawAsync("/v1/text")).Status);
        RawResponse put = await server.SendRawAsync("PUT", "/v1/text");
        Assert.Equal((status, status == 200 ? "ok" : "Access is restricted"), (put.Status, put.Body));
    }

    [Fact]
    [UnsupportedOSPlatform("windows")]
    public async Task Unix_socket_replaces_a_file_and_rejects_restricted_writes()
    {
        string path = Path.Combine(Path.GetTempPath(), $"consul-{Guid.NewGuid():N}.sock");
        await File.WriteAllTextAsync(path, "left behind");
        var options = new HttpOptions
        {
            Listeners = [new HttpListenAddress { UnixPath = path, Mode = UnixFileMode.UserRead | UnixFileMode.UserWrite }],
            Http = new() { AllowWriteFrom = [IPNetwork.Parse("127.0.0.0/8")] },
        };
        await using HttpTestServer server = await HttpTestServer.StartAsync(
            static r => r.Add("/v1/text", "GET,PUT", CreateHandler(static e => e.Text(200, e.RemoteIp))), options);
        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(path));
        using var client = new HttpClient(new SocketsHttpHandler
        {
            ConnectCallback = async (_, cancellation) =>
            {
                var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
                await socket.ConnectAsync(new UnixDomainSocketEndPoint(path), cancellation);
                return new NetworkStream(socket, ownsSocket: true);
            },
        });
        Assert.Equal("@", await client.GetStringAsync(new Uri("http://local/v1/text")));
        using HttpResponseMessage put = await client.PutAsync(new Uri("http://local/v1/text"), null);
        Assert.Equal(HttpStatusCode.InternalServerError, put.StatusCode);
        Assert.Equal("unable to parse remote addr: address @: missing port in address", await put.Content.ReadAsStringAsync());
    }

    [Theory]
    [InlineData(typeof(InvalidOperationException))]
    [InlineData(typeof(IOException))]
    [InlineData(typeof(OperationCanceledException))]
    public async Task Failing_handler_responds_500_and_is_logged_once(Type type)
    {
        var log = new LogLines();
        await using HttpTestServer server = await HttpTestServer.StartAsync(
            r =>
            {
                r.Add("/v1/sync", "GET", _ => throw CreateException());
                r.Add("/v1/async", "GET", async exchange =>
                {
                    exchange.Text(200, "partial result");
                    await Task.Yield();
                    throw CreateException();
                });
            },
            logger: log);
        foreach (string target in (string[])["/v1/sync", "/v1/async"])
        {
            RawResponse response = await server.GetRawAsync(target);
            Assert.Equal((500, HttpApplication.InternalError), (response.Status, response.Body));
        }

        // Each request was sent through the fast path and through Kestrel.
        Assert.Equal(4, log.Lines.Count(static line => line.StartsWith("Error: ", StringComparison.Ordinal)));

        Exception CreateException() => (Exception)Activator.CreateInstance(type, "secret")!;
    }

    [Fact]
    public async Task Handler_that_fails_during_its_response_closes_only_its_connection()
    {
        await using HttpTestServer server = await HttpTestServer.StartAsync(static r => r.Add("/v1/stream", "GET", static async exchange =>
        {
            await exchange.BeginStreamAsync(200, contentType: null);
            throw new InvalidOperationException("on purpose");
        }));
        await Assert.ThrowsAsync<HttpRequestException>(() => server.Client.GetStringAsync("/v1/stream"));
        Assert.Equal(200, (await server.GetRawAsync("/")).Status);
    }

    [Theory]
    [InlineData("/v1//kv/a?tag=a\u0015b")]
    [InlineData("/v1/kv?tag=\u007f")]
    public async Task Redirect_with_a_control_character_is_rejected(string target)
    {
        await using HttpTestServer server = await HttpTestServer.StartAsync(static r => r.Add("/v1/kv/", "GET", static _ => default));
        RawResponse response = await server.GetRawAsync(target);
        Assert.Equal((400, "Invalid query: a control character must be percent-encoded"), (response.Status, response.Body));
    }

    [Fact]
    public async Task Client_disconnect_is_not_logged_as_an_error()
    {
        var log = new LogLines();
        var requested = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using HttpTestServer server = await HttpTestServer.StartAsync(
            r => r.Add("/v1/wait", "GET", async exchange =>
            {
                requested.SetResult();
                var aborted = new TaskCompletionSource();
                using (exchange.Aborted.Register(aborted.SetResult)) await aborted.Task;
                exchange.Error("context canceled");
            }),
            logger: log);
        using (Socket client = await server.ConnectAsync())
        {
            await client.SendAsync("GET /v1/wait HTTP/1.1\r\nHost: test\r\n\r\n"u8.ToArray());
            await requested.Task;
        }

        await Until.True(() =>
            log.Lines.Any(static line => line.StartsWith("Information: Request cancelled: method=GET url=/v1/wait", StringComparison.Ordinal)));
        Assert.DoesNotContain(log.Lines, static line => line.StartsWith("Error", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("/v1/sync")]
    [InlineData("/v1/async")]
    public async Task Request_that_runs_out_of_memory_gets_500(string target)
    {
        var log = new FirstOutcome();
        await using HttpTestServer server = await HttpTestServer.StartAsync(
            static r =>
            {
                r.Add("/v1/sync", "PUT", static _ => throw new InsufficientMemoryException("on purpose"));
                r.Add("/v1/async", "PUT", static async e =>
                {
                    await e.ReadBodyAsync();
                    e.Text(200, "partly written");
                    throw new InsufficientMemoryException("on purpose");
                });
            },
            logger: log);
        RawResponse response = await server.SendRawAsync("PUT", target, "12345");
        Assert.Equal((500, "Not enough memory for this request"), (response.Status, response.Body));
        Assert.Contains("body_bytes=5", await log.Text.WaitAsync(Until.Deadline), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Client_disconnect_cancels_its_request()
    {
        var cancelled = new TaskCompletionSource();
        bool isStarted = false;
        await using HttpTestServer server = await HttpTestServer.StartAsync(r => r.Add("/v1/wait", "GET", async e =>
        {
            isStarted = true;
            await Task.Delay(Timeout.Infinite, e.Aborted).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancelled.SetResult();
        }));
        using Socket socket = await server.ConnectAsync();
        await socket.SendAsync("GET /v1/wait HTTP/1.1\r\nHost: x\r\n\r\n"u8.ToArray());
        await Until.True(() => isStarted);
        socket.Close();
        await cancelled.Task.WaitAsync(Until.Deadline);
    }

    [Fact]
    public async Task Response_to_a_disconnected_client_is_not_a_failure()
    {
        var log = new FirstOutcome();
        bool isStarted = false;
        await using HttpTestServer server = await HttpTestServer.StartAsync(
            r => r.Add("/v1/wait", "GET", async e =>
            {
                isStarted = true;
                await Task.Delay(Timeout.Infinite, e.Aborted).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                e.Text(200, "too late");
            }),
            logger: log);
        using Socket socket = await server.ConnectAsync();
        await socket.SendAsync("GET /v1/wait HTTP/1.1\r\nHost: x\r\n\r\n"u8.ToArray());
        await Until.True(() => isStarted);
        socket.Close();
        Assert.StartsWith("Request finished", await log.Text.WaitAsync(Until.Deadline));
    }

    [Fact]
    public async Task Body_arrives_whole_however_it_is_sent()
    {
        await using HttpTestServer server = await HttpTestServer.StartAsync(static r => r.Add("/v1/echo", "PUT", EchoAsync));
        Assert.Equal("4:abcd", (await server.SendRawAsync("PUT", "/v1/echo", "abcd")).Body);
        Assert.Equal("0:", (await server.SendRawAsync("PUT", "/v1/echo", "", "Content-Length: 0")).Body);
        Assert.Equal("0:", (await server.SendRawAsync("PUT", "/v1/echo")).Body);
        const string Chunked = "PUT /v1/echo HTTP/1.1\r\nHost: x\r\nConnection: close\r\nTransfer-Encoding: chunked\r\n\r\n3\r\nabc\r\n2\r\nde\r\n0\r\n\r\n";
        Assert.Equal("5:abcde", (await server.ExchangeAsync(Encoding.ASCII.GetBytes(Chunked))).Body);

        using Socket socket = await server.ConnectAsync();
        await socket.SendAsync("PUT /v1/echo HTTP/1.1\r\nHost: x\r\nConnection: close\r\nContent-Length: 6\r\n\r\n"u8.ToArray());
        foreach (char c in "abcdef") await socket.SendAsync(new[] { (byte)c });
        Assert.Equal("6:abcdef", RawResponse.Parse(await HttpTestServer.ReadToEndAsync(socket)).Body);

        foreach (int length in new[] { 4095, 65_536, 1024 * 1024, (1024 * 1024) + 1, 4_000_000 })
        {
            string body = new('y', length);
            Assert.Equal($"{length}:{body}", (await server.SendRawAsync("PUT", "/v1/echo", body)).Body);
        }
    }

    [Fact]
    public async Task Half_sent_request_does_not_disturb_others()
    {
        await using HttpTestServer server = await HttpTestServer.StartAsync(static r => r.Add("/v1/echo", "PUT", EchoAsync));
        using Socket half = await server.ConnectAsync();
        await half.SendAsync("PUT /v1/echo HTTP/1.1\r\nHost: x\r\nContent-Length: 1000000000\r\n\r\nabc"u8.ToArray());
        using Socket head = await server.ConnectAsync();
        await head.SendAsync("GET / HT"u8.ToArray());
        Assert.Equal("2:ok", (await server.SendRawAsync("PUT", "/v1/echo", "ok")).Body);
        half.Close();
        Assert.Equal("2:ok", (await server.SendRawAsync("PUT", "/v1/echo", "ok")).Body);
    }

    [Fact]
    public async Task Pipelined_requests_are_served_in_order()
    {
        await using HttpTestServer server = await HttpTestServer.StartAsync(static r => r.Add("/v1/kv/", "GET", CreateHandler(static e => e.Text(200, e.Argument))));
        var requests = new StringBuilder();
        for (int i = 0; i < 50; i++) requests.Append("GET /v1/kv/").Append(i).Append(" HTTP/1.1\r\nHost: x\r\n\r\n");
        requests.Append("GET /v1/kv/last HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n");
        using Socket socket = await server.ConnectAsync();
        await socket.SendAsync(Encoding.ASCII.GetBytes(requests.ToString()));
        string responses = Encoding.ASCII.GetString(await HttpTestServer.ReadToEndAsync(socket));
        int position = 0;
        for (int i = 0; i < 50; i++)
        {
            position = responses.IndexOf($"\r\n\r\n{i}HTTP/1.1 200", position, StringComparison.Ordinal);
            Assert.True(position >= 0, $"answer {i} is missing");
        }

        Assert.EndsWith("\r\n\r\nlast", responses, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Http_1_0_is_served()
    {
        await using HttpTestServer server = await HttpTestServer.StartAsync(static _ => { });
        RawResponse response = await server.ExchangeAsync("GET / HTTP/1.0\r\n\r\n"u8.ToArray());
        Assert.Equal((200, "Consul Agent"), (response.Status, response.Body));
    }

    [Fact]
    public async Task Large_body_is_sent_whole()
    {
        string text = string.Concat(Enumerable.Range(0, 400_000).Select(static i => (char)('a' + (i % 26))));
        await using HttpTestServer server = await HttpTestServer.StartAsync(
            r => r.Add("/v1/text", "GET", CreateHandler(e => e.Text(200, text))));
        Assert.Equal(text, (await server.GetRawAsync("/v1/text")).Body);
    }

    [Theory]
    [InlineData("x Permission denied y", 403, "x Permission denied y")]
    [InlineData("rpc error making call: ACL not found", 403, "rpc error making call: ACL not found")]
    [InlineData("rpc error: RPC rate limit exceeded", 429, "")]
    [InlineData("Rate limit reached, try again later", 429, "Rate limit reached, try again later")]
    [InlineData("No cluster leader", 500, "No cluster leader")]
    public async Task Error_message_determines_the_status(string error, int status, string body)
    {
        await using HttpTestServer server = await HttpTestServer.StartAsync(
            r => r.Add("/v1/fail", "GET", CreateHandler(e => e.Error(error))));
        RawResponse response = await server.GetRawAsync("/v1/fail");
        Assert.Equal((status, body), (response.Status, response.Body));
    }

    [Fact]
    public async Task Json_is_indented_on_request()
    {
        await using HttpTestServer server = await HttpTestServer.StartAsync(static r => r.Add("/v1/json", "GET", CreateHandler(static e => e.Json("a<b", static (w, text) =>
        {
            w.WriteStartObject();
            w.WriteString("K"u8, text);
            w.WriteStartArray("L"u8);
            w.WriteEndArray();
            w.WriteEndObject();
        }))));
        RawResponse compact = await server.GetRawAsync("/v1/json");
        Assert.Equal("""{"K":"a\u003cb","L":[]}""", compact.Body);
        Assert.Equal("application/json", compact.Header("Content-Type"));
        Assert.Equal("{\n    \"K\": \"a\\u003cb\",\n    \"L\": []\n}\n", (await server.GetRawAsync("/v1/json?pretty")).Body);
    }

    private static HttpHandler CreateHandler(Action<HttpExchange> handler) => exchange =>
    {
        handler(exchange);
        return default;
    };

    private static async ValueTask EchoAsync(HttpExchange exchange)
    {
        ReadOnlyMemory<byte> body = await exchange.ReadBodyAsync();
        exchange.Text(200, $"{body.Length}:{Encoding.UTF8.GetString(body.Span)}");
    }

    /// <summary>Sends one small request and reads its response, leaving the connection open.</summary>
    private static async Task<RawResponse> RoundTripAsync(Socket socket)
    {
        await socket.SendAsync("GET / HTTP/1.1\r\nHost: x\r\n\r\n"u8.ToArray());
        var buffer = new byte[4096];
        using var deadline = new CancellationTokenSource(Until.Deadline);
        int read = 0;
        while (true)
        {
            int more = await socket.ReceiveAsync(buffer.AsMemory(read), deadline.Token);
            read += more;
            string text = Encoding.ASCII.GetString(buffer, 0, read);
            if (more == 0 || text.EndsWith("Consul Agent", StringComparison.Ordinal)) return RawResponse.Parse(buffer[..read]);
        }
    }
}
