using System.Collections.Concurrent;
using System.Collections.Specialized;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Web;
using Consul.Fast.Daemon.Tests.Checks;

namespace Consul.Fast.Daemon.Tests.AutoJoin;

/// <param name="Client">The subject of the client certificate; null if there is none.</param>
internal sealed record MockRequest(string Method, string Path, NameValueCollection Query, NameValueCollection Headers, string Body, string? Client)
{
    public NameValueCollection Form => HttpUtility.ParseQueryString(Body);
}

/// <param name="Header">An additional header line, including its line break.</param>
internal sealed record MockResponse(int Status, string Body, string Header = "")
{
    /// <summary>Sends nothing, and waits until the client disconnects.</summary>
    public static MockResponse Silence { get; } = new(0, "");

    /// <summary>Closes the connection without a response.</summary>
    public static MockResponse Disconnect { get; } = new(-1, "");

    public static implicit operator MockResponse(string body) => new(200, body);
}

/// <summary>A loopback server that simulates cloud APIs and metadata services. Requests without a handler get 404.</summary>
internal sealed class MockCloud : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly ConcurrentDictionary<string, Func<MockRequest, MockResponse>> _handlers = new();
    private readonly X509Certificate2? _certificate;

    /// <param name="certificate">Enables TLS.</param>
    public MockCloud(X509Certificate2? certificate = null)
    {
        _certificate = certificate;
        _listener.Start();
        Url = $"{(certificate is null ? "http" : "https")}://{_listener.LocalEndpoint}";
        _ = AcceptAsync();
    }

    public string Url { get; }

    public ConcurrentQueue<MockRequest> Requests { get; } = new();

    /// <param name="route">The method and path, such as <c>GET /v2/droplets</c>.</param>
    public void On(string route, Func<MockRequest, MockResponse> handler) => _handlers[route] = handler;

    public void On(string route, MockResponse response) => On(route, _ => response);

    public MockRequest[] Received(string route) => [.. Requests.Where(request => $"{request.Method} {request.Path}" == route)];

    public void Dispose() => _listener.Dispose();

    private async Task AcceptAsync()
    {
        try
        {
            while (true) _ = ServeAsync(await _listener.AcceptTcpClientAsync());
        }
        catch (Exception ex) when (ex is SocketException or ObjectDisposedException or InvalidOperationException)
        {
            // The test has ended.
        }
    }

    private async Task ServeAsync(TcpClient client)
    {
        using (client)
        {
            try
            {
                await using Stream stream = await SecureAsync(client.GetStream());
                if (await ReadAsync(stream) is not { } request) return;
                Requests.Enqueue(request);
                MockResponse response = _handlers.GetValueOrDefault($"{request.Method} {request.Path}")?.Invoke(request) ?? new(404, "");
                if (response == MockResponse.Silence) await stream.CopyToAsync(Stream.Null);
                if (response.Status <= 0) return;
                await stream.WriteAsync(Encoding.UTF8.GetBytes(
                    $"HTTP/1.1 {response.Status} X\r\n{response.Header}Content-Length: {Encoding.UTF8.GetByteCount(response.Body)}\r\n\r\n{response.Body}"));
            }
            catch (Exception ex) when (ex is IOException or AuthenticationException)
            {
                // The client gave up, or rejected the certificate.
            }
        }
    }

    private async Task<Stream> SecureAsync(NetworkStream inner)
    {
        if (_certificate is null) return inner;
        var stream = new SslStream(inner);
        await stream.AuthenticateAsServerAsync(new SslServerAuthenticationOptions
        {
            ServerCertificateContext = SslStreamCertificateContext.Create(_certificate, null, offline: true),
            ClientCertificateRequired = true,
            RemoteCertificateValidationCallback = static (_, certificate, _, _) => certificate is null || certificate.Subject.Length > 0,
        });
        return stream;
    }

    private static async Task<MockRequest?> ReadAsync(Stream stream)
    {
        string[] lines = (await TestTlsServer.ReadHeadAsync(stream)).Split("\r\n", StringSplitOptions.RemoveEmptyEntries);
        if (lines.Length == 0) return null;
        var headers = new NameValueCollection();
        foreach (string[] header in lines.Skip(1).Select(static line => line.Split(": ", 2))) headers.Add(header[0], header[1]);
        var body = new byte[int.Parse(headers["Content-Length"] ?? "0")];
        if (body.Length > 0) await stream.ReadExactlyAsync(body);
        string[] start = lines[0].Split(' '), target = start[1].Split('?', 2);
        return new MockRequest(
            start[0], target[0], HttpUtility.ParseQueryString(target.ElementAtOrDefault(1) ?? ""), headers, Encoding.UTF8.GetString(body),
            (stream as SslStream)?.RemoteCertificate?.Subject);
    }
}
