using System.Net;
using System.Net.Sockets;
using System.Text;
using Consul.Fast.Daemon.Checks;
using Consul.Fast.Daemon.Http;
using Consul.Fast.Daemon.Tests.Http;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Checks;

public sealed class HttpCheckTests : IAsyncLifetime, IDisposable
{
    private readonly CheckHarness _harness = new(outputMaxSize: 32);
    private HttpTestServer _server = null!;
    private string _seen = "";
    private int _loops;
    private volatile bool _isHanging;

    public async ValueTask InitializeAsync() => _server = await HttpTestServer.StartAsync(routes =>
    {
        routes.Add("/status/", "GET,POST,PUT", HandleStatusAsync);
        routes.Add("/moved", "GET", exchange =>
        {
            exchange.SetHeader("Location", "/status/200");
            exchange.Empty(302);
            return default;
        });
        routes.Add("/loop", "GET", exchange =>
        {
            _loops++;
            exchange.SetHeader("Location", "/loop");
            exchange.Empty(302);
            return default;
        });
        routes.Add("/to", "GET", exchange =>
        {
            exchange.SetHeader("Location", exchange.Query.Get("to")!);
            exchange.Empty(302);
            return default;
        });
        routes.Add("/echo", "GET", exchange =>
        {
            exchange.Text(404, exchange.RawTarget);
            return default;
        });
        routes.Add("/slow", "GET", async exchange =>
        {
            _isHanging = true;
            await Task.Delay(Timeout.Infinite, exchange.Aborted).ContinueWith(static _ => { }, TaskScheduler.Default);
            exchange.Empty();
        });
    });

    public void Dispose() => _harness.Dispose();

    public async ValueTask DisposeAsync()
    {
        await _server.DisposeAsync();
        Dispose();
    }

