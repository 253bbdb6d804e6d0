using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Outbound;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Net.Platform;
using Consul.Fast.Net.Tasks;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Checks.External;

/// <summary>Runs a group's checks for as long as this agent holds the lock. Nothing that it has observed outlives it.</summary>
internal sealed class GroupRunner : IAsyncDisposable
{
    /// <summary>Enough for 5,000 checks that all time out after as long as their interval.</summary>
    private const int ConcurrentRunsMax = 4096;

    /// <summary>A change of any check in the datacenter wakes the query, so it is not repeated immediately.</summary>
    private static readonly TimeSpan s_watchInterval = TimeSpan.FromSeconds(1);

    /// <summary>Bounds the time until a new token takes effect.</summary>
    private static readonly TimeSpan s_watchWait = TimeSpan.FromMinutes(1);

    /// <summary>Applies while credentials are hidden from the token, because a new permission does not wake the query.</summary>
    private static readonly TimeSpan s_hiddenWait = TimeSpan.FromSeconds(5);

    private static readonly BackoffPolicy s_backoff = new(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(4));

    private readonly AgentConfig _config;
    private readonly ExternalCheckContext _context;
    private readonly AddressPolicy _addresses;
    private readonly CheckLedger _ledger;
    private readonly CheckEnvironment _environment;
    private readonly CheckSet _checks;
    private readonly BackgroundTask _loops;
    private bool _hasHiddenCredentials;

    /// <summary>Starts the checks.</summary>
    public GroupRunner(AgentConfig config, GroupLock groupLock, ExternalCheckContext context, bool isDryRun)
    {
        (_config, _context, IsDryRun) = (config, context, isDryRun);
        _addresses = new AddressPolicy(Settings.AllowedNetworks);
        RefreshLocalAddresses();
        _ledger = new CheckLedger(config.Checks, Settings.Deregister, context.Time);
        _environment = CheckEnvironment.CreateRestricted(
            context.Wheel, context.Logger, _ledger, context.Services, _addresses, new RunSlots(ConcurrentRunsMax));
        _checks = new CheckSet(_environment, config.Node.Name, static _ => "");
        _loops = new BackgroundTask("external checks", context.Time, context.Logger);
        var writer = new ResultWriter(_ledger, groupLock, config.Node.Datacenter, context);
        _loops.Start(isDryRun ? [WatchAsync] : [WatchAsync, writer.RunAsync]);
    }

    public ExternalCheckConfig Settings => _config.ExternalChecks;

    /// <summary>Whether the results are only reviewed, because consul-esm still writes its own.</summary>
    public bool IsDryRun { get; }

    public LedgerSummary Summarize(Authorizer token) => IsDryRun && _ledger.Review(token) is { } problem
        ? _ledger.Summarize() with { Problem = $"once consul-esm stops, {problem}" } : _ledger.Summarize();

    /// <summary>The host's addresses can change, for example when a floating address moves to it.</summary>
    public void RefreshLocalAddresses() => _addresses.SetLocalAddresses(
    [
        _config.Addresses.AdvertiseLan, _config.Addresses.AdvertiseWan,
        .. CurrentPlatform.Host.ListAddresses().Select(static each => each.Address),
    ]);

    public async ValueTask DisposeAsync()
    {
        await _loops.StopAsync();
        _checks.StopAll();
        _environment.Dispose();
    }

    private Task WatchAsync(CancellationToken stop)
    {
        var request = new ChecksInStateRequest
        {
            Datacenter = _config.Node.Datacenter,
            State = CheckStatus.Any,
            NodeMetaFilters = Settings.NodeMeta,
            Cancellation = stop,
        };
        var loop = new QueryLoop(s_backoff, _context.Time, stop) { RereadsAfterRollback = true, Interval = s_watchInterval };
        return loop.FollowAsync(QueryAsync, Apply, ReportFailure);

        ValueTask<RpcResult<IReadOnlyList<HealthCheck>>> QueryAsync(ulong index)
        {
            (request.Token, request.MinQueryIndex) = (_context.Token(), index);
            request.MaxQueryTime = _hasHiddenCredentials ? s_hiddenWait : s_watchWait;
            return _context.Services.CallAsync(HealthMethods.ChecksInState, request);
        }

        void ReportFailure(string error)
        {
            loop.Index = 0;
            if (loop.Failures == 1) _context.Logger.ExternalWatchFailed(error);
        }
    }

    private ValueTask<string?> Apply(RpcResult<IReadOnlyList<HealthCheck>> reply)
    {
        _hasHiddenCredentials = reply.Value.Any(static check => CheckCredentials.HasPlaceholder(check.Definition));

        // Checks are stopped outside the ledger's lock, because a check holds its own lock while it reports a result.
        (List<CheckType> stopped, List<CheckType> started) = _ledger.Update(reply.Value);
        foreach (CheckType type in stopped) _checks.Stop(type.CheckId);
        foreach (CheckType type in started) _checks.Start(type, lastOutput: "");
        return default;
    }
}
