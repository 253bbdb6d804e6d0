using System.Text.Json;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Host;
using Consul.Fast.Daemon.Telemetry.Logging;
using Consul.Fast.Daemon.Telemetry.Metrics;
using Consul.Fast.Daemon.Tests.Config;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Tests.Leader;

/// <summary>
/// A complete in-process server with its own clock. The servers of a test run use the default ports on loopback addresses that no other
/// process uses.
/// </summary>
internal sealed class RunningServer : IAsyncDisposable
{
    private static readonly string s_network = $"127.{100 + (Environment.ProcessId % 100)}.{Environment.ProcessId / 100 % 250}.";

    private readonly AgentLogging _logging = new(LogLevel.None, json: false, []);
    private readonly AgentProcess _process;
    private readonly HttpClient _api;
    private readonly string _data;

    private RunningServer(string name, int host, string[] flags)
    {
        string ip = s_network + host;
        _data = Directory.CreateTempSubdirectory("consul-fast-server-").FullName;
        AgentConfig config = new ConfigSetup().Load(
        [
            "-server", $"-node={name}", $"-node-id={Guid.NewGuid()}", $"-bind={ip}", $"-client={ip}", $"-data-dir={_data}",
            "-hcl=performance { raft_multiplier = 1 } autopilot { server_stabilization_time = \"1s\" last_contact_threshold = \"10s\" }", .. flags,
        ]).Config;
        var metrics = new MetricsRegistry(config.Telemetry, name);
        _process = new AgentProcess(new AgentProcessContext(config, _logging, metrics, () => config, Time));
        _api = new HttpClient { BaseAddress = new Uri($"http://{ip}:8500") };
    }

    public SkewedTime Time { get; } = new(TimeProvider.System);

    /// <summary>Starts servers that bootstrap a cluster together.</summary>
    public static async Task<RunningServer[]> FoundAsync(int count)
    {
        var servers = new RunningServer[count];
        for (int n = 1; n <= count; n++) servers[n - 1] = await StartAsync(n, $"-bootstrap-expect={count}");
        return servers;
    }

    /// <summary>Starts the server with the given number (<c>s1</c>, <c>s2</c> and so on) and joins it to <c>s1</c>.</summary>
    public static async Task<RunningServer> StartAsync(int number, params string[] flags)
    {
        var server = new RunningServer($"s{number}", number, [$"-retry-join={s_network}1", "-retry-interval=1s", .. flags]);
        await server._process.StartAsync(CancellationToken.None);
        return server;
    }

    /// <summary>Returns the JSON response to a GET request, or null if the status is not successful.</summary>
    public async Task<JsonElement?> GetAsync(string path)
    {
        using HttpResponseMessage response = await _api.GetAsync(new Uri(path, UriKind.Relative));
        return response.IsSuccessStatusCode ? JsonElement.Parse(await response.Content.ReadAsStringAsync()) : null;
    }

    public async ValueTask DisposeAsync()
    {
        _api.Dispose();
        await _process.DisposeAsync();
        await _logging.DisposeAsync();
        Directory.Delete(_data, recursive: true);
    }
}
