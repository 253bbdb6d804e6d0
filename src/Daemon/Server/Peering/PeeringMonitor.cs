using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Server.Leader;
using Consul.Fast.Net.Metrics;
using Consul.Fast.Net.Tasks;
using Consul.Fast.Storage.State;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Peering;

/// <summary>Reports the health of the peerings on the leader, through an RPC and as gauges. Thread safe.</summary>
internal sealed class PeeringMonitor(IServerContext server, LeaderGate gate, IPeeringStreams streams, ILogger logger) : ILeaderRoutine
{
    /// <summary>Each metrics interval gets two samples.</summary>
    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(5);

    private readonly BackgroundTask _task = new("peering metrics", server.Time, logger);
    private long _leaderSinceTicks;

    public void AddTo(MethodTable table) => table.Serve(PeeringMethods.Health, ListAsync);

    /// <inheritdoc/>
    public ValueTask<string?> StartAsync(CancellationToken leadership)
    {
        Volatile.Write(ref _leaderSinceTicks, server.Time.GetUtcNow().UtcTicks);
        _task.StartOnThreadPool(RunAsync, leadership);
        return default;
    }

    /// <inheritdoc/>
    public ValueTask StopAsync() => _task.StopAsync();

    private async ValueTask<RpcResult<IReadOnlyList<PeeringHealth>>> ListAsync(DcSpecificRequest request) =>
        await gate.AwaitReadyAsync(request.Cancellation) is { } error
            ? RpcResult<IReadOnlyList<PeeringHealth>>.Fail(error) : RpcResult<IReadOnlyList<PeeringHealth>>.Ok(Evaluate(), gate.Meta(0));

    private PeeringHealth[] Evaluate()
    {
        ClusterState state = server.Store.Current;
        if (state.PeeringCount == 0) return [];
        var leaderSince = new DateTimeOffset(Volatile.Read(ref _leaderSinceTicks), TimeSpan.Zero);
        var rules = new PeeringHealthRules(server.Config.Connect.PeeringEnabled, leaderSince, server.Time.GetUtcNow());
        return
        [
            .. from peering in state.Peerings(watches: null).Value
               where !peering.IsProvisional
               select rules.Evaluate(state, peering, streams.Find(peering.Id)),
        ];
    }

    /// <summary>The gauges of a peering become NaN when it is deleted, and when this server loses leadership.</summary>
    private async Task RunAsync(CancellationToken leadership)
    {
        PeeringHealth[] reported = [];
        using var timer = new PeriodicTimer(s_interval, server.Time);
        try
        {
            do
            {
                PeeringHealth[] current = Evaluate();
                foreach (PeeringHealth deleted in reported.ExceptBy(current.Select(static each => each.Id), static each => each.Id))
                    Record(deleted, isKnown: false);
                foreach (PeeringHealth peering in current) Record(peering, peering.Established);
                reported = current;
            }
            while (await timer.WaitForNextTickAsync(leadership));
        }
        finally
        {
            foreach (PeeringHealth peering in reported) Record(peering, isKnown: false);
        }
    }

    private void Record(PeeringHealth peering, bool isKnown)
    {
        MetricLabel[] labels = [new("peer_name", peering.Name), new("peer_id", peering.Id)];
        Set("peering.healthy", peering.Healthy ? 1 : 0);
        Set("peering.exported_services", peering.ExportedServices);
        Set("peering.imported_services", peering.ImportedServices);
        // Consul also emits its two gauges with the prefix repeated.
        Set("consul.peering.healthy", peering.Healthy ? 1 : 0);
        Set("consul.peering.exported_services", peering.ExportedServices);

        void Set(string name, int value) => server.Metrics.Series(MetricKind.Gauge, name, labels).Record(isKnown ? value : double.NaN);
    }
}
