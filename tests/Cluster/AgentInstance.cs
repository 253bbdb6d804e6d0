using System.Net;
using Consul.Fast.Daemon.Agent.Certificates.Joining;
using Consul.Fast.Daemon.AutoJoin;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Config.Sources;
using Consul.Fast.Daemon.Dns;
using Consul.Fast.Daemon.Host;
using Consul.Fast.Daemon.Server;
using Consul.Fast.Daemon.Telemetry.Logging;
using Consul.Fast.Daemon.Telemetry.Metrics;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace Consul.Fast.Cluster.Tests;

/// <summary>One run of an agent, which corresponds to one process.</summary>
internal sealed class AgentInstance : IAsyncDisposable
{
    public const int HttpPort = 8500;

    private readonly PausableClock _time;
    private readonly AgentProcess _process;
    private readonly IPAddress _address;
    private SlowLogStore? _log;
    private KestrelServer? _http;

    private AgentInstance(IPAddress address, PausableClock time, MemoryHost host, AgentProcessContext context)
    {
        (_address, _time, Host) = (address, time, host);
        _process = new AgentProcess(context with { Network = host, WrapLog = log => _log = new SlowLogStore(log, _time) });
    }

    public MemoryHost Host { get; }

    public IEnumerable<string> RoutePatterns => _process.Routes.Routes.Select(static route => route.Pattern);

    public Responder Dns => _process.Dns;

    public ServerNode? Server => _process.Server;

    /// <summary>Creates the agent. A client with a join token waits for its first join.</summary>
    /// <param name="load">Loads the configuration with the settings from the servers.</param>
    public static async Task<AgentInstance> CreateAsync(
        VirtualCluster cluster, IPAddress address, Func<ConfigObject?, LoadedConfig> load, AgentLogging logging, Func<TimeSpan> clockOffset,
        CancellationToken cancellation)
    {
        AgentConfig config = load(null).Config;
        var time = new PausableClock(cluster.Time, clockOffset);
        MemoryHost host = cluster.Network.AddHost(address, time);
        JoinEnrollment? enrollment = config.Acl.JoinToken is null ? null
            : new(config, load, new ServerDiscovery(DiscoveryEnvironment.ForProcess(time)), time, logging.CreateLogger("agent")) { Network = host };
        if (enrollment is not null) config = (await enrollment.ConfigureAsync(cancellation)).Config;
        var metrics = new MetricsRegistry(config.Telemetry, config.Node.Name, time);
        var context = new AgentProcessContext(config, logging, metrics, () => load(enrollment?.Source).Config, time) { Enrollment = enrollment };
        return new AgentInstance(address, time, host, context);
    }

    public async Task StartAsync()
    {
        await _process.StartAsync(CancellationToken.None);
        _http = await MemoryHttpServer.StartAsync(Host, new IPEndPoint(_address, HttpPort), _process.Api);
    }

    public Task DrainAsync() => _process.DrainAsync();

    public void PrepareRestart() => _process.PrepareRestart();

    public SlowLogStore? RaftLog => _log;

    public void SetDiskDelay(TimeSpan delay) => _log?.SyncDelay = delay;

    public void Pause()
    {
        _time.Pause();
        Host.IsPaused = true;
    }

    public void Resume()
    {
        Host.IsPaused = false;
        _time.Resume();
        Host.Network.DeliverWaiting();
    }

    public async ValueTask DisposeAsync()
    {
        Resume();
        // Stopping Raft blocks a thread until the log writer has ended, so the writer must not wait for the clock.
        SetDiskDelay(TimeSpan.Zero);
        _log?.FinishSync();
        await _process.DisposeAsync();
        Host.Kill();
        if (_http is not null) await _http.StopAsync(new CancellationToken(canceled: true));
        _http?.Dispose();
    }
}
