using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Pools;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Watches;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Leader;

/// <summary>
/// Gives the cluster its id. The first leader makes it; the replicated state hands it on to servers that join, each of which keeps
/// it from then on. A restored snapshot does not change it.
/// </summary>
/// <param name="isComplete">Whether this server has seen everything that is committed: the beginning of a log may hold an older id.</param>
internal sealed class ClusterIdAssigner(
    StateStore store, CommandProposer commands, ClusterIdentity identity, Func<bool> isComplete, ILogger logger)
    : ILeaderRoutine, IAsyncDisposable
{
    /// <summary>Between two looks while the log still comes.</summary>
    private static readonly TimeSpan s_joiningPause = TimeSpan.FromMilliseconds(20);

    /// <summary>Between two looks when nothing changes.</summary>
    private static readonly TimeSpan s_pause = TimeSpan.FromMinutes(1);

    private readonly CancellationTokenSource _stop = new();
    private Task _learning = Task.CompletedTask;

    /// <summary>Begins to look for the id in the state, where it comes with the log or with a snapshot.</summary>
    public void Start() => _learning = LearnAsync();

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _learning;
        _stop.Dispose();
    }

    /// <summary>The state of a snapshot from elsewhere, as the state of this cluster.</summary>
    public Stream Adopt(Stream state) => identity.Id is { Length: > 0 } id ? new NamedState(state, id) : state;

    /// <inheritdoc/>
    /// <remarks>Leaders that know no id, as Consul's, may have restored a snapshot with another one or with none.</remarks>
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
            if (ProposalError.Of(result) is { } error) return $"failed to store the id of the cluster: {error}";
            BootstrapLog.Named(logger, id);
        }

        await identity.LearnAsync(id);
        return null;
    }

    /// <inheritdoc/>
    public ValueTask StopAsync() => default;

    private async Task LearnAsync()
    {
        var watches = new WatchSet();
        while (identity.Id.Length == 0 && !_stop.IsCancellationRequested)
        {
            watches.Clear();
            ulong version = store.Current.Version;
            bool isNewest = isComplete();
            string id = Stored(watches);
            if (id.Length == 0) await store.Watches.WaitAsync(watches, version, s_pause, _stop.Token);
            else if (isNewest) await identity.LearnAsync(id);
            else await Task.Delay(s_joiningPause, _stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private string Stored(WatchSet? watches) => store.Current.SystemMetadata(SystemMetadataEntry.ClusterId, watches) ?? "";
}
