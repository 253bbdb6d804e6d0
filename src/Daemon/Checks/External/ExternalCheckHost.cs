using Consul.Fast.Daemon.Acl;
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
    private readonly LockTurns _turns;
    private readonly BackgroundTask _loop;
    private GroupRunner? _runner;
    private string _problem = "";
    private bool _yieldsToEsm;
    private volatile string _state = "standby";
    private volatile string _error = "";

    /// <param name="config">Returns the current configuration, which is polled.</param>
    public ExternalCheckHost(Func<AgentConfig> config, ExternalCheckContext context)
    {
        (_config, _context) = (config, context);
        _lock = new GroupLock(config(), context.Services, context.Token);
        _turns = new LockTurns(context.Time);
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
                Authorizer token = await ResolveTokenAsync(stop);
                if (stop.IsCancellationRequested) return;

                // A standby would otherwise learn of it only when it has to take over.
                if (!holds && _lock.FindMissingPermission(token) is { } missing) error ??= $"its token lacks {missing}";
                failures = error is null ? 0 : failures + 1;
                SetError(failures > QuietFailures ? error! : "");
                if (_runner?.IsDryRun == !_yieldsToEsm) await StopRunnerAsync($"consul-esm has {(_yieldsToEsm ? "started" : "stopped")}");
                if (holds)
                {
                    confirmedAt = _context.Time.GetTimestamp();
                    _runner ??= StartRunner(config);
                }

                // The checks continue through an offer of the lock, and through an election. Their writes fail if the lock was lost.
                else if (error is null ? !_turns.IsOffering : RpcErrors.IsAclDenied(error) || IsUnconfirmed())
                    await StopRunnerAsync(error ?? "another agent holds the lock");
                Report(_runner?.Summarize(token) ?? new LedgerSummary(0, 0, ""), holds);
            }
            while (await _context.Time.SleepAsync(s_pollInterval, stop));
        }
        finally
        {
            await StopRunnerAsync("the agent is stopping them");
        }

        bool IsUnconfirmed() => _context.Time.GetElapsedTime(confirmedAt) > s_unconfirmedMax;
    }

    /// <summary>Holds the lock if it is free, unless this agent offers it to the others.</summary>
    private async Task<(bool Holds, string? Error)> PollAsync(AgentConfig config, CancellationToken stop)
    {
        RpcResult<bool> esm = config.ExternalChecks.YieldsToEsm ? await FindEsmAsync(config.Node.Datacenter, stop) : false;
        if (esm.Error is not null) return (false, esm.Error);
        _yieldsToEsm = esm.Value;
        var holder = new ExternalCheckHolder(config.Node.Name, config.ExternalChecks.NodeMeta, _problem);
        RpcResult<bool> held = await (_turns.IsOffering
            ? _lock.ReleaseAsync(stop) : _lock.HoldAsync(JsonBytes.Encode(json => RecordJson.Write(json, holder)), stop));
        return (held is { Error: null, Value: true }, held.Error);
    }

    /// <summary>Returns whether an instance of consul-esm is passing.</summary>
    private async Task<RpcResult<bool>> FindEsmAsync(string datacenter, CancellationToken stop)
    {
        var request = new ServiceSpecificRequest
        {
            Datacenter = datacenter,
            Token = _context.Token(),
            ServiceName = ExternalDefinition.EsmService,
            Cancellation = stop,
        };
        RpcResult<IReadOnlyList<CheckServiceNode>> esm = await _context.Services.CallAsync(HealthMethods.ServiceNodes, request);
        return esm.Error is { } error ? RpcResult<bool>.Fail($"cannot read the catalog: {error}")
            : esm.Value.Any(static instance => instance.Checks.All(static check => check.Status == CheckStatus.Passing));
    }

    /// <summary>The permissions only serve for diagnoses, so they are presumed while the token is unknown. The RPCs report that.</summary>
    private async Task<Authorizer> ResolveTokenAsync(CancellationToken stop)
    {
        Task<ResolvedToken> resolving = _context.Resolver.ResolveAsync(_context.Token()).AsTask();
        await ((Task)resolving).WaitAtMostAsync(s_pollInterval, _context.Time, stop);
        return resolving.IsCompleted && await resolving is { Error: null, IsFromDownPolicy: false } token
            ? token.Authorizer : Authorizer.AllowAll;
    }

    private GroupRunner StartRunner(AgentConfig config)
    {
        if (!_yieldsToEsm) _context.Logger.ExternalChecksStarted(config.ExternalChecks.Group);
        return new GroupRunner(config, _lock, _context, isDryRun: _yieldsToEsm);
    }

    private async Task StopRunnerAsync(string reason)
    {
        if (_runner is not { } runner) return;
        _runner = null;
        await runner.DisposeAsync();
        if (!runner.IsDryRun) _context.Logger.ExternalChecksStopped(reason);
    }

    private void SetError(string error)
    {
        if (error.Length > 0 && error != _error) _context.Logger.ExternalChecksUnavailable(error);
        _error = error;
    }

    private void Report(LedgerSummary summary, bool holds)
    {
        bool isActive = _runner is { IsDryRun: false };
        _state = isActive ? "active" : _yieldsToEsm ? "standby for consul-esm" : "standby";
        if (summary.HasSuccess) _turns.Reset();
        if (_turns.Observe(holds && isActive && summary.AllFail)) _context.Logger.ExternalLockOffered();
        if (summary.Problem.Length > 0 && summary.Problem != _problem) _context.Logger.ExternalChecksIncomplete(summary.Problem);
        _problem = summary.Problem;
        _context.Metrics.SetGauge("external_checks.active", isActive ? 1 : _yieldsToEsm ? double.NaN : 0);
        _context.Metrics.SetGauge("external_checks.running", isActive ? summary.Tracked - summary.Rejected : 0);
        _context.Metrics.SetGauge("external_checks.rejected", isActive ? summary.Rejected : 0);
    }
}
