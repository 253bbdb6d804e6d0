using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Compatibility;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Pools;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Net.Tasks;

namespace Consul.Fast.Daemon.Server.Restore;

/// <summary>
/// Starts Raft on an empty server that must first check whether its cluster already exists: a server with <c>-restore</c>, or a server
/// in bootstrap mode that has other agents to join. A snapshot is stored before Raft starts, so the cluster never has an empty state:
/// until a server with the snapshot is elected there is no leader, and no server has caught up to serve stale reads. Any such server can
/// replace a leader that fails.
/// </summary>
internal sealed class DeferredBootstrap : IAsyncDisposable
{
    private static readonly TimeSpan s_interval = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan s_surveyTimeout = TimeSpan.FromSeconds(3);

    private readonly ServerContext _server;
    private readonly InitialSnapshot? _snapshot;
    private readonly BackgroundTask _task;

    private DeferredBootstrap(ServerContext server, InitialSnapshot? snapshot) =>
        (_server, _snapshot, _task) = (server, snapshot, new BackgroundTask("deferred bootstrap", server.Time, server.Logger));

    /// <summary>See <see cref="InitialSnapshot.Checksum"/>; empty if there is no snapshot to restore.</summary>
    public string Checksum => _snapshot?.Checksum ?? "";

    /// <summary>Returns whether a server must survey its pool before it starts Raft. Call before the LAN pool starts.</summary>
    public static bool IsNeeded(AgentConfig config, ServerStorage storage) => config.Server.Restore.Length > 0
        ? !storage.HasData
        : config.Server.Bootstrap && !config.Node.DevMode && storage.IsEmpty && ClusterJoin.JoinsAtStart(config);

    /// <summary>Verifies the snapshot, if one is configured. Returns null if Raft can start immediately.</summary>
    /// <exception cref="ConfigException">The snapshot is unreadable or cannot be restored.</exception>
    public static async Task<DeferredBootstrap?> CreateAsync(ServerContext server, CancellationToken cancellation)
    {
        (string path, ServerStorage storage) = (server.Config.Server.Restore, server.Raft.Storage);
        if (!IsNeeded(server.Config, storage))
        {
            if (path.Length > 0) RestoreLog.DataFound(server.Logger, path);
            return null;
        }

        if (path.Length == 0) return new DeferredBootstrap(server, snapshot: null);
        int? cap = server.Config.Server.MaxStateLevel;
        InitialSnapshot snapshot = await InitialSnapshot.OpenAsync(
            path, storage.TemporaryDirectory, cap, server.Config.Server.RestoreResumesPeerings, cancellation);
        if (snapshot.Content.Level > cap)
        {
            snapshot.Dispose();
            throw new ConfigException(
                $"cannot restore snapshot {GoText.Quote(path)}: its {snapshot.Content.Name} need state level {snapshot.Content.Level}, "
                + $"but max_state_level is {cap}");
        }

        RestoreLog.Verified(server.Logger, path, snapshot.Checksum);
        foreach (string warning in snapshot.Warnings) SnapshotLog.RestoreWarning(server.Logger, warning);
        if (snapshot.UsesMesh && !server.Config.Connect.Enabled)
            SnapshotLog.RestoreWarning(server.Logger, SnapshotCompatibility.MeshDisabled);
        if (snapshot.UsesPeering && !server.Config.Connect.PeeringEnabled)
            SnapshotLog.RestoreWarning(server.Logger, SnapshotCompatibility.PeeringDisabled);
        return new DeferredBootstrap(server, snapshot);
    }

    /// <summary>Call once the LAN pool has started.</summary>
    /// <param name="firstJoin">See <see cref="ClusterJoin.FirstLanAttempt"/>.</param>
    public void Start(Task firstJoin) => _task.StartOnThreadPool(stop => RunAsync(firstJoin, stop));

    public async ValueTask DisposeAsync()
    {
        await _task.StopAsync();
        _snapshot?.Dispose();
    }

    private async Task RunAsync(Task firstJoin, CancellationToken stop)
    {
        // The snapshot is already stored if this loop was restarted after Raft failed to start.
        ClusterConfiguration? configuration = _server.Raft.Storage.HasData ? null : await AwaitServersAsync(firstJoin, stop);
        // A server that bootstraps alone creates the cluster ID first, so that no peer ever sees its log without one.
        if (configuration is not null && _server.Config.Server.Bootstrap) await _server.Agent.Cluster.LearnAsync(ClusterId.Create());
        if (configuration is not null && _snapshot is not null)
        {
            await _snapshot.StoreAsync(_server.Raft.Storage, configuration);
            string peers = string.Join(',', configuration.Servers.Select(static peer => peer.Address));
            RestoreLog.Restored(_server.Logger, _snapshot.Index, peers);
        }

        _snapshot?.Dispose();
        await _server.Raft.Node.StartAsync(_snapshot is null ? configuration : null);
    }

    /// <returns>The initial configuration, or null if the pool already has a cluster.</returns>
    private async Task<ClusterConfiguration?> AwaitServersAsync(Task firstJoin, CancellationToken stop)
    {
        ClusterConfiguration? alone = RaftSettings.Bootstrap(_server.Config);
        var survey = new BootstrapSurvey(
            _server.Config.Server.BootstrapExpect, Checksum, _server.Agent.Lan, _server.Network.Probe.GetPeersAsync, alone);
        // Before the first join, the pool of a server that needs no other server says nothing about a running cluster.
        if (alone is not null) await firstJoin.WaitAsync(stop);
        string logged = "";
        while (true)
        {
            using var timeout = new CancellationTokenSource(s_surveyTimeout, _server.Time);
            using var linked = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, stop);
            switch (await survey.RunAsync(linked.Token))
            {
                case BootstrapStep.Bootstrap bootstrap:
                    return bootstrap.Configuration;
                case BootstrapStep.Join join:
                    RestoreLog.ClusterFound(_server.Logger, _snapshot is null ? "bootstrapping" : "restoring the snapshot", join.Server);
                    return null;
                case BootstrapStep.Wait wait when wait.Reason != logged:
                    RestoreLog.Waiting(_server.Logger, _snapshot is null ? "bootstrap" : "restore the snapshot", logged = wait.Reason);
                    break;
            }

            await Task.Delay(s_interval, _server.Time, stop);
        }
    }
}
