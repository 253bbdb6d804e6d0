using Consul.Fast.Net.Tasks;

namespace Consul.Fast.Daemon.Server.Restore;

/// <summary>
/// Warns if <c>-restore</c> is set but the cluster has never restored a snapshot, because it started before the setting was added. Only
/// the replicated state shows that, so the check waits until this server has caught up.
/// </summary>
internal sealed class IgnoredRestore(ServerContext server) : IAsyncDisposable
{
    private static readonly TimeSpan s_interval = TimeSpan.FromMilliseconds(250);

    private readonly BackgroundTask _task = new("restore check", server.Time, server.Logger);

    /// <summary>Returns false until this server has caught up.</summary>
    public static bool Applies(IServerContext server) =>
        server.Config.Server.Restore.Length > 0 && HasCaughtUp(server) && server.Store.Current.LastRestoreIndex(watches: null) == 0;

    public void Start()
    {
        if (server.Config.Server.Restore.Length > 0) _task.StartOnThreadPool(RunAsync);
    }

    public ValueTask DisposeAsync() => _task.StopAsync();

    private static bool HasCaughtUp(IServerContext server) => server.ConsistentReadReady || server.Consensus.Status.CompleteAt is not null;

    private async Task RunAsync(CancellationToken stop)
    {
        while (!HasCaughtUp(server)) await Task.Delay(s_interval, server.Time, stop);
        if (Applies(server)) RestoreLog.Ignored(server.Logger, server.Config.Server.Restore);
    }
}
