using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Net;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Snapshots;
using Consul.Fast.Storage.State.Downgrade;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Services;

/// <summary>
/// Saves the state to archives and restores it from them. Memory stays bounded, and nothing is sent or restored before
/// it is known to be whole. Thread safe.
/// </summary>
/// <param name="snapshots">Where Raft puts the snapshots it takes.</param>
/// <param name="temporaryDirectory">Must exist and have room for the state of an archive that is restored.</param>
/// <param name="retakeLeadership">Runs the leader's take-over again, so that timers match a restored state; an error text or null.</param>
/// <param name="adopt">Makes the state of another cluster that of this one; null where there is nothing to change.</param>
internal sealed class SnapshotService(
    IServerContext server,
    LeaderGate gate,
    ISnapshotStore snapshots,
    string temporaryDirectory,
    Func<CancellationToken, ValueTask<string?>> retakeLeadership,
    ILogger logger,
    Func<Stream, Stream>? adopt = null) : ISnapshots, IDisposable
{
    private readonly SemaphoreSlim _restoring = new(1, 1);
    private readonly WorkQueue _reads = new("snapshot-verify");
    private volatile bool _replacing;

    private const string SaveFailed = "Raft error when taking snapshot: ";
    private const string RestoreFailed = "Raft error when restoring snapshot: ";

    /// <summary>
    /// True while the state is a restored one that a majority does not have yet: it could still be lost with this leader, so it
    /// cannot be read.
    /// </summary>
    public bool IsReplacing => _replacing;

    public async ValueTask<RpcResult<Stream>> SaveAsync(DcSpecificRequest request)
    {
        if (!request.AllowStale && await gate.ConfirmAsync(request.Cancellation) is { } unconfirmed)
            return RpcResult<Stream>.Fail(unconfirmed);
        (SnapshotMeta? snapshot, string? error) = await server.Consensus.SnapshotAsync(request.Cancellation);
        // After a change of the servers Raft takes none before the next entry, which a quiet cluster is slow to write.
        if (error?.StartsWith("cannot take snapshot now", StringComparison.Ordinal) == true
            && ProposalError.Of(await server.Consensus.BarrierAsync(request.Cancellation)) is null)
        {
            (snapshot, error) = await server.Consensus.SnapshotAsync(request.Cancellation);
        }

        if (snapshot is null) return RpcResult<Stream>.Fail(SaveFailed + error);
        (PackingStream? archive, string? fault) = await PackAsync(snapshot);
        return archive is null ? RpcResult<Stream>.Fail(fault!) : RpcResult<Stream>.Ok(archive, gate.Meta(snapshot.Index));
    }

    public async ValueTask<RpcResult<IReadOnlyList<string>>> RestoreAsync(DcSpecificRequest request, Stream archive)
    {
        if (request.AllowStale) return RpcResult<IReadOnlyList<string>>.Fail("stale not allowed for restore");
        ReadSnapshot read;
        try
        {
            read = await SnapshotArchive.ReadAsync(archive, temporaryDirectory, request.Cancellation);
        }
        catch (InvalidDataException damage)
        {
            return RpcResult<IReadOnlyList<string>>.Fail(damage.Message);
        }
        catch (SnapshotFileException fault)
        {
            ServerLog.SnapshotRestoreFailed(logger, fault);
            return RpcResult<IReadOnlyList<string>>.Fail(fault.Message);
        }

        using (read)
        {
            // The next restore would abort the restore marker of this one.
            await _restoring.WaitAsync(request.Cancellation);
            try
            {
                return await InstallAsync(read, request.Cancellation);
            }
            finally
            {
                _restoring.Release();
            }
        }
    }

    public void Dispose() => _restoring.Dispose();

    /// <summary>The archive of a snapshot, or what went wrong.</summary>
    private async Task<(PackingStream? Archive, string? Fault)> PackAsync(SnapshotMeta snapshot)
    {
        string step = "failed to open snapshot: ";
        Stream? state = null;
        try
        {
            state = snapshots.Open(snapshot);
            await using Stream trial = snapshots.Open(snapshot);
            step = PackingStream.Failed;
            // Damage can be answered with an error only before the first byte is sent.
            await _reads.RunAsync(() => trial.CopyTo(Stream.Null));
            return (new PackingStream(snapshot, state, logger), null);
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException or InvalidDataException)
        {
            if (state is not null) await state.DisposeAsync();
            ServerLog.SnapshotSaveFailed(logger, fault);
            return (null, step + FileErrorText.Of(fault));
        }
    }

    private async ValueTask<RpcResult<IReadOnlyList<string>>> InstallAsync(ReadSnapshot read, CancellationToken cancellation)
    {
        await using var state = new DowngradedState(read.State);
        _replacing = true;
        try
        {
            if (await server.Consensus.RestoreAsync(read.Meta, adopt?.Invoke(state) ?? state, cancellation) is { } error)
                return RpcResult<IReadOnlyList<string>>.Fail(RestoreFailed + error);
            foreach (string warning in state.Warnings) SnapshotLog.Downgraded(logger, warning);
            ServerLog.SnapshotRestored(logger, read.Meta.Id, read.Meta.Index);
            // Whether the caller still waits or not, what is restored has to be settled.
            if (await RecordRestoreAsync() is { } unsettled) return RpcResult<IReadOnlyList<string>>.Fail(unsettled);
        }
        finally
        {
            _replacing = false;
        }

        return await retakeLeadership(cancellation) is { } fault
            ? RpcResult<IReadOnlyList<string>>.Fail(fault)
            : RpcResult<IReadOnlyList<string>>.Ok(state.Warnings);
    }

    /// <summary>
    /// Commits the marker by which every server recognizes indexes from before the restore (see <see cref="IndexRollback"/>). The commit
    /// also proves that a quorum has the restored state.
    /// </summary>
    private async ValueTask<string?> RecordRestoreAsync()
    {
        var marker = new SystemMetadataRequest
        {
            Op = SystemMetadataRequest.Upsert,
            Entry = new SystemMetadataEntry(SystemMetadataEntry.LastRestore, ""),
        };
        return ProposalError.Of(await new CommandProposer(server.Consensus).ProposeAsync(marker));
    }
}
