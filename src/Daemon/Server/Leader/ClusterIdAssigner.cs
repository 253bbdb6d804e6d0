using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Pools;
using Consul.Fast.Net.Tasks;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Watches;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Leader;

/// <summary>
/// Assigns the cluster ID. The first leader generates it, and joining servers learn it from the replicated state and persist it. Restoring
/// a snapshot does not change the ID.
/// </summary>
/// <param name="isComplete">
/// Whether this server has seen all committed entries. Earlier entries in the log may contain an outdated ID.
/// </param>
internal sealed class ClusterIdAssigner(
    StateStore store, CommandProposer commands, ClusterIdentity identity, Func<bool> isComplete, TimeProvider time, ILogger logger)
    : ILeaderRoutine, IAsyncDisposable
{
    /// <summary>The poll interval while this server is catching up on the log.</summary>
    private static readonly TimeSpan s_joiningInterval = TimeSpan.FromMilliseconds(20);

    /// <summary>The poll interval when nothing changes.</summary>
    private static readonly TimeSpan s_retryInterval = TimeSpan.FromMinutes(1);

    private readonly BackgroundTask _task = new("cluster ID watch", time, logger);

    /// <summary>Starts watching the state store for the ID, which arrives in a log entry or a snapshot.</summary>
    public void Start() => _task.Start([LearnAsync]);

    public ValueTask DisposeAsync() => _task.StopAsync();

    /// <summary>Wraps a snapshot's state, which may come from another cluster, so that it carries this cluster's ID.</summary>
    /// <remarks>Otherwise, servers that get their state from that snapshot would adopt the ID of the cluster where it was taken.</remarks>
    public Stream Adopt(Stream state) => identity.Id is { Length: > 0 } id
        ? new StateWithMetadata(state, [StateWithMetadata.CreateEntry(SystemMetadataEntry.ClusterId, id)]) : state;

    /// <inheritdoc/>
    /// <remarks>
    /// A leader without cluster ID support, such as a Consul server, may have restored a snapshot with a different ID or none.
    /// </remarks>
    public async ValueTask<string?> StartAsync(CancellationToken leadership)
    {
        string stored = Stored(null);
        string id = identity.Id;
        if (id.Length == 0) id = stored.Length > 0 ? stored : ClusterId.Create();
        if (id != stored)
        {
            ProposalResult result = await commands.ProposeAsync(new SystemMetadataRequest
            {
                Op = SystemMetadataRequest.Upsert,
                Entry = new SystemMetadataEntry(SystemMetadataEntry.ClusterId, id),
            });
            if (ProposalError.Describe(result) is { } error) return $"failed to store the cluster ID: {error}";
            BootstrapLog.Named(logger, id);
        }

        await identity.LearnAsync(id);
        return null;
    }

    /// <inheritdoc/>
    public ValueTask StopAsync() => default;

    private async Task LearnAsync(CancellationToken stop)
    {
        var watches = new WatchSet();
        while (identity.Id.Length == 0 && !stop.IsCancellationRequested)
        {
            watches.Clear();
            ulong version = store.Current.Version;
            bool isNewest = isComplete();
            string id = Stored(watches);
            if (id.Length == 0) await store.Watches.WaitAsync(watches, version, s_retryInterval, stop);
            else if (isNewest) await identity.LearnAsync(id);
            else await Task.Delay(s_joiningInterval, time, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private string Stored(WatchSet? watches) => store.Current.SystemMetadata(SystemMetadataEntry.ClusterId, watches) ?? "";
}
