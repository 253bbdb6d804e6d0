using System.Globalization;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Daemon.Server.Leader;

/// <summary>
/// Commits the marker by which every server recognizes indexes from before a snapshot restore (see <see cref="IndexRollback"/>). The
/// restored state has a placeholder for it, so that the next leader commits the marker if the restoring leader fails first. A
/// recovery with <c>peers.json</c> leaves a placeholder too; see <see cref="ClusterState.LastRecoveryKey"/>.
/// </summary>
internal sealed class RestoreMarker(StateStore store, CommandProposer commands) : ILeaderRoutine
{
    /// <summary>Creates the entry to append to a snapshot's state.</summary>
    public static SystemMetadataEntry CreatePlaceholder(ulong snapshotIndex) =>
        StateWithMetadata.CreateEntry(SystemMetadataEntry.LastRestore, snapshotIndex.ToString(CultureInfo.InvariantCulture));

    /// <returns>The error, or null.</returns>
    public ValueTask<string?> CommitAsync(ulong snapshotIndex) => UpsertAsync(CreatePlaceholder(snapshotIndex));

    /// <inheritdoc/>
    public async ValueTask<string?> StartAsync(CancellationToken leadership)
    {
        if (store.Current.UnmarkedRestore is { } snapshotIndex && await CommitAsync(snapshotIndex) is { } error) return error;
        return store.Current.SystemMetadata(ClusterState.LastRecoveryKey, watches: null) is ""
            ? await UpsertAsync(new SystemMetadataEntry(ClusterState.LastRecoveryKey, Guid.NewGuid().ToString())) : null;
    }

    /// <inheritdoc/>
    public ValueTask StopAsync() => default;

    private async ValueTask<string?> UpsertAsync(SystemMetadataEntry entry) =>
        ProposalError.Describe(await commands.ProposeAsync(new SystemMetadataRequest { Op = SystemMetadataRequest.Upsert, Entry = entry }));
}
