using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace Consul.Fast.Tests.Harness;

/// <summary>An HTTP client for one agent. URLs are sent without normalization.</summary>
internal sealed class Api : IDisposable
{
    private readonly HttpClient _http;
    private readonly string _root;
    private readonly Version _version = HttpVersion.Version11;

    /// <param name="http2Certificate">If set, the client uses HTTP/2, and trusts only this server certificate.</param>
    public Api(string root, string? socketPath = null, X509Certificate2? http2Certificate = null)
    {
        _root = root;
        var handler = new SocketsHttpHandler { AllowAutoRedirect = false };
        if (socketPath is not null) handler.ConnectCallback = (_, cancellation) => ConnectAsync(socketPath, cancellation);
        if (http2Certificate is not null)
        {
            _version = HttpVersion.Version20;
            handler.EnableMultipleHttp2Connections = true;
            handler.SslOptions.RemoteCertificateValidationCallback = (_, presented, _, _) => http2Certificate.Equals(presented);
        }

        _http = new HttpClient(handler) { Timeout = TimeSpan.FromMinutes(2) };
    }

    /// <summary>Takes ownership of a client that has a base address.</summary>
    public Api(HttpClient http) =>
        (_http, _root, _version) = (http, http.BaseAddress!.GetLeftPart(UriPartial.Authority), http.DefaultRequestVersion);

    public Task<AgentResponse> Get(string path) => Send(HttpMethod.Get, path);

    public Task<AgentResponse> Put(string path, string body = "") => Send(HttpMethod.Put, path, Encoding.UTF8.GetBytes(body));

    public Task<AgentResponse> Put(string path, byte[] body) => Send(HttpMethod.Put, path, body);

    public Task<AgentResponse> Post(string path, string body) => Send(HttpMethod.Post, path, Encoding.UTF8.GetBytes(body));

    public Task<AgentResponse> Delete(string path) => Send(HttpMethod.Delete, path);

    public Task<AgentResponse> Send(HttpMethod method, string path, byte[]? body = null) =>
        Send(method, path, body is null ? null : new ByteArrayContent(body));

    public async Task<AgentResponse> Send(HttpMethod method, string path, HttpContent? content)
    {
        var options = new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true };
        if (!Uri.TryCreate(_root + path, options, out Uri? address)) throw new ArgumentException($"Not an address: {_root}{path}", nameof(path));
        using var request = new HttpRequestMessage(method, address) { Content = content, Version = _version };
        try
        {
            using HttpResponseMessage response = await _http.SendAsync(request);
            Assert.Equal(_version, response.Version);
            return await AgentResponse.Read(response);
        }
        catch (SocketException ex)
        {
            // HttpClient does not wrap the error of a connection that is reset just after it was established.
            throw new HttpRequestException(HttpRequestError.ConnectionError, ex.Message, ex);
        }
    }

    /// <summary>Returns true if the agent responds and knows a leader.</summary>
    public async Task<bool> HasLeader()
    {
        try
        {
            AgentResponse response = await Get("/v1/status/leader");
            return response.Status == 200 && response.Text.Length > 2;
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }

    public void Dispose() => _http.Dispose();

    private static async ValueTask<Stream> ConnectAsync(string path, CancellationToken cancellation)
    {
        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        await socket.ConnectAsync(new UnixDomainSocketEndPoint(path), cancellation);
        return new NetworkStream(socket, ownsSocket: true);
    }
}
