using Consul.Fast.Daemon.Rpc;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Replication;

/// <summary>Replicates one kind of object from the primary datacenter.</summary>
internal interface IReplicator
{
    /// <summary>The name used in logs and metrics, such as <c>acl-policies</c>.</summary>
    string Name { get; }

    /// <summary>False while replication must not run.</summary>
    bool IsWanted { get; }

    /// <summary>Runs one round: waits for a change in the primary datacenter, and makes the local state match.</summary>
    /// <returns>Null on success.</returns>
    ValueTask<ReplicationError?> ReplicateAsync(PrimaryReader primary, CancellationToken leading);
}

/// <summary>
/// Runs the rounds of a replicator while this server is the leader: at most one per second after an initial burst, and with exponential
/// backoff after a failure.
/// </summary>
internal sealed class ReplicationLoop(
    IReplicator replicator, PrimaryReader primary, IServerContext server, ReplicationFailures failures, ILogger logger)
{
    private const int Burst = 5;
    private static readonly TimeSpan s_step = TimeSpan.FromSeconds(1);
    private static readonly BackoffPolicy s_backoff = new(TimeSpan.FromSeconds(2), TimeSpan.FromSeconds(64));

    /// <summary>Receives the primary datacenter's index after each successful round.</summary>
    public Action<ulong>? Succeeded { get; init; }

    /// <summary>Runs until it is cancelled.</summary>
    public async Task RunAsync(CancellationToken leading)
    {
        var pace = new RateLimiter(1 / s_step.TotalSeconds, Burst, server.Time);
        var loop = new QueryLoop(s_backoff, server.Time, leading) { Precondition = (() => replicator.IsWanted && pace.TryTake(), s_step) };
        while (await loop.NextAsync())
        {
            ReplicationError? error = await replicator.ReplicateAsync(primary, leading);
            if (leading.IsCancellationRequested) return;
            Report(error);
            if (error is null or { IsPartialSuccess: true })
            {
                loop.ResetBackoff();
                continue;
            }

            primary.SkipNextWait();
            loop.Fail();
            if (!RpcErrors.IsNoPathToDatacenter(error.Message)) continue;
            // Don't back off on "No path to datacenter": the check is local, and the error is expected at startup.
            loop.ResetBackoff();
            loop.Delay(s_step);
        }
    }

    private void Report(ReplicationError? error)
    {
        failures.Record(replicator.Name, error);
        server.Metrics.SetGauge($"leader.replication.{replicator.Name}.status", error is null ? 1 : 0);
        if (error is not null)
        {
            ReplicationLog.Failed(logger, replicator.Name, error.Message);
            return;
        }

        Succeeded?.Invoke(primary.Index);
        server.Metrics.SetGauge($"leader.replication.{replicator.Name}.index", primary.Index);
    }
}
