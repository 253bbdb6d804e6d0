using System.Net.Sockets;
using System.Text;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.Chaos.Tests.Lab;

/// <summary>
/// An HTTP client for a server that may be dead, paused or partitioned. Failures are returned as results, and no request takes longer than
/// the timeout. Thread safe.
/// </summary>
internal sealed class LabHttp : IDisposable
{
    public const int Port = 8500;
    private readonly string _datacenter;
    private readonly string _root;
    private readonly HttpClient _http;

    /// <param name="datacenter">The target datacenter of all requests; empty for the server's own.</param>
    public LabHttp(string address, TimeSpan timeout, string datacenter = "")
    {
        Address = address;
        _datacenter = datacenter;
        _root = $"http://{address}:{Port}";
        var handler = new SocketsHttpHandler { AllowAutoRedirect = false, UseProxy = false, ConnectTimeout = timeout };
        _http = new HttpClient(handler) { Timeout = timeout };
    }

    public string Address { get; }

    public Task<Reply> Get(string path) => Send(HttpMethod.Get, path, null);

    public Task<Reply> Put(string path, string body) => Send(HttpMethod.Put, path, body);

    public Task<Reply> Delete(string path) => Send(HttpMethod.Delete, path, "");

    public void Dispose() => _http.Dispose();

    private async Task<Reply> Send(HttpMethod method, string path, string? body)
    {
        if (_datacenter.Length > 0) path += $"{(path.Contains('?') ? '&' : '?')}dc={_datacenter}";
        using var request = new HttpRequestMessage(method, _root + path);
        // The handler never retries a request that has a body, even an empty one. Otherwise a DELETE whose response was lost with its
        // connection would be retried, and would appear as never sent if the server is down by then.
        if (body is not null) request.Content = new ByteArrayContent(Encoding.UTF8.GetBytes(body));
        try
        {
            using HttpResponseMessage response = await _http.SendAsync(request);
            return new Reply(ReplyKind.Responded, await AgentResponse.Read(response), "");
        }
        catch (HttpRequestException ex)
        {
            bool rejected = ex.InnerException is SocketException { SocketErrorCode: SocketError.ConnectionRefused };
            return new Reply(rejected ? ReplyKind.NotSent : ReplyKind.Lost, null, ex.Message);
        }
        catch (Exception ex) when (ex is OperationCanceledException or IOException or SocketException)
        {
            return new Reply(ReplyKind.Lost, null, ex.Message);
        }
    }
}
