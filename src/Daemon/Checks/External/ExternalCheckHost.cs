using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Telemetry;
using Consul.Fast.Net.Tasks;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Checks.External;

/// <summary>
/// Runs the checks of nodes without an agent while this agent holds its group's lock, and otherwise stands by. Exists only on agents that
/// enable <c>external_checks</c>.
/// </summary>
internal sealed class ExternalCheckHost : IAsyncDisposable
{
    /// <summary>Fewer consecutive errors are normal while the agent joins, or the servers elect a leader.</summary>
    private const int QuietFailures = 3;

    private static readonly TimeSpan s_pollInterval = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan s_releaseTimeout = TimeSpan.FromSeconds(2);

    /// <summary>The servers end a session after twice its TTL, and another agent then runs the checks.</summary>
    private static readonly TimeSpan s_unconfirmedMax = 2 * GroupLock.Ttl;

    private readonly Func<AgentConfig> _config;
    private readonly ExternalCheckContext _context;
    private readonly GroupLock _lock;
    private readonly BackgroundTask _loop;
    private GroupRunner? _runner;
    private string _problem = "";
    private volatile string _state = "standby";
    private volatile string _error = "";

    /// <param name="config">Returns the current configuration, which is polled.</param>
    public ExternalCheckHost(Func<AgentConfig> config, ExternalCheckContext context)
    {
        (_config, _context) = (config, context);
        _lock = new GroupLock(config(), context.Services, context.Token);
        _loop = new BackgroundTask("external checks", context.Time, context.Logger);
    }

    public void Start() => _loop.StartOnThreadPool(RunAsync);

    public IEnumerable<StatGroup> GetStats() =>
        [new("external_checks", [new("error", _error), new("group", _config().ExternalChecks.Group), new("state", _state)])];

    /// <summary>Stops the checks and releases the lock, so that another agent takes over without waiting for the session's TTL.</summary>
    public async ValueTask DisposeAsync()
    {
        await _loop.StopAsync();
        await ((Task)_lock.ReleaseAsync(CancellationToken.None)).WaitAtMostAsync(s_releaseTimeout, _context.Time, CancellationToken.None);
    }

    private async Task RunAsync(CancellationToken stop)
    {
        long confirmedAt = 0;
        int failures = 0;
        try
        {
            do
            {
                AgentConfig config = _config();
                if (_runner?.Settings.RunsSameChecks(config.ExternalChecks) == false) await StopRunnerAsync("the settings have changed");
                _runner?.RefreshLocalAddresses();
                (bool holds, string? error) = await PollAsync(config, stop);
                if (stop.IsCancellationRequested) return;
                failures = error is null ? 0 : failures + 1;
                SetError(failures > QuietFailures ? error! : "");
                if (holds)
                {
                    confirmedAt = _context.Time.GetTimestamp();
                    _runner ??= StartRunner(config);
                }
                // The checks continue through an election. Their writes fail if the lock was lost.
                else if (error is null || RpcErrors.IsAclDenied(error) || _context.Time.GetElapsedTime(confirmedAt) > s_unconfirmedMax)
                    await StopRunnerAsync(error ?? _state);
                Report();
            }
            while (await _context.Time.SleepAsync(s_pollInterval, stop));
        }
        finally
        {
            await StopRunnerAsync("the agent is stopping them");
        }
    }

    /// <summary>Holds the lock if it is free and consul-esm is not running, and updates the state.</summary>
    private async Task<(bool Holds, string? Error)> PollAsync(AgentConfig config, CancellationToken stop)
    {
        var request = new ServiceSpecificRequest
        {
            Datacenter = config.Node.Datacenter,
            Token = _context.Token(),
            ServiceName = ExternalDefinition.EsmService,
            Cancellation = stop,
        };
        RpcResult<IReadOnlyList<CheckServiceNode>> esm = await _context.Services.CallAsync(HealthMethods.ServiceNodes, request);
        if (esm.Error is { } error) return (false, $"cannot read the catalog: {error}");
        bool yields = esm.Value.Any(static instance => instance.Checks.All(static check => check.Status == CheckStatus.Passing));
        var holder = new ExternalCheckHolder(config.Node.Name, config.ExternalChecks.NodeMeta, _problem);
        RpcResult<bool> held = await (yields
            ? _lock.ReleaseAsync(stop) : _lock.HoldAsync(JsonBytes.Encode(json => RecordJson.Write(json, holder)), stop));
        if (held is { Error: null, Value: false }) _state = yields ? "standby for consul-esm" : "standby";
        return (held is { Error: null, Value: true }, held.Error);
    }

    private GroupRunner StartRunner(AgentConfig config)
    {
        var runner = new GroupRunner(config, _lock, _context);
        _context.Logger.ExternalChecksStarted(config.ExternalChecks.Group);
        _state = "active";
        return runner;
    }

    private async Task StopRunnerAsync(string reason)
    {
        if (_runner is not { } runner) return;
        _runner = null;
        await runner.DisposeAsync();
        _context.Logger.ExternalChecksStopped(reason);
        if (_state == "active") _state = "standby";
    }

    private void SetError(string error)
    {
        if (error.Length > 0 && error != _error) _context.Logger.ExternalChecksUnavailable(error);
        _error = error;
    }

    private void Report()
    {
        LedgerSummary summary = _runner?.Summarize() ?? new LedgerSummary(0, 0, "");
        if (summary.Problem.Length > 0 && summary.Problem != _problem) _context.Logger.ExternalChecksIncomplete(summary.Problem);
        _problem = summary.Problem;
        _context.Metrics.SetGauge("external_checks.active", _runner is null ? 0 : 1);
        _context.Metrics.SetGauge("external_checks.running", summary.Tracked - summary.Rejected);
        _context.Metrics.SetGauge("external_checks.rejected", summary.Rejected);
    }
}
