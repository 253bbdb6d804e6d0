using System.Text;
using System.Text.Json;

namespace Consul.Fast.Interop.Tests.Programs;

/// <summary>Calls the agent through nginx, which by default forwards requests as HTTP/1.0 and adds no <c>Content-Length</c>.</summary>
[Trait("Suite", "Release")]
public sealed class NginxTests : IDisposable
{
    private const int ProxyPort = 8000;

    private const string Rules = $$"""
        service "web" { policy = "write" }
        session "{{SecuredCluster.ClientName}}" { policy = "write" }
        key "web/leader" { policy = "write" }
        """;

    private readonly SecuredCluster _cluster = new();
    private string _token = "";

    [PeerTheory(PeerProgram.Nginx)]
    [InlineData("http://127.0.0.1:8500")]
    [InlineData($"https://{SecuredCluster.LocalAgent}")]
    public async Task Heartbeats_sessions_and_locks_work_without_a_request_body(string agent)
    {
        await _cluster.StartAsync();
        _token = await _cluster.CreateTokenAsync("web", Rules);
        IsolatedApi proxy = await StartNginxAsync(agent);
        (await proxy.PutAsync("/v1/agent/service/register", """{"Name":"web","Check":{"TTL":"1h"}}""")).Expect(200);

        await PutWithoutBodyAsync("/v1/agent/check/pass/service:web");
        await _cluster.WaitAsync(async () => (await _cluster.ReadInstancesAsync("web", "passing")).Length, 1, "the heartbeat");

        string session = JsonElement.Parse(await PutWithoutBodyAsync("/v1/session/create")).GetProperty("ID").GetString()!;
        Assert.Contains(session, await PutWithoutBodyAsync($"/v1/session/renew/{session}"), StringComparison.Ordinal);
        Assert.Equal("true", await PutWithoutBodyAsync($"/v1/kv/web/leader?acquire={session}"));
        Assert.Equal(session, (await proxy.ReadAsync("/v1/kv/web/leader"))[0].GetProperty("Session").GetString());
        Assert.Equal("true", await PutWithoutBodyAsync($"/v1/kv/web/leader?release={session}"));
        Assert.Equal("true", await PutWithoutBodyAsync($"/v1/session/destroy/{session}"));

        await PutWithoutBodyAsync("/v1/agent/service/deregister/web");
        await _cluster.WaitAsync(async () => (await _cluster.ReadInstancesAsync("web")).Length, 0, "the deregistration");
    }

    public void Dispose() => _cluster.Dispose();

    private async Task<IsolatedApi> StartNginxAsync(string agent)
    {
        RunningProgram nginx = _cluster.AddProgram("nginx");
        string config = nginx.WriteFile("nginx.conf", $$"""
            daemon off;
            master_process off;
            pid nginx.pid;
            events {}
            http {
              access_log off;
              client_body_temp_path body;
              proxy_temp_path proxy;
              server {
                listen 127.0.0.1:{{ProxyPort}};
                location / {
                  proxy_pass {{agent}};
                  proxy_ssl_certificate {{_cluster.CertFile}};
                  proxy_ssl_certificate_key {{_cluster.KeyFile}};
                }
              }
            }
            """);
        nginx.Start(PeerProgram.Locate(PeerProgram.Nginx), "-p", nginx.Folder, "-c", config, "-e", "stderr");
        IsolatedApi proxy = _cluster.CreateApi($"http://127.0.0.1:{ProxyPort}");
        proxy.UseToken(_token);
        await _cluster.WaitAsync(async () => (await proxy.GetAsync("/v1/status/leader")).Status, 200, "nginx");
        return proxy;
    }

    /// <summary>
    /// Sends a request without <c>Content-Length</c>, as <c>curl -X PUT</c> does and <c>HttpClient</c> cannot. Returns the response body.
    /// </summary>
    private async Task<string> PutWithoutBodyAsync(string path)
    {
        await using Stream stream = await _cluster.Network.ConnectAsync("127.0.0.1", ProxyPort);
        await stream.WriteAsync(Encoding.ASCII.GetBytes($"PUT {path} HTTP/1.0\r\nX-Consul-Token: {_token}\r\n\r\n"));
        using var reader = new StreamReader(stream);
        string response = await reader.ReadToEndAsync().WaitAsync(SecuredCluster.Deadline);
        Assert.True(response.StartsWith("HTTP/1.1 200 ", StringComparison.Ordinal), $"PUT {path}: {response}");
        return response.Split("\r\n\r\n", 2)[1].Trim();
    }
}
