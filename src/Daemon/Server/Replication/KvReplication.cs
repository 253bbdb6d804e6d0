using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Server.Leader;
using Consul.Fast.Net.Metrics;
using Consul.Fast.Net.Tasks;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Replication;

/// <summary>Runs a <see cref="KvReplicator"/> for each rule in <c>kv_replication</c> on the leader, and reports their status.</summary>
internal sealed class KvReplication(RpcContext rpc, ILogger logger) : ILeaderRoutine
{
    private static readonly TimeSpan s_gaugeInterval = TimeSpan.FromSeconds(1);

    private readonly BackgroundTask _task = new("KV replication", rpc.Server.Time, logger);
    private volatile KvReplicator[] _replicators = [];

    private readonly KvUpstreamTracer _tracer =
        new(rpc.Server, rpc.Server.Config.KvReplication, rpc.Others, rpc.Server.Agent.ReplicationToken);

    public void AddTo(MethodTable table) => _tracer.AddTo(table).Serve(
        KvReplicationMethods.Status,
        _ => new(RpcResult<IReadOnlyList<KvReplicationStatus>>.Ok([.. _replicators.Select(static replicator => replicator.Status)])));

    /// <inheritdoc/>
    public ValueTask<string?> StartAsync(CancellationToken leadership)
    {
        ServerContext server = rpc.Server;
        _replicators =
        [
            .. server.Config.KvReplication.Select(rule =>
                new KvReplicator(rule, server, rpc.Commands, rpc.Others, _tracer, logger)),
        ];
        List<Func<CancellationToken, Task>> loops = [];
        foreach (KvReplicator replicator in _replicators)
            loops.AddRange([replicator.RunAsync, replicator.Cycles.RunAsync, stop => ReportAsync(replicator, stop)]);
        _task.Start(loops, leadership);
        return default;
    }

    /// <inheritdoc/>
    public ValueTask StopAsync()
    {
        _replicators = [];
        return _task.StopAsync();
    }

    /// <summary>Updates a replicator's gauges. They become NaN when this server loses leadership.</summary>
    private async Task ReportAsync(KvReplicator replicator, CancellationToken stop)
    {
        MetricLabel[] labels = [new("source", replicator.Status.SourceDatacenter), new("prefix", replicator.Status.DestinationPrefix)];
        IMetrics metrics = rpc.Server.Metrics;
        IMetricSeries works = metrics.Series(MetricKind.Gauge, "leader.replication.kv.status", labels);
        IMetricSeries lag = metrics.Series(MetricKind.Gauge, "leader.replication.kv.lag", labels);
        IMetricSeries retained = metrics.Series(MetricKind.Gauge, "leader.replication.kv.retained", labels);
        IMetricSeries cycle = metrics.Series(MetricKind.Gauge, "leader.replication.kv.cycle", labels);
        while (!stop.IsCancellationRequested)
        {
            KvReplicationStatus status = replicator.Status;
            works.Record(status.Error.Length == 0 ? 1 : 0);
            lag.Record(status.LagSeconds);
            retained.Record(status.RetainedKeys);
            cycle.Record(status.InCycle ? 1 : 0);
            await Task.Delay(s_gaugeInterval, rpc.Server.Time, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        works.Record(double.NaN);
        lag.Record(double.NaN);
        retained.Record(double.NaN);
        cycle.Record(double.NaN);
    }
}
