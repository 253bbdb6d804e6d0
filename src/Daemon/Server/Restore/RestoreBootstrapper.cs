using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Net.Tasks;

namespace Consul.Fast.Daemon.Server.Restore;

/// <summary>
/// Starts Raft on an empty server with <c>-restore</c>. The snapshot is stored before Raft starts, so the cluster never has an empty state:
/// until a server with the snapshot is elected there is no leader, and no server has caught up to serve stale reads. Any such server can
/// replace a leader that fails.
/// </summary>
internal sealed class RestoreBootstrapper : IAsyncDisposable
{
    private static readonly TimeSpan s_interval = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan s_surveyTimeout = TimeSpan.FromSeconds(3);

    private readonly ServerContext _server;
    private readonly InitialSnapshot _snapshot;
    private readonly BackgroundTask _task;

    private RestoreBootstrapper(ServerContext server, InitialSnapshot snapshot) =>
        (_server, _snapshot, _task) = (server, snapshot, new BackgroundTask("snapshot bootstrap", server.Time, server.Logger));

    /// <inheritdoc cref="InitialSnapshot.Checksum"/>
    public string Checksum => _snapshot.Checksum;

    /// <summary>Verifies the snapshot. Returns null if none is configured, or if the server already has Raft data.</summary>
    /// <exception cref="ConfigException">The snapshot is unreadable or cannot be restored.</exception>
    public static async Task<RestoreBootstrapper?> CreateAsync(ServerContext server, CancellationToken cancellation)
    {
        (string path, ServerStorage storage) = (server.Config.Server.Restore, server.Raft.Storage);
        if (path.Length == 0) return null;
        if (storage.HasData)
        {
            RestoreLog.DataFound(server.Logger, path);
            return null;
        }

        InitialSnapshot snapshot = await InitialSnapshot.OpenAsync(path, storage.TemporaryDirectory, cancellation);
        RestoreLog.Verified(server.Logger, path, snapshot.Checksum);
        foreach (string warning in snapshot.Warnings) SnapshotLog.Downgraded(server.Logger, warning);
        return new RestoreBootstrapper(server, snapshot);
    }

    /// <summary>Call once the LAN pool has started.</summary>
    public void Start() => _task.StartOnThreadPool(RunAsync);

    public async ValueTask DisposeAsync()
    {
        await _task.StopAsync();
        _snapshot.Dispose();
    }

    private async Task RunAsync(CancellationToken stop)
    {
        // The snapshot is already stored if this loop was restarted after Raft failed to start.
        if (!_server.Raft.Storage.HasData && (RaftSettings.Bootstrap(_server.Config) ?? await AwaitServersAsync(stop)) is { } configuration)
        {
            await _snapshot.StoreAsync(_server.Raft.Storage, configuration);
            string peers = string.Join(',', configuration.Servers.Select(static peer => peer.Address));
            RestoreLog.Restored(_server.Logger, _snapshot.Index, peers);
        }

        _snapshot.Dispose();
        await _server.Raft.Node.StartAsync();
    }

    /// <returns>The initial configuration, or null if the pool already has a cluster.</returns>
    private async Task<ClusterConfiguration?> AwaitServersAsync(CancellationToken stop)
    {
        var survey = new RestoreSurvey(
            _server.Config.Server.BootstrapExpect, Checksum, _server.Agent.Lan, _server.Network.Probe.GetPeersAsync);
        string logged = "";
        while (true)
        {
            using var timeout = new CancellationTokenSource(s_surveyTimeout, _server.Time);
            using var linked = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, stop);
            switch (await survey.RunAsync(linked.Token))
            {
                case RestoreStep.Bootstrap bootstrap:
                    return bootstrap.Configuration;
                case RestoreStep.Join join:
                    RestoreLog.ClusterFound(_server.Logger, join.Server);
                    return null;
                case RestoreStep.Wait wait when wait.Reason != logged:
                    RestoreLog.Waiting(_server.Logger, logged = wait.Reason);
                    break;
            }

            await Task.Delay(s_interval, _server.Time, stop);
        }
    }
}
