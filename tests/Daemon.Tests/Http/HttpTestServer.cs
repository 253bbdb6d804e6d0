using System.Net;
using System.Net.Sockets;
using System.Text;
using Consul.Fast.Daemon.Http;
using Consul.Fast.Daemon.Http.Endpoints;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Net.Tls;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Tests.Http;

/// <summary>The real HTTP server on a free loopback port.</summary>
internal sealed class HttpTestServer : IAsyncDisposable
{
    private readonly HttpServer _server;

    private HttpTestServer(HttpServer server)
    {
        _server = server;
        Client = new HttpClient(new SocketsHttpHandler { AllowAutoRedirect = false });
    }

    public HttpClient Client { get; }

    public HttpServer Server => _server;

    public bool IsEncrypted { get; private init; }

    public IPEndPoint EndPoint => (IPEndPoint)_server.EndPoints[0];

    public static async Task<HttpTestServer> StartAsync(
        Action<RouteTable> map, HttpOptions? options = null, ILogger? logger = null, HttpHandler? page = null, TlsSource? tls = null)
    {
        var routes = new RouteTable();
        map(routes);
        RootEndpoint.Map(routes, page);
        options ??= new HttpOptions();
        if (options.Listeners.Count == 0)
            options = options with { Listeners = [new HttpListenAddress { EndPoint = new IPEndPoint(IPAddress.Loopback, 0) }] };
        var server = new HttpServer(routes, options, logger ?? NullLogger.Instance, tls);
        await server.StartAsync();
        var test = new HttpTestServer(server) { IsEncrypted = options.Listeners[0].IsEncrypted };
        if (server.EndPoints[0] is IPEndPoint endPoint) test.Client.BaseAddress = new Uri($"http://{endPoint}");
        return test;
    }

    public async ValueTask DisposeAsync()
    {
        Client.Dispose();
        using var deadline = new CancellationTokenSource(Until.Deadline);
        await _server.StopAsync(deadline.Token);
        await _server.DisposeAsync();
    }

    /// <summary>
    /// Sends a GET whose path reaches the server exactly as written. Sends it twice, once through the direct path and once through Kestrel,
    /// and asserts that the responses match.
    /// </summary>
    public async Task<RawResponse> GetRawAsync(string target, params string[] headers)
    {
        RawResponse direct = await SendRawAsync("GET", target, "", headers);
        RawResponse other = await SendRawAsync("GET", target, "", [.. headers, "Upgrade: none"]);
        Assert.Equal(other.Comparable(), direct.Comparable());
        return direct;
    }

    public Task<RawResponse> SendRawAsync(string method, string target, string body = "", params string[] headers)
    {
        var request = new StringBuilder($"{method} {target} HTTP/1.1\r\nHost: test\r\nConnection: close\r\n");
        foreach (string header in headers) request.Append(header).Append("\r\n");
        if (body.Length > 0) request.Append("Content-Length: ").Append(Encoding.UTF8.GetByteCount(body)).Append("\r\n");
        return ExchangeAsync(Encoding.UTF8.GetBytes(request.Append("\r\n").Append(body).ToString()));
    }

    /// <summary>Sends bytes on a new connection and reads until the server closes it.</summary>
    public async Task<RawResponse> ExchangeAsync(byte[] request)
    {
        using Socket socket = await ConnectAsync();
        await socket.SendAsync(request);
        return RawResponse.Parse(await ReadToEndAsync(socket));
    }

    public async Task<Socket> ConnectAsync()
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(EndPoint);
        return socket;
    }

    public static async Task<byte[]> ReadToEndAsync(Socket socket)
    {
        using var deadline = new CancellationTokenSource(Until.Deadline);
        using var all = new MemoryStream();
        var buffer = new byte[65536];
        try
        {
            while (true)
            {
                int read = await socket.ReceiveAsync(buffer, deadline.Token);
                if (read == 0) return all.ToArray();
                all.Write(buffer, 0, read);
            }
        }
        catch (SocketException exception) when (exception.SocketErrorCode == SocketError.ConnectionReset)
        {
            // Treat a connection reset as the end of the stream.
            return all.ToArray();
        }
    }
}

/// <summary>An HTTP response as received on the wire.</summary>
internal sealed record RawResponse(int Status, string Head, string Body)
{
    /// <summary>Headers ignored in comparisons. The second of two identical requests may be served from the cache.</summary>
    private static readonly string[] s_changing = ["Date: ", "Age: ", "X-Cache: "];

    public static RawResponse Parse(byte[] bytes)
    {
        string text = Encoding.UTF8.GetString(bytes);
        if (text.Length == 0) return new RawResponse(0, "", "");
        int end = text.IndexOf("\r\n\r\n", StringComparison.Ordinal);
        return new RawResponse(int.Parse(text.AsSpan(9, 3)), text[..end], text[(end + 4)..]);
    }

    /// <summary>
    /// Returns the response normalized for comparison: no time-dependent headers, sorted headers, and no leading zeros in the chunk size.
    /// </summary>
    public string Comparable() => string.Join('\n', [
        .. Head.Split("\r\n").Where(static line => !s_changing.Any(name => line.StartsWith(name, StringComparison.Ordinal)))
            .Order(StringComparer.Ordinal), "", Header("Transfer-Encoding") is null ? Body : Body.TrimStart('0')]);

    public string? Header(string name)
    {
        foreach (string line in Head.Split("\r\n"))
        {
            if (line.StartsWith(name + ": ", StringComparison.Ordinal)) return line[(name.Length + 2)..];
        }

        return null;
    }
}
