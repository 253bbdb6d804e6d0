using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Agent.Central;
using Consul.Fast.Daemon.Agent.Local;
using Consul.Fast.Daemon.Agent.Persistence;
using Consul.Fast.Daemon.Agent.Sync;
using Consul.Fast.Daemon.Checks;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Files;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Net;
using Consul.Fast.Net.Metrics;
using Consul.Fast.Net.Tasks;
using Consul.Fast.Net.Timers;
using Consul.Fast.Net.Tls;
using Consul.Fast.Storage.Records;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Agent;

/// <summary>
/// Builds and runs the components that manage this agent's services and checks. Call <see cref="Load"/> first, then <see cref="Start"/>
/// once the RPC services are available.
/// </summary>
internal sealed class LocalAgentHost : IAsyncDisposable
{
    /// <summary>A metadata key that every node has.</summary>
    private const string SegmentKey = "consul-network-segment";

    private static readonly TimeSpan s_writeRetryInterval = TimeSpan.FromSeconds(5);

    private readonly CheckEnvironment _environment;
    private readonly CatalogSync _sync;
    private readonly CriticalServiceReaper _reaper;
    private readonly CentralSettings? _central;
    private readonly BackgroundTask _syncing;
    private readonly BackgroundTask _storing;
    private AgentConfig _config;

    /// <param name="nodeId">The node's UUID.</param>
    /// <param name="tokens">The agent's token store, loaded with the configured tokens.</param>
    /// <param name="callers">Resolves callers' tokens to permissions.</param>
    /// <param name="tls">The agent's TLS context, for checks that are configured to use it.</param>
    /// <param name="clusterSize">Returns the number of members in the LAN pool.</param>
    public LocalAgentHost(
        AgentConfig config, string nodeId, TokenStore tokens, ITokenResolver callers, RpcServices services, TlsSource tls,
        Func<int> clusterSize, TimerWheel wheel, IMetrics metrics, ILoggerFactory loggers)
    {
        _config = config;
        ILogger logger = loggers.CreateLogger("agent");
        _syncing = new BackgroundTask("anti-entropy", wheel.Time, logger);
        _storing = new BackgroundTask("pending writes", wheel.Time, logger);
        Tokens = tokens;
        var state = new LocalState(new LocalStateOptions(config.Node.Name, config.Checks.UpdateInterval), wheel)
        {
            DiscardCheckOutput = config.Checks.DiscardOutput,
        };
        var identity = new NodeRegistration(
            nodeId, config.Node.Name, config.Addresses.AdvertiseLan.ToString(), config.Node.Datacenter, config.Addresses.Tagged,
            config.Node.Locality);
        _sync = new CatalogSync(state, services, identity, Tokens, metrics, logger) { Callers = callers };
        var syncer = new StateSyncer(
            _sync, new SyncIntervals { Full = config.Checks.AntiEntropyInterval }, clusterSize, wheel.Time,
            loggers.CreateLogger("agent.anti_entropy"));
        state.SyncWanted = syncer.TriggerChanges;
        tokens.SyncWanted += syncer.TriggerFull;
        tokens.SyncWanted += () => state.WakeServiceWatchers(tokens.FileReference);
        _environment = new CheckEnvironment(wheel, logger, state, state, services)
        {
            OutputMaxSize = config.Checks.OutputMaxSize,
            Tls = new CheckTls(tls),
        };
        _environment.Tls.UseAgent(NameForChecks(config));
        var checks = new CheckSet(_environment, config.Node.Name, id => tokens.ResolveOrUser(state.CheckToken(id)));
        AgentStore? store = config.Node.DevMode || config.Node.DataDir.Length == 0
            ? null : new AgentStore(config.Node.DataDir, wheel.Time, logger);
        var settings = new AgentSettings
        {
            EnableLocalScripts = config.Checks.EnableLocalScripts,
            EnableRemoteScripts = config.Checks.EnableRemoteScripts,
            DeregisterIntervalMin = config.Checks.DeregisterIntervalMin,
            ReportsServiceCheckIntervals = config.ApiVersion.ReportsServiceCheckIntervals,
            SidecarPortMin = config.Ports.SidecarMin,
            SidecarPortMax = config.Ports.SidecarMax,
            ExposePortMin = config.Ports.ExposeMin,
            ExposePortMax = config.Ports.ExposeMax,
        };
        var changes = new WorkQueue("agent-changes");
        _central = config.Connect.UsesCentralSettings
            ? new CentralSettings(services, config.Node.Datacenter, tokens.ResolveForSettings, store, changes, wheel.Time, logger) : null;
        Agent = new LocalAgent(settings, state, syncer, checks, store, _central, changes, logger)
        {
            Recent = store is null ? null : new RecentResults(config.Node.DataDir, state, wheel.Time, logger),
            Disk = store is null || config.Server.Enabled ? null : new WriteProbe(config.Node.DataDir, wheel.Time),
        };
        _central?.Changed = Agent.UseSettings;
        _reaper = new CriticalServiceReaper(Agent, wheel, config.Checks.ReapInterval, logger);
    }

