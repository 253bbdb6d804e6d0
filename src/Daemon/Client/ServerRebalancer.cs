using Consul.Fast.Net.Tasks;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Client;

/// <summary>
/// Balances a datacenter's clients across its servers. Every few minutes, it shuffles the server list and moves a healthy server to the
/// front. The interval grows with the cluster size, so that a server sees at most 64 rebalances per second.
/// </summary>
/// <param name="isHealthy">Returns whether a server responds and is in contact with the leader. Does not throw.</param>
/// <param name="clusterSize">Returns the number of members in the LAN pool.</param>
internal sealed class ServerRebalancer(
    ServerList servers, Func<RpcServerAddress, Task<bool>> isHealthy, Func<int> clusterSize, TimeProvider time, ILogger logger)
    : IAsyncDisposable
{
    private static readonly TimeSpan IntervalMin = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan IntervalSpread = TimeSpan.FromMinutes(1);

    /// <summary>How much each node in the cluster adds to the rebalance interval.</summary>
    private static readonly TimeSpan IntervalPerNode = TimeSpan.FromSeconds(1.0 / 64);

    private readonly BackgroundTask _task = new("server rebalancer", time, logger);

    public void Start() => _task.Start([RunAsync]);

    public ValueTask DisposeAsync() => _task.StopAsync();

    /// <summary>Rebalances once. Leaves the list unchanged if no server is healthy.</summary>
    internal async Task RebalanceAsync()
    {
        RpcServerAddress[] order = [.. servers.All];
        Random.Shared.Shuffle(order);
        for (int tried = 0; tried < order.Length; tried++)
        {
            if (await isHealthy(order[0]))
            {
                servers.Reorder(order);
                return;
            }

            order = [.. order[1..], order[0]];
        }
    }

    /// <summary>Returns the time until the next rebalance.</summary>
    internal static TimeSpan GetInterval(int nodes, int servers, double chance)
    {
        TimeSpan spread = IntervalMin + (IntervalSpread * chance);
        TimeSpan scaled = IntervalPerNode * nodes / Math.Max(1, servers);
        return scaled > spread ? scaled : spread;
    }

    private async Task RunAsync(CancellationToken stop)
    {
        await Task.Delay(IntervalMin, time, stop);
        while (true)
        {
            await RebalanceAsync();
            await Task.Delay(GetInterval(clusterSize(), servers.All.Count, Random.Shared.NextDouble()), time, stop);
        }
    }
}
