using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Server.Forwarding;
using Consul.Fast.Daemon.Server.Leader;
using Consul.Fast.Daemon.Server.Replication;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Net.Tasks;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.ConfigEntries.Core;
using Consul.Fast.Storage.State;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Intentions;

/// <summary>
/// Migrates the intentions in the legacy table to config entries, once all servers in the datacenter support them. Secondary datacenters
/// wait until they have replicated the primary's entries. Intentions are read-only until the migration completes. Used only by the leader
/// loop.
/// </summary>
/// <param name="isKnownToAll">Whether all servers support intentions as config entries.</param>
/// <param name="token">Returns the token for RPCs to the primary datacenter.</param>
internal sealed class IntentionMigration(
    IServerContext server, CommandProposer commands, DatacenterCaller others, Func<bool> isKnownToAll, Func<string> token, ILogger logger,
    FirstReplicationGuard? guard = null) : ILeaderRoutine
{
    private static readonly TimeSpan s_retryInterval = TimeSpan.FromSeconds(5);

    private readonly BackgroundTask _task = new("intention migration", server.Time, logger);

    private ClusterState State => server.Store.Current;

    /// <inheritdoc/>
    public async ValueTask<string?> StartAsync(CancellationToken leadership)
    {
        if (!server.Acl.HasMesh || State.HasIntentionEntries(watches: null)) return null;
        // A new cluster has nothing to migrate. Finish synchronously, so that intentions can be created immediately.
        if (server.Acl.IsPrimary && isKnownToAll() && State.OldIntentions(watches: null).Value.Count == 0) return await FinishAsync();
        _task.Start([RunAsync], leadership);
        return null;
    }

    /// <inheritdoc/>
    public ValueTask StopAsync() => _task.StopAsync();

    private async Task RunAsync(CancellationToken leading)
    {
        while (!leading.IsCancellationRequested)
        {
            (bool isDone, string? error) = !isKnownToAll() ? (false, null)
                : server.Acl.IsPrimary ? await MigrateAsync(leading) : await FollowAsync(leading);
            if (isDone)
            {
                IntentionLog.Migrated(logger);
                return;
            }

            if (error is not null && !leading.IsCancellationRequested) IntentionLog.MigrationFailed(logger, error);
            await Task.Delay(s_retryInterval, server.Time, leading).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async ValueTask<(bool IsDone, string? Error)> MigrateAsync(CancellationToken leading)
    {
        foreach (ServiceIntentionsConfigEntry entry in IntentionList.GetEntries(State.OldIntentions(watches: null).Value))
        {
            if (leading.IsCancellationRequested) return (false, null);
            // Skip entries written by an earlier leader that did not finish the migration.
            if (State.ConfigEntry(ConfigEntryKinds.ServiceIntentions, entry.Name, watches: null).Value is not null) continue;
            var request = new ConfigEntryRequest { Op = ConfigEntryRequest.Upsert, Entry = entry };
            ProposalResult result = await commands.ProposeAsync(request);
            if (ProposalError.Describe(result) is { } error) return (false, error);
        }

        return await FinishAsync() is { } unfinished ? (false, unfinished) : (true, null);
    }

    /// <summary>Drops the legacy table only after every entry that replaces a legacy intention has been replicated.</summary>
    private async ValueTask<(bool IsDone, string? Error)> FollowAsync(CancellationToken leading)
    {
        var primary = new PrimaryReader(server, others, token, logger);
        RpcResult<IndexedIntentions> remote =
            await primary.ReadAsync(IntentionMethods.List, new IntentionListRequest { AllowStale = true, Cancellation = leading });
        if (remote.Error is { } error) return (false, error);
        if (remote.Value.DataOrigin != IndexedIntentions.FromEntries) return (false, null);
        HashSet<string> replicated = new(
            State.ConfigEntries(ConfigEntryKinds.ServiceIntentions, watches: null).Value.Select(static entry => entry.Name),
            StringComparer.OrdinalIgnoreCase);
        if (!(remote.Value.Intentions ?? []).All(intention => replicated.Contains(intention.DestinationName))) return (false, null);
        // The list omits the intentions that the token cannot read.
        IEnumerable<string> destinations = State.OldIntentions(watches: null).Value.Select(static intention => intention.DestinationName);
        foreach (string destination in destinations.Except(replicated, StringComparer.OrdinalIgnoreCase))
        {
            (IConfigEntry? entry, ReplicationError? unverified) =
                await ConfigEntryLookup.FindAsync(primary, ConfigEntryKinds.ServiceIntentions, destination, leading);
            if (entry is not null || unverified is not null) return (false, unverified?.Message);
        }

        IEnumerable<string> names = destinations.Distinct().Select(static name => GoText.Quote(name));
        if (guard is not null && await guard.PrepareAsync(FirstReplicationGuard.LegacyIntentions, names, leading) is { } unsaved)
            return (false, unsaved.Message);
        return await FinishAsync() is { } unfinished ? (false, unfinished) : (true, null);
    }

    /// <summary>Deletes the legacy intentions, which completes the migration.</summary>
    private async ValueTask<string?> FinishAsync() =>
        ProposalError.Describe(await commands.ProposeAsync(new IntentionRequest { Op = IntentionRequest.DeleteAll }));
}
