using System.Globalization;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Daemon.Server.Leader;

/// <summary>
/// Commits the marker by which every server recognizes indexes from before a snapshot restore (see <see cref="IndexRollback"/>). The
/// restored state has a placeholder for it, so that the next leader commits the marker if the restoring leader fails first.
/// </summary>
internal sealed class RestoreMarker(StateStore store, CommandProposer commands) : ILeaderRoutine
{
    /// <summary>Creates the entry to append to a snapshot's state.</summary>
    public static SystemMetadataEntry CreatePlaceholder(ulong snapshotIndex) =>
        StateWithMetadata.CreateEntry(SystemMetadataEntry.LastRestore, snapshotIndex.ToString(CultureInfo.InvariantCulture));

    /// <returns>The error, or null.</returns>
    public async ValueTask<string?> CommitAsync(ulong snapshotIndex)
    {
        var marker = new SystemMetadataRequest { Op = SystemMetadataRequest.Upsert, Entry = CreatePlaceholder(snapshotIndex) };
        return ProposalError.Of(await commands.ProposeAsync(marker));
    }

    /// <inheritdoc/>
    public ValueTask<string?> StartAsync(CancellationToken leadership) =>
        store.Current.UnmarkedRestore is { } snapshotIndex ? CommitAsync(snapshotIndex) : default;

    /// <inheritdoc/>
    public ValueTask StopAsync() => default;
}