    public LocalAgent Agent { get; }

    public TokenStore Tokens { get; }

    /// <summary>Launches all external commands that this agent runs.</summary>
    public ScriptLauncher Scripts => _environment.Scripts;

    /// <summary>Registers the definitions from the configuration and the data directory. Returns an error message, or null.</summary>
    public string? Load()
    {
        Agent.Recent?.Load();
        string? error = Agent.Load(Definitions(_config, Tokens.FileReference));
        if (error is null) Agent.Recent?.Start();
        return error;
    }

    /// <summary>Starts anti-entropy, the critical service reaper and the retries of failed writes.</summary>
    public void Start()
    {
        _reaper.Start();
        _central?.Start();
        _syncing.StartOnThreadPool(Agent.Syncer.RunAsync);
        _storing.Start([RetryWritesAsync]);
    }

    /// <summary>Applies a new configuration. Returns null, or an error after restoring the previous configuration.</summary>
    public string? Reload(AgentConfig config) => Tokens.Reload(config, () =>
    {
        UseCheckSettings(config);
        string? error = Agent.Reload(Definitions(config, Tokens.FileReference), beforeRollback: () => UseCheckSettings(_config));
        if (error is null) _config = config;
        return error;
    });

    /// <summary>Stops all components. Registrations remain in the catalog.</summary>
    public async ValueTask DisposeAsync()
    {
        _reaper.Stop();
        _central?.Stop();
        await _storing.StopAsync().ConfigureAwait(false);
        await Agent.RetryWritesAsync().ConfigureAwait(false);
        await Agent.Changes.RunAsync(Agent.StopChecks).ConfigureAwait(false);
        await _syncing.StopAsync().ConfigureAwait(false);
        if (Agent.Recent is { } recent) await recent.DisposeAsync().ConfigureAwait(false);
        _environment.Dispose();
        _sync.Dispose();
    }

    private async Task RetryWritesAsync(CancellationToken stop)
    {
        using var timer = new PeriodicTimer(s_writeRetryInterval, _environment.Wheel.Time);
        while (await timer.WaitForNextTickAsync(stop).ConfigureAwait(false)) await Agent.RetryWritesAsync().ConfigureAwait(false);
    }

    private void UseCheckSettings(AgentConfig config)
    {
        Agent.State.DiscardCheckOutput = config.Checks.DiscardOutput;
        _environment.Tls.UseAgent(NameForChecks(config));
    }

    /// <summary>Returns the TLS server name for checks, or null if checks do not use the agent's certificates.</summary>
    private static string? NameForChecks(AgentConfig config)
    {
        if (!config.Checks.EnableAgentTls) return null;
        return config.Tls.ServerName.Length > 0 ? config.Tls.ServerName : config.Node.Name;
    }

    /// <param name="token">The token for definitions that have none.</param>
    private static ConfiguredDefinitions Definitions(AgentConfig config, string token) => new(
        [.. config.ServiceDefinitions.Select(each => each.Token.Length > 0 ? each : each with { Token = token })],
        [.. config.CheckDefinitions.Select(each => each.Token.Length > 0 ? each : each with { Token = token })],
        CreateNodeMeta(config));

    private static SortedMap<string> CreateNodeMeta(AgentConfig config)
    {
        List<KeyValuePair<string, string>> meta = [.. config.Node.Meta, new(SegmentKey, "")];
        if (config.ApiVersion.AddsVersionToNodeMeta) meta.Add(new(ConsulVersion.NodeMetaKey, config.ApiVersion.Release));
        return SortedMap<string>.Create(meta);
    }
}
