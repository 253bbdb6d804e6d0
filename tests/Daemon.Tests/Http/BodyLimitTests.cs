using System.Diagnostics;
using System.Globalization;
using System.Net.Sockets;
using System.Text;
using Consul.Fast.Daemon.Http;

namespace Consul.Fast.Daemon.Tests.Http;

/// <summary>Checks that the body limit applies with or without a Content-Length, and that a rejected client can read the error.</summary>
public sealed class BodyLimitTests : IAsyncLifetime
{
    private const int Limit = 100_000;
    private const string See = " See https://www.consul.io/docs/agent/options.html#some_setting.";

    private HttpTestServer _server = null!;

    public async ValueTask InitializeAsync() => _server = await HttpTestServer.StartAsync(static routes =>
    {
        routes.Add("/v1/small", "PUT", static e => CountAsync(e, new BodyLimit(Limit, "some_setting")));
        routes.Add("/v1/any", "PUT", static e => CountAsync(e, BodyLimit.Definition));
    });

    public async ValueTask DisposeAsync() => await _server.DisposeAsync();

    [Theory]
    [InlineData(Limit, false, 200, "100000")]
    [InlineData(Limit, true, 200, "100000")]
    [InlineData(Limit + 1, false, 413, "Request body(100001 bytes) too large, max size: 100000 bytes." + See)]
    [InlineData(Limit + 1, true, 413, "Request body too large, max size: 100000 bytes." + See)]
    public async Task Body_is_accepted_up_to_its_limit(int length, bool chunked, int status, string text)
    {
        using Socket socket = await _server.ConnectAsync();
        await SendHeadAsync(socket, "/v1/small", length, chunked);
        await SendPartAsync(socket, length, chunked);
        if (chunked) await socket.SendAsync("0\r\n\r\n"u8.ToArray());
        Assert.Equal((status, text), await ReadResponseAsync(socket));
        // The connection stays usable for the next request.
        await SendHeadAsync(socket, "/v1/small", 3, chunked: false);
        await SendPartAsync(socket, 3, chunked: false);
        Assert.Equal((200, "3"), await ReadResponseAsync(socket));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Endpoint_without_its_own_limit_uses_the_default(bool chunked)
    {
        using Socket socket = await _server.ConnectAsync();
        int length = (int)BodyLimit.Definition.Bytes + 1;
        await SendHeadAsync(socket, "/v1/any", length, chunked);
        await SendPartAsync(socket, length, chunked);
        (int status, string text) = await ReadResponseAsync(socket);
        Assert.Equal(413, status);
        Assert.Contains("too large, max size: 4194304 bytes.", text, StringComparison.Ordinal);
    }

    /// <summary>By default, Kestrel gives a client that is still sending five seconds and then closes the connection.</summary>
    [Theory]
    [Trait("Suite", "Long")]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Client_that_sends_the_whole_body_before_reading_gets_the_response(bool chunked)
    {
        using Socket socket = await _server.ConnectAsync();
        const int Part = 50_000, Parts = 140;
        await SendHeadAsync(socket, "/v1/small", Part * Parts, chunked);
        var pace = Stopwatch.StartNew();
        for (int i = 0; i < Parts; i++)
        {
            await SendPartAsync(socket, Part, chunked);
            while (pace.ElapsedMilliseconds < i * 50) await Task.Delay(10);
        }

        if (chunked) await socket.SendAsync("0\r\n\r\n"u8.ToArray());
        Assert.Equal(413, (await ReadResponseAsync(socket)).Status);
        await SendHeadAsync(socket, "/v1/small", 3, chunked: false);
        await SendPartAsync(socket, 3, chunked: false);
        Assert.Equal((200, "3"), await ReadResponseAsync(socket));
    }

    [Theory]
    [InlineData("xyz")]
    [InlineData("aaaaaaaa")]
    [InlineData("aaaaaaaaaaaaaaaaaaaaaaaa")]
    public async Task Invalid_chunk_size_is_a_bad_request(string size)
    {
        using Socket socket = await _server.ConnectAsync();
        await SendHeadAsync(socket, "/v1/small", 0, chunked: true);
        await socket.SendAsync(Encoding.ASCII.GetBytes($"2\r\nok\r\n{size}\r\n"));
        using var response = new StreamReader(new NetworkStream(socket));
        Assert.Equal("HTTP/1.1 400 Bad Request", await response.ReadLineAsync().WaitAsync(Until.Deadline));
    }

    private static async ValueTask CountAsync(HttpExchange exchange, BodyLimit limit)
    {
        ReadOnlyMemory<byte> body = await exchange.ReadBodyAsync(limit);
        exchange.Text(200, body.Length.ToString(CultureInfo.InvariantCulture));
    }

    private static async Task SendHeadAsync(Socket socket, string target, int length, bool chunked)
    {
        string framing = chunked ? "Transfer-Encoding: chunked" : $"Content-Length: {length}";
        await socket.SendAsync(Encoding.ASCII.GetBytes($"PUT {target} HTTP/1.1\r\nHost: x\r\n{framing}\r\n\r\n"));
    }

    private static async Task SendPartAsync(Socket socket, int length, bool chunked)
    {
        if (chunked) await socket.SendAsync(Encoding.ASCII.GetBytes($"{length:x}\r\n"));
        await socket.SendAsync(new byte[length]);
        if (chunked) await socket.SendAsync("\r\n"u8.ToArray());
    }

    private static async Task<(int Status, string Text)> ReadResponseAsync(Socket socket)
    {
        using var deadline = new CancellationTokenSource(Until.Deadline);
        var buffer = new byte[4096];
        for (int read = 0; ;)
        {
            int more = await socket.ReceiveAsync(buffer.AsMemory(read), deadline.Token);
            Assert.NotEqual(0, more);
            read += more;
            RawResponse response = RawResponse.Parse(buffer[..read]);
            if (response.Header("Content-Length") == response.Body.Length.ToString(CultureInfo.InvariantCulture)) return (response.Status, response.Body);
        }
    }
}
