using System.Threading.Channels;
using Consul.Fast.Net.Metrics;
using Consul.Fast.Net.Tasks;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Client;

/// <summary>
/// Sends the probes that the <see cref="ServerList"/> asks for, and moves the blocking queries of each server that has a replacement.
/// </summary>
/// <param name="measureLag">Returns the age of a server's state, or null if it does not respond in time. Does not throw.</param>
/// <param name="clusterSize">Returns the number of members in the LAN pool.</param>
internal sealed partial class ServerProber(
    ServerList servers, Func<RpcServerAddress, Task<TimeSpan?>> measureLag, Func<int> clusterSize, TimeProvider time, IMetrics metrics,
    ILogger logger) : IAsyncDisposable
{
    private readonly BackgroundTask _task = new("server prober", time, logger);
    private readonly Channel<bool> _wakeUps =
        Channel.CreateBounded<bool>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite });
    private RpcServerAddress? _reportedReplica;

    public void Start()
    {
        servers.Reported += WakeUp;
        _task.Start([RunAsync]);
    }

    public ValueTask DisposeAsync() => _task.StopAsync();

    [LoggerMessage(6700, LogLevel.Information, "sending stale reads to a read replica: server={Server}")]
    private static partial void LogSelected(ILogger logger, string server);

    [LoggerMessage(6701, LogLevel.Warning, "no read replica is reachable and current, sending stale reads to the voters")]
    private static partial void LogFallback(ILogger logger);

    [LoggerMessage(6705, LogLevel.Warning, "server is unresponsive or behind the leader, moving reads: server={Server} to={Current}")]
    private static partial void LogLeaving(ILogger logger, string server, string? current);

    private void WakeUp() => _wakeUps.Writer.TryWrite(true);

    private async Task RunAsync(CancellationToken stop)
    {
        await using ITimer timer = time.CreateTimer(_ => WakeUp(), state: null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        for (RpcServerAddress[] inUse = []; ; await _wakeUps.Reader.ReadAsync(stop))
        {
            // New RPCs and the subscriptions have already left a replaced server, so the previous list is needed for the log.
            foreach (RpcServerAddress server in inUse.Union(ListInUse()).Where(servers.HasBetter)) await LeaveAsync(server);
            ReportReplica();
            inUse = ListInUse();
            (RpcServerAddress[] started, TimeSpan delay) = servers.StartProbes(inUse, clusterSize());
            foreach (RpcServerAddress server in started) _ = ProbeAsync(server);
            // Timers round down to milliseconds.
            timer.Change(TimeSpan.FromMilliseconds(Math.Ceiling(delay.TotalMilliseconds)), Timeout.InfiniteTimeSpan);
        }
    }

    private RpcServerAddress[] ListInUse()
    {
        RpcServerAddress?[] used = [servers.Head, servers.Subscribed, .. servers.BlockingReads.ListServers()];
        return [.. used.OfType<RpcServerAddress>()];
    }

    private async Task ProbeAsync(RpcServerAddress server) => servers.EndProbe(server, await measureLag(server));

    private Task LeaveAsync(RpcServerAddress server)
    {
        if (servers.Contains(server.Node)) LogLeaving(logger, server.Node, servers.Head?.Node);
        return servers.BlockingReads.MoveAsync(server);
    }

    private void ReportReplica()
    {
        RpcServerAddress? replica = servers.Replica;
        if (servers.HasReplicas || _reportedReplica is not null) metrics.SetGauge("client.uses_read_replica", replica is null ? 0 : 1);
        if (replica == _reportedReplica) return;
        _reportedReplica = replica;
        if (replica is null) LogFallback(logger);
        else LogSelected(logger, replica.Node);
    }
}
