using System.Net;
using System.Net.Sockets;
using System.Text;
using Consul.Fast.Daemon.Checks;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Checks;

/// <summary>HTTP checks of a host that only the proxy can resolve.</summary>
public sealed class ProxyTests : IDisposable
{
    private readonly TcpListener _proxy = new(IPAddress.Loopback, 0);
    private readonly TestTlsServer _target = new();

    public ProxyTests() => _proxy.Start();

    public void Dispose()
    {
        _proxy.Dispose();
        _target.Dispose();
    }

    [Fact]
    public async Task Http_request_is_forwarded_by_the_proxy()
    {
        Task<string> seen = ServeAsync(static async stream =>
        {
            string request = await TestTlsServer.ReadHeadAsync(stream);
            await stream.WriteAsync("HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n"u8.ToArray());
            return request;
        });
        Assert.Equal("passing", (await RunAsync("http_proxy", "http://me:secret@", "http://check.test/x")).Status);
        string request = await seen;
        Assert.StartsWith("GET http://check.test/x HTTP/1.1\r\n", request, StringComparison.Ordinal);
        Assert.Contains("Proxy-Authorization: Basic bWU6c2VjcmV0\r\n", request, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Https_request_uses_a_connect_tunnel()
    {
        Task<string> seen = ServeAsync(async stream =>
        {
            string request = await TestTlsServer.ReadHeadAsync(stream);
            await stream.WriteAsync("HTTP/1.1 200 Connection established\r\nX: y\r\n\r\n"u8.ToArray());
            return request + await _target.ServeAsync(stream);
        });
        Assert.Equal("passing", (await RunAsync("https_proxy", "http://me:secret@", "https://check.test/x")).Status);
        string request = await seen;
        Assert.StartsWith("CONNECT check.test:443 HTTP/1.1\r\nHost: check.test:443\r\n", request, StringComparison.Ordinal);
        Assert.Contains("Proxy-Authorization: Basic bWU6c2VjcmV0\r\n", request, StringComparison.Ordinal);
        Assert.Contains("\r\n\r\nGET /x HTTP/1.1\r\n", request, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Rejected_tunnel_is_critical_with_the_proxys_reason()
    {
        _ = ServeAsync(static async stream =>
        {
            string request = await TestTlsServer.ReadHeadAsync(stream);
            await stream.WriteAsync("HTTP/1.1 407 Proxy Authentication Required\r\n\r\n"u8.ToArray());
            return request;
        });
        Assert.Equal(
            new CheckResult("c", "critical", "Get \"https://check.test/x\": Proxy Authentication Required"),
            await RunAsync("https_proxy", "", "https://check.test/x"));
    }

    [Fact]
    public async Task Socks_proxy_is_sent_the_host_name()
    {
        Task<string> seen = ServeAsync(async stream =>
        {
            var greeting = new byte[4];
            await stream.ReadExactlyAsync(greeting);
            Assert.Equal([5, 2, 0, 2], greeting);
            await stream.WriteAsync(new byte[] { 5, 2 });
            var login = new byte[1 + 3 + 7];
            await stream.ReadExactlyAsync(login);
            await stream.WriteAsync(new byte[] { 1, 0 });
            var request = new byte[4 + 11 + 2];
            await stream.ReadExactlyAsync(request);
            await stream.WriteAsync(new byte[] { 5, 0, 0, 1, 10, 0, 0, 1, 0, 80 });
            return $"{Encoding.ASCII.GetString(login)}|{Encoding.ASCII.GetString(request)}|{await _target.ServeAsync(stream)}";
        });
        Assert.Equal("passing", (await RunAsync("https_proxy", "socks5://me:secret@", "https://check.test/x")).Status);
        // Port 443 is the bytes 1 and 187. The second is not ASCII, so it decodes as '?'.
        const string Expected = "\u0001\u0002me\u0006secret|\u0005\u0001\0\u0003\ncheck.test\u0001?|GET /x ";
        Assert.StartsWith(Expected, await seen, StringComparison.Ordinal);
    }

    private async Task<CheckResult> RunAsync(string variable, string prefix, string url)
    {
        using var harness = new CheckHarness(variable: name => name == variable ? $"{prefix}{_proxy.LocalEndpoint}" : null);
        return await harness.RunOnceAsync(new HttpCheck(harness.Environment, new CheckType
        {
            CheckId = "c",
            Http = url,
            TlsSkipVerify = true,
            IntervalNs = GoDuration.Second / 10,
        }));
    }

    private async Task<string> ServeAsync(Func<Stream, Task<string>> serve)
    {
        using TcpClient client = await _proxy.AcceptTcpClientAsync();
        return await serve(client.GetStream());
    }
}
