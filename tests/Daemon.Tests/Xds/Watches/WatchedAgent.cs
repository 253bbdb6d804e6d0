using System.Net;
using System.Text.Json;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Envoy.Snapshot;
using Consul.Fast.Daemon.Host;
using Consul.Fast.Daemon.Telemetry.Logging;
using Consul.Fast.Daemon.Telemetry.Metrics;
using Consul.Fast.Daemon.Tests.Config;
using Consul.Fast.Daemon.Xds.Watches;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Tests.Xds.Watches;

/// <summary>A complete in-process agent with default-deny ACLs, on a loopback address of its own.</summary>
internal sealed class WatchedAgent : IAsyncDisposable
{
    public const string Management = "7d0c5e52-3c0a-4f0e-8f55-0a4f3c9b6e21";

    private readonly AgentLogging _logging = new(LogLevel.None, json: false, []);
    private readonly DirectoryInfo _data = Directory.CreateTempSubdirectory("consul-fast-watches-");
    private readonly AgentProcess _process;
    private readonly HttpClient _api;

    private WatchedAgent(string name, string[] flags)
    {
        AgentConfig config = new ConfigSetup().Load(
        [
            $"-node={name}", $"-node-id={Guid.NewGuid()}", $"-bind={Address}", $"-client={Address}", $"-data-dir={_data.FullName}",
            "-dns-port=-1", "-hcl=performance { raft_multiplier = 1 }",
            $"-hcl=connect {{ enabled = {(flags.Contains("-server") ? "true" : "false")} }}",
            """-hcl=acl { enabled = true default_policy = "deny" token_ttl = "100ms" policy_ttl = "100ms" down_policy = "extend-cache" }""",
            $$"""-hcl=acl { tokens { master = "{{Management}}" agent = "{{Management}}" } }""", .. flags,
        ]).Config;
        var metrics = new MetricsRegistry(config.Telemetry, name);
        _process = new AgentProcess(new AgentProcessContext(config, _logging, metrics, () => config, TimeProvider.System));
        _api = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = new Uri($"http://{Address}:8500/v1/") };
        _api.DefaultRequestHeaders.Add("X-Consul-Token", Management);
    }

    public IPAddress Address { get; } = Loopback.PrivateAddress();

    public MeshWatcher Mesh => _process.Mesh;

    /// <summary>Starts an agent, and waits until it can write to the servers.</summary>
    public static async Task<WatchedAgent> StartAsync(string name, params string[] flags)
    {
        var agent = new WatchedAgent(name, flags);
        await agent._process.StartAsync(CancellationToken.None);
        await Until.True(async () =>
        {
            using HttpResponseMessage response = await agent._api.PutAsync(new Uri("kv/ready", UriKind.Relative), content: null);
            return response.IsSuccessStatusCode;
        });
        return agent;
    }

    public MeshWatch<T> Watch<T>(MeshQuery<T> query, string token = Management)
        where T : class => Mesh.Watch(query, token, static () => { });

    /// <summary>Returns the first value of a query.</summary>
    public async Task<T> GetAsync<T>(MeshQuery<T> query)
        where T : class
    {
        using MeshWatch<T> watch = Watch(query);
        await Until.True(() => watch.Value is not null, $"{query}");
        return watch.Value!;
    }

    public async Task<string> SendAsync(HttpMethod method, string path, string body = "")
    {
        using var request = new HttpRequestMessage(method, path) { Content = new StringContent(body) };
        using HttpResponseMessage response = await _api.SendAsync(request);
        string text = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, $"{path}: {text}");
        return text;
    }

    public Task<string> PutAsync(string path, string body = "") => SendAsync(HttpMethod.Put, path, body);

    /// <summary>Registers an instance on its own node, or changes its port.</summary>
    public Task RegisterAsync(string service, string node, int port, string tag = "v1") => PutAsync("catalog/register", $$$"""
        {"Node": "{{{node}}}", "Address": "10.0.0.1",
         "Service": {"Service": "{{{service}}}", "Port": {{{port}}}, "Tags": ["{{{tag}}}"], "Connect": {"Native": true}}
        }
        """);

    /// <summary>Creates a token with the permissions of a service's sidecar.</summary>
    public async Task<(string Accessor, string Secret)> CreateTokenAsync(string service)
    {
        using var token = JsonDocument.Parse(await PutAsync("acl/token", $$"""{"ServiceIdentities": [{"ServiceName": "{{service}}"}]}"""));
        return (token.RootElement.GetProperty("AccessorID").GetString()!, token.RootElement.GetProperty("SecretID").GetString()!);
    }

    public async ValueTask DisposeAsync()
    {
        _api.Dispose();
        await _process.DisposeAsync();
        await _logging.DisposeAsync();
        _data.Delete(recursive: true);
    }
}