    [Theory]
    [InlineData(200, "passing", "200 OK")]
    [InlineData(204, "passing", "204 No Content")]
    [InlineData(429, "warning", "429 Too Many Requests")]
    [InlineData(404, "critical", "404 Not Found")]
    [InlineData(500, "critical", "500 Internal Server Error")]
    public async Task Status_code_decides(int code, string status, string line)
    {
        string url = Url($"/status/{code}");
        CheckResult result = await RunAsync(new CheckType { Http = url });
        Assert.Equal(status, result.Status);
        Assert.Equal($"HTTP GET {url}: {line} Output: {(code == 204 ? "" : "hello")}", result.Output);
        Assert.Contains("User-Agent: Consul Health Check", _seen, StringComparison.Ordinal);
        Assert.Contains("Accept: text/plain, text/*, */*", _seen, StringComparison.Ordinal);
        Assert.Contains("Connection: close", _seen, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Method_headers_and_body_are_sent()
    {
        CheckResult result = await RunAsync(new CheckType
        {
            Http = Url("/status/200"),
            Method = "POST",
            Body = "payload",
            Header = SortedMap<IReadOnlyList<string>?>.Create(
            [
                new("Content-Type", ["application/x-test"]),
                new("Host", ["example.test"]),
                new("User-Agent", ["mine"]),
                new("X-Twice", ["a", "b"]),
            ]),
        });
        Assert.StartsWith("HTTP POST ", result.Output, StringComparison.Ordinal);
        Assert.Contains("Host: example.test", _seen, StringComparison.Ordinal);
        Assert.Contains("User-Agent: mine", _seen, StringComparison.Ordinal);
        Assert.Contains("X-Twice: a", _seen, StringComparison.Ordinal);
        Assert.Contains("Content-Type: application/x-test", _seen, StringComparison.Ordinal);
        Assert.EndsWith("\npayload", _seen, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Long_body_keeps_its_tail()
    {
        CheckResult result = await RunAsync(new CheckType { Http = Url("/status/200?long") });
        Assert.EndsWith(" Output: " + new string('x', 29) + "end", result.Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false, "passing")]
    [InlineData(true, "critical")]
    public async Task Redirects_are_followed_unless_disabled(bool disabled, string status) =>
        Assert.Equal(status, (await RunAsync(new CheckType { Http = Url("/moved"), DisableRedirects = disabled })).Status);

    [Fact]
    public async Task Url_credentials_are_sent_as_basic_auth()
    {
        await RunAsync(new CheckType { Http = $"http://me:secret@{_server.EndPoint}/moved" });
        Assert.Contains("Authorization: Basic bWU6c2VjcmV0", _seen, StringComparison.Ordinal);
        Assert.Contains($"Referer: http://{_server.EndPoint}/moved\n", _seen, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Https_to_a_plaintext_server_reports_a_tls_error()
    {
        string url = $"https://{_server.EndPoint}/status/200";
        Assert.Equal(
            new CheckResult("c", "critical", $"Get \"{url}\": tls: first record does not look like a TLS handshake"),
            await RunAsync(new CheckType { Http = url }));
    }

    [Fact]
    public async Task Endless_redirects_end()
    {
        CheckResult result = await RunAsync(new CheckType { Http = Url("/loop") });
        Assert.Equal(new CheckResult("c", "critical", "Get \"/loop\": stopped after 10 redirects"), result);
        Assert.Equal(10, _loops);
    }

    [Theory]
    [InlineData("X Y", "1", "net/http: invalid header field name \"X Y\"")]
    [InlineData("X-Y", "1\r\nZ: 2", "net/http: invalid header field value for \"X-Y\"")]
    public async Task Invalid_header_is_rejected(string name, string value, string reason)
    {
        string url = Url("/status/200");
        CheckResult result = await RunAsync(new CheckType
        {
            Http = url,
            Header = SortedMap<IReadOnlyList<string>?>.Create([new(name, [value])]),
        });
        Assert.Equal(new CheckResult("c", "critical", $"Get \"{url}\": {reason}"), result);
    }

    [Fact]
    public async Task Timeout_is_critical()
    {
        string url = Url("/slow");
        var time = new FakeTimeProvider();
        using var harness = new CheckHarness(time);
        var type = new CheckType { CheckId = "c", Http = url, IntervalNs = 20 * GoDuration.Millisecond, TimeoutNs = GoDuration.Hour };
        Task<CheckResult> running = harness.RunOnceAsync(new HttpCheck(harness.Environment, type));
        await time.AdvanceUntil(TimeSpan.FromMilliseconds(100), () => _isHanging);
        time.Advance(TimeSpan.FromMinutes(61));
        Assert.Equal(
            new CheckResult("c", "critical", $"Get \"{url}\": context deadline exceeded (Client.Timeout exceeded while awaiting headers)"),
            await running);
    }

    [Fact]
    public async Task Refused_connection_is_critical()
    {
        using var unused = new Socket(SocketType.Stream, ProtocolType.Tcp);
        unused.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        int port = ((IPEndPoint)unused.LocalEndPoint!).Port;
        string url = $"http://127.0.0.1:{port}/";
        CheckResult result = await RunAsync(new CheckType { Http = url });
        Assert.Equal(
            new CheckResult("c", "critical", $"Get \"{url}\": dial tcp 127.0.0.1:{port}: connect: connection refused"), result);
    }

    [Fact]
    public async Task Url_without_scheme_is_critical() => Assert.Equal(
        "parse \"127.0.0.1:1/x\": first path segment in URL cannot contain colon",
        (await RunAsync(new CheckType { Http = "127.0.0.1:1/x" })).Output);

    [Theory]
    [InlineData("http://me:s3cret@HOST/status/200?code=s3cret&s3cret", "HTTP GET http://me:***@HOST/status/200?code=<hidden>&<hidden>: 200 OK")]
    [InlineData("https://s3cret@HOST/a@b?token=s3cret", "Get \"https://***@HOST/a@b?token=<hidden>\": tls: ")]
    [InlineData("http://HOST/echo?code=s3cret", "Output: /echo?code=<hidden>")]
    [InlineData("http://HOST/to?to=/loop?key=s3cret", "stopped after 10 redirects")]
    [InlineData("http://HOST/to?to=ftp://me:s3cret@a.test/?code=s3cret", "Get \"ftp://me:***@a.test/?code=<hidden>\": unsupported")]
    [InlineData("http://HOST/to?to=http://me:s3cret/@a:b?code=s3cret", "Location header \"http://me:***@a:b?code=<hidden>\"")]
    [InlineData("http://me:s3cret/s3cret@HOST/?code=s3cret", "parse \"http://me:***@HOST/?code=<hidden>\": net/url: invalid userinfo")]
    [InlineData("http://me:s3cret#s3cret@HOST/", "parse \"http://me:***@HOST/\": net/url: invalid userinfo")]
    [InlineData("http://me:s3cret@HOST/%zz", "invalid URL escape \"%zz\"")]
    [InlineData("me:s3cret@HOST/?code=s3cret", "Get \"me:***@HOST/?code=<hidden>\": unsupported protocol scheme")]
    public async Task Output_hides_the_secrets_of_a_url(string url, string expected)
    {
        string output = (await RunAsync(new CheckType { Http = WithHost(url) })).Output;
        Assert.Contains(WithHost(expected), output, StringComparison.Ordinal);
        Assert.DoesNotContain("s3cret", output, StringComparison.Ordinal);

        string WithHost(string text) => text.Replace("HOST", $"{_server.EndPoint}", StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("http://me:s3cret@a.test:80/")]
    [InlineData("https://a.test/?code=s3cret")]
    public async Task Url_instead_of_an_address_is_redacted(string url)
    {
        var type = new CheckType { CheckId = "c", IntervalNs = 20 * GoDuration.Millisecond, Tcp = url, Udp = url, H2Ping = url };
        Func<CheckEnvironment, IRunningCheck>[] kinds =
            [each => new TcpCheck(each, type), each => new UdpCheck(each, type), each => new H2PingCheck(each, type)];
        foreach (Func<CheckEnvironment, IRunningCheck> create in kinds)
        {
            using var harness = new CheckHarness();
            string output = (await harness.RunOnceAsync(create(harness.Environment))).Output;
            Assert.Contains("a.test", output, StringComparison.Ordinal);
            Assert.DoesNotContain("s3cret", output, StringComparison.Ordinal);
        }
    }

    private Task<CheckResult> RunAsync(CheckType check) =>
        _harness.RunOnceAsync(new HttpCheck(_harness.Environment, check with { CheckId = "c", IntervalNs = 20 * GoDuration.Millisecond }));

    private string Url(string path) => $"http://{_server.EndPoint}{path}";

    private async ValueTask HandleStatusAsync(HttpExchange exchange)
    {
        ReadOnlyMemory<byte> body = await exchange.ReadBodyAsync();
        var seen = new StringBuilder();
        foreach ((string name, Microsoft.Extensions.Primitives.StringValues values) in exchange.RequestHeaders)
        {
            foreach (string? value in values) seen.Append(name).Append(": ").Append(value).Append('\n');
        }

        _seen = seen.Append('\n').Append(Encoding.UTF8.GetString(body.Span)).ToString();
        int code = int.Parse(exchange.Argument);
        if (code == 204) exchange.Empty(code);
        else exchange.Text(code, exchange.Query.Has("long") ? new string('x', 5000) + "end" : "hello");
    }
}
