using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using System.Threading.Channels;
using Consul.Fast.Net.Metrics;
using Consul.Fast.Net.Tasks;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Client;

/// <summary>
/// Selects the read replica for this client's stale reads. Each client ranks the replicas by a hash of both node names, which spreads the
/// clients evenly and moves few of them when a replica joins or leaves. The first replica that is current wins. Idle without replicas.
/// </summary>
/// <param name="node">This client's node name.</param>
/// <param name="measureLag">Returns the age of a server's state, or null if it does not respond in time. Does not throw.</param>
internal sealed partial class ReplicaSelector(
    ServerList servers, string node, Func<RpcServerAddress, Task<TimeSpan?>> measureLag, TimeProvider time, IMetrics metrics,
    ILogger logger) : IAsyncDisposable
{
    /// <summary>The interval between selections, and the timeout for measuring one server.</summary>
    internal static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    private readonly BackgroundTask _task = new("read replica selector", time, logger);
    private readonly Channel<bool> _changes =
        Channel.CreateBounded<bool>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite });
    private RpcServerAddress? _reported;

    public void Start()
    {
        servers.Changed += () => _changes.Writer.TryWrite(true);
        _task.Start([RunAsync]);
    }

    public ValueTask DisposeAsync() => _task.StopAsync();

    /// <summary>Selects once.</summary>
    internal async Task SelectAsync()
    {
        RpcServerAddress? replica = await FindAsync();
        servers.SelectReplica(replica);
        metrics.SetGauge("client.uses_read_replica", replica is null ? 0 : 1);
        if (replica == _reported) return;
        _reported = replica;
        if (replica is null) LogFallback(logger);
        else LogSelected(logger, replica.Node);
    }

    [LoggerMessage(6700, LogLevel.Information, "sending stale reads to a read replica: server={Server}")]
    private static partial void LogSelected(ILogger logger, string server);

    [LoggerMessage(6701, LogLevel.Warning, "no read replica is reachable and current, sending stale reads to the voters")]
    private static partial void LogFallback(ILogger logger);

    private async Task<RpcServerAddress?> FindAsync()
    {
        RpcServerAddress? lagging = null;
        foreach (RpcServerAddress replica in servers.Replicas.OrderBy(Rank))
        {
            // Only the leader reports no lag at all: this replica has not caught up yet, and forwarded the probe.
            if (await measureLag(replica) is not { Ticks: > 0 } lag) continue;
            if (lag <= ServerLag.Max) return replica;
            lagging ??= replica;
        }

        // Without a leader, the voters lag too, and have enough work.
        return lagging is not null && servers.Head is { } voter && await measureLag(voter) <= ServerLag.Max ? null : lagging;
    }

    private ulong Rank(RpcServerAddress replica) =>
        BinaryPrimitives.ReadUInt64LittleEndian(SHA256.HashData(Encoding.UTF8.GetBytes($"{node}/{replica.Node}")));

    private async Task RunAsync(CancellationToken stop)
    {
        while (true)
        {
            while (servers.Replicas.Count == 0 && _reported is null) await _changes.Reader.ReadAsync(stop);
            await SelectAsync().WaitAsync(stop);
            await Task.Delay(Interval, time, stop);
        }
    }
}
