using System.Net.Security;
using System.Text.Json;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.Interop.Tests.Programs;

/// <summary>An HTTP client for one server in an isolated network.</summary>
internal sealed class IsolatedApi : IDisposable
{
    private readonly HttpClient _http;

    public IsolatedApi(IsolatedNetwork network, string root, SslClientAuthenticationOptions tls)
    {
        var handler = new SocketsHttpHandler
        {
            UseProxy = false,
            AllowAutoRedirect = false,
            SslOptions = tls,
            ConnectCallback = (context, cancellation) =>
                network.ConnectAsync(context.DnsEndPoint.Host, context.DnsEndPoint.Port, cancellation),
        };
        _http = new HttpClient(handler) { BaseAddress = new Uri(root), Timeout = SecuredCluster.Deadline };
    }

    /// <summary>Sets the bearer token for later requests. Consul.Fast and Vault both accept this form.</summary>
    public void UseToken(string token) => _http.DefaultRequestHeaders.Authorization = new("Bearer", token);

    public Task<AgentResponse> GetAsync(string path) => SendAsync(HttpMethod.Get, path, null);

    public Task<AgentResponse> PutAsync(string path, string body = "") => SendAsync(HttpMethod.Put, path, body);

    public Task<AgentResponse> PostAsync(string path) => SendAsync(HttpMethod.Post, path, "");

    public Task<AgentResponse> DeleteAsync(string path) => SendAsync(HttpMethod.Delete, path, null);

    /// <summary>Returns the JSON body. Throws unless the status is 200.</summary>
    public async Task<JsonElement> ReadAsync(string path) => (await GetAsync(path)).Expect(200).Json;

    public void Dispose() => _http.Dispose();

    private async Task<AgentResponse> SendAsync(HttpMethod method, string path, string? body)
    {
        using var request = new HttpRequestMessage(method, path) { Content = body is null ? null : new StringContent(body) };
        using HttpResponseMessage response = await _http.SendAsync(request);
        return await AgentResponse.Read(response);
    }
}
