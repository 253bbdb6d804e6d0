using System.Threading.Channels;
using Consul.Fast.Net.Tasks;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Client;

/// <summary>
/// Moves a client away from a server that is cut off from the leader or does not respond, if another server is current. Such a server
/// sends no error: its stale reads succeed, and its blocking queries and subscriptions look idle. The monitor checks the servers in use
/// periodically, and sooner when the server list changes, a reply shows lag or a write is overdue.
/// <see cref="ReplicaSelector"/> checks the selected replica.
/// </summary>
/// <param name="measureLag">Returns the age of a server's state, or null if it does not respond in time. Does not throw.</param>
internal sealed partial class LagMonitor(
    ServerList servers, Func<RpcServerAddress, Task<TimeSpan?>> measureLag, TimeProvider time, ILogger logger) : IAsyncDisposable
{
    /// <summary>The shortest interval between checks. Without a leader, every reply shows lag.</summary>
    private static readonly TimeSpan s_shortestInterval = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan s_longestInterval = TimeSpan.FromSeconds(10);

    private readonly BackgroundTask _task = new("server lag monitor", time, logger);
    private readonly Channel<bool> _requests =
        Channel.CreateBounded<bool>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite });

    public void Start()
    {
        servers.Changed += RequestCheck;
        _task.Start([RunAsync, RequestPeriodicallyAsync]);
    }

    public ValueTask DisposeAsync() => _task.StopAsync();

    /// <summary>Schedules a check. Does not block.</summary>
    public void RequestCheck() => _requests.Writer.TryWrite(true);

    /// <summary>Checks once.</summary>
    internal async Task CheckAsync()
    {
        RpcServerAddress?[] candidates = [servers.Head, servers.Subscribed, servers.Overdue, .. servers.BlockingReads.ListServers()];
        servers.Overdue = null;
        RpcServerAddress[] inUse = [.. candidates.OfType<RpcServerAddress>().Distinct().Where(server => server != servers.Replica)];
        if (servers.Count < 2 && inUse.All(server => server == servers.Head)) return;
        bool[] areCurrent = await Task.WhenAll(inUse.Select(IsCurrentAsync));
        RpcServerAddress[] lagging = [.. inUse.Where((_, position) => !areCurrent[position])];
        RpcServerAddress? current = lagging.Length == 0 ? null : await FindCurrentAsync(servers.All.Except(lagging));
        servers.Lagging = current is null ? [] : lagging;
        if (current is null) return;
        servers.Reorder([current, .. servers.All.Except([current, .. lagging])]);
        foreach (RpcServerAddress server in lagging)
        {
            LogLeaving(logger, server.Node, current.Node);
            await servers.BlockingReads.MoveAsync(server);
        }
    }

    [LoggerMessage(6705, LogLevel.Warning, "server is unresponsive or behind the leader, moving reads: server={Server} to={Current}")]
    private static partial void LogLeaving(ILogger logger, string server, string current);

    private async Task<bool> IsCurrentAsync(RpcServerAddress server) => await measureLag(server) <= ServerLag.Max;

    private async Task<RpcServerAddress?> FindCurrentAsync(IEnumerable<RpcServerAddress> candidates)
    {
        foreach (RpcServerAddress server in candidates)
        {
            if (await IsCurrentAsync(server)) return server;
        }

        return null;
    }

    private async Task RunAsync(CancellationToken stop)
    {
        while (true)
        {
            await _requests.Reader.ReadAsync(stop);
            await Task.WhenAll(Task.Delay(s_shortestInterval, time, stop), CheckAsync()).WaitAsync(stop);
        }
    }

    private async Task RequestPeriodicallyAsync(CancellationToken stop)
    {
        using var timer = new PeriodicTimer(s_longestInterval, time);
        while (await timer.WaitForNextTickAsync(stop)) RequestCheck();
    }
}
