using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Net.Tasks;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Checks;

/// <summary>An alias check for a service on another node. Watches that node's checks with blocking queries.</summary>
#pragma warning disable CA1001 // A CancellationTokenSource without a timer needs no disposal.
internal sealed class RemoteAliasCheck(CheckEnvironment environment, CheckType type, Func<string> token)
    : IRunningCheck
#pragma warning restore CA1001
{
    private static readonly TimeSpan Wait = TimeSpan.FromMinutes(1);
    private static readonly BackoffPolicy s_backoff =
        new(TimeSpan.FromSeconds(1), TimeSpan.FromMinutes(1), QuickRetries: 2, QuickDelay: TimeSpan.FromSeconds(1));

    private readonly Lock _gate = new();
    private readonly CancellationTokenSource _stop = new();
    private bool _stopped;

    public void Start() =>
        _ = BackgroundTask.SuperviseAsync("alias check", RunAsync, environment.Wheel.Time, environment.Logger, _stop.Token);

    public void Stop()
    {
        // Taking the lock waits for a publish in progress and prevents further ones.
        lock (_gate) _stopped = true;
        _stop.Cancel();
    }

    private Task RunAsync(CancellationToken stop)
    {
        var request = new NodeSpecificRequest { Node = type.AliasNode, AllowStale = true, MaxQueryTime = Wait, Cancellation = stop };
        var loop = new QueryLoop(s_backoff, environment.Wheel.Time, stop) { RereadsAfterRollback = true };
        return loop.FollowAsync(QueryAsync, reply => EvaluateAsync(reply.Value, stop), ReportFailure);

        ValueTask<RpcResult<IReadOnlyList<HealthCheck>>> QueryAsync(ulong index)
        {
            (request.Token, request.MinQueryIndex) = (token(), index);
            return environment.Services.CallAsync(HealthMethods.NodeChecks, request);
        }

        void ReportFailure(string error)
        {
            loop.Index = 0;
            environment.Logger.AliasQueryFailed(type.CheckId, error);
            // A single failure may be a leader change; only the second one makes the check critical.
            if (loop.Failures > 1) Publish(CheckStatus.Critical, $"Failure checking aliased node or service: {error}");
        }
    }

    private async ValueTask<string?> EvaluateAsync(IReadOnlyList<HealthCheck> checks, CancellationToken stop)
    {
        var health = new AliasHealth(AliasHealth.NoChecks);
        bool found = false;
        foreach (HealthCheck check in checks)
        {
            bool ofService = check.ServiceId == type.AliasService;
            if (check.ServiceId.Length > 0 && !ofService) continue;
            found |= ofService;
            health.Add(check.Name, check.Status, check.Output);
        }

        // A node or service without checks may still exist.
        if (found || await ExistsAsync(stop).ConfigureAwait(false)) Publish(health.Status, health.Output);
        else Publish(CheckStatus.Critical, AliasHealth.Missing(type.AliasService, type.AliasNode));
        return null;
    }

    /// <summary>
    /// Returns whether the node exists and has the service. Also returns true if the query fails, to avoid a false alarm.
    /// </summary>
    private async Task<bool> ExistsAsync(CancellationToken stop)
    {
        var request = new NodeSpecificRequest { Node = type.AliasNode, AllowStale = true, Token = token(), Cancellation = stop };
        RpcResult<NodeServiceList> result = await environment.Services
            .CallAsync(CatalogMethods.NodeServiceList, request).ConfigureAwait(false);
        if (result.Error is not null) return true;
        if (result.Value.Node is null) return false;
        return type.AliasService.Length == 0 || result.Value.Services?.Any(service => service.Id == type.AliasService) == true;
    }

    private void Publish(string status, string output)
    {
        lock (_gate)
        {
            if (!_stopped) environment.Notifier.UpdateCheck(type.CheckId, status, output);
        }
    }
}
