using System.Collections.Concurrent;
using System.Net;
using System.Text;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>Tests the web UI's metrics proxy against a mock metrics server.</summary>
public sealed class MetricsProxyTests : IDisposable
{
    private const string Proxy = "/v1/internal/ui/metrics-proxy";
    private const string Master = "11111111-2222-3333-4444-555555555555";

    private readonly HttpListener _server = new();
    private readonly ConcurrentQueue<HttpListenerRequest> _requests = new();
    private readonly string _address = $"127.0.0.1:{Ports.Free()}";

    public MetricsProxyTests()
    {
        _server.Prefixes.Add($"http://{_address}/");
        _server.Start();
        _ = RespondToAllAsync();
    }

    public void Dispose() => _server.Close();

    [Fact]
    public async Task Request_is_proxied_with_the_configured_headers_and_without_the_token()
    {
        using Agent agent = await StartAsync($$""" "base_url":"http://{{_address}}/prom/","add_headers":[{"name":"X-Key","value":"secret"}] """);

        using HttpResponseMessage response = await GetAsync(
            agent, "/api/a%20b%3F%2525?query=up%7Bx%3D%22y%22%7D&token=theirs", ("X-Consul-Token", Master), ("Authorization", $"Bearer {Master}"),
            ("X-Key", "forged"), ("X-Own", "kept"));

        HttpListenerRequest request = Assert.Single(_requests);
        Assert.Equal("/prom/api/a%20b%3F%2525?query=up%7Bx%3D%22y%22%7D&token=theirs", request.RawUrl);
        Assert.Equal(("secret", "kept"), (request.Headers["X-Key"], request.Headers["X-Own"]));
        Assert.DoesNotContain(Master, request.Headers.ToString(), StringComparison.Ordinal);
        Assert.Equal(
            (HttpStatusCode.UnprocessableEntity, "text/html", "<p>figures", "sandbox"),
            (response.StatusCode, response.Content.Headers.ContentType?.MediaType, await response.Content.ReadAsStringAsync(),
                response.Headers.GetValues("Content-Security-Policy").Single()));
        Assert.DoesNotContain("secret", await (await GetAsync(agent, "/../../../agent/self", ("X-Consul-Token", Master))).Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Proxy_requires_read_access_to_the_whole_catalog_and_an_allowed_path()
    {
        using Agent agent = await StartAsync($$""" "base_url":"http://{{_address}}" """, provider: "prometheus");
        const string All = """node_prefix "" { policy = "read" } service_prefix "" { policy = "read" }""";
        string reader = await TokenAsync(agent, "all", All), other = await TokenAsync(agent, "most", All + """ service "db" { policy = "deny" }""");

        Assert.Equal(403, await StatusAsync(agent, "/api/v1/query", other));
        Assert.Equal(403, await StatusAsync(agent, $"/api/v1/query?token={Master}", ""));
        Assert.Equal(403, await StatusAsync(agent, "/api/v1/status/config", Master));
        Assert.Equal(301, await StatusAsync(agent, "/api/v1/query%2F..%2Fstatus/config", Master));
        Assert.Empty(_requests);
        Assert.Equal(422, await StatusAsync(agent, "/api/v1/query_range", reader));
    }

    [Fact]
    public async Task Reload_enables_the_proxy_and_an_unreachable_server_is_logged()
    {
        using Agent agent = await StartAsync("");
        Assert.Equal("Metrics proxy is not enabled", await (await GetAsync(agent, "/x")).Content.ReadAsStringAsync());
        string away = $"127.0.0.1:{Ports.Free()}";
        await File.WriteAllTextAsync(agent.ConfigFile, Config($$""" "base_url":"http://{{away}}" """, ""));
        agent.Send(Signal.Hangup);
        await Until.True(async () => await StatusAsync(agent, "/x", Master) == 502, "a proxy without its server");
        await Until.True(() => agent.Output.Text.Contains($"server={away}", StringComparison.Ordinal), "the line about it");
    }

    private static string Config(string proxy, string provider) => $$"""
        {"acl":{"enabled":true,"default_policy":"deny","tokens":{"master":"{{Master}}"} },
         "ui_config":{"enabled":true,"metrics_provider":"{{provider}}","metrics_proxy":{ {{proxy}} } } }
        """;

    private static async Task<Agent> StartAsync(string proxy, string provider = "")
    {
        Agent agent = await Agent.StartAsync(new AgentOptions { Config = Config(proxy, provider) });
        await Until.True(async () => (await agent.Api.Get($"/v1/acl/token/self?token={Master}")).Status == 200, "the first token");
        return agent;
    }

    private static async Task<string> TokenAsync(Agent agent, string name, string rules)
    {
        (await agent.Api.Put($"/v1/acl/policy?token={Master}", $$"""{"Name":"{{name}}","Rules":"{{rules.Replace("\"", "\\\"")}}"}""")).Expect(200);
        AgentResponse token = await agent.Api.Put($"/v1/acl/token?token={Master}", $$"""{"Policies":[{"Name":"{{name}}"}]}""");
        return token.Expect(200).Json.GetProperty("SecretID").GetString()!;
    }

    private static async Task<int> StatusAsync(Agent agent, string path, string token)
    {
        using HttpResponseMessage response = await GetAsync(agent, path, ("X-Consul-Token", token));
        return (int)response.StatusCode;
    }

    private static async Task<HttpResponseMessage> GetAsync(Agent agent, string path, params (string Name, string Value)[] headers)
    {
        using var client = new HttpClient(new SocketsHttpHandler { AllowAutoRedirect = false, UseProxy = false });
        foreach ((string name, string value) in headers) client.DefaultRequestHeaders.Add(name, value);
        return await client.GetAsync(new Uri($"http://{agent.HttpAddress}{Proxy}{path}"));
    }

    private async Task RespondToAllAsync()
    {
        while (_server.IsListening)
        {
            HttpListenerContext call = await _server.GetContextAsync();
            _requests.Enqueue(call.Request);
            call.Response.StatusCode = 422;
            call.Response.ContentType = "text/html";
            call.Response.Close(Encoding.ASCII.GetBytes("<p>figures"), willBlock: false);
        }
    }
}
