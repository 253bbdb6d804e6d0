using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Compatibility;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Server.Leader;
using Consul.Fast.Daemon.Server.Restore;
using Consul.Fast.Net;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Snapshots;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.State.Downgrade;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Services;

/// <summary>
/// Saves and restores snapshots. Memory use is bounded, and a snapshot is verified before it is sent or restored. Thread safe.
/// </summary>
/// <param name="snapshots">Raft's snapshot store.</param>
/// <param name="temporaryDirectory">An existing directory with enough space for the state of a snapshot being restored.</param>
/// <param name="reestablishLeadership">
/// Re-establishes leadership, so that the timers match the restored state. Returns an error message or null.
/// </param>
/// <param name="adopt">Rewrites the state of another cluster's snapshot to belong to this cluster. Null if no rewrite is needed.</param>
/// <param name="readiness">Records a restore in progress, so that its state is not read.</param>
internal sealed class SnapshotService(
    IServerContext server,
    LeaderGate gate,
    StateLevelGate levels,
    ISnapshotStore snapshots,
    string temporaryDirectory,
    Func<CancellationToken, ValueTask<string?>> reestablishLeadership,
    ILogger logger,
    Func<Stream, Stream>? adopt = null,
    ServerReadiness? readiness = null) : ISnapshots, IDisposable
{
    private readonly SemaphoreSlim _restoring = new(1, 1);
    private readonly WorkQueue _reads = new("snapshot-verify");
    private readonly ServerReadiness _readiness = readiness ?? new();

    private const string SaveFailed = "Raft error when taking snapshot: ";
    private const string RestoreFailed = "Raft error when restoring snapshot: ";

    public async ValueTask<RpcResult<Stream>> SaveAsync(DcSpecificRequest request)
    {
        if (!request.AllowStale && await gate.ConfirmAsync(request.Cancellation) is { } unconfirmed)
            return RpcResult<Stream>.Fail(unconfirmed);
        (SnapshotMeta? snapshot, string? error) = await server.Consensus.SnapshotAsync(request.Cancellation);
        if (snapshot is null) return RpcResult<Stream>.Fail(SaveFailed + error);
        (PackingStream? archive, string? problem) = await PackAsync(snapshot);
        return archive is null ? RpcResult<Stream>.Fail(problem!) : RpcResult<Stream>.Ok(archive, gate.Meta(snapshot.Index));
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
        catch (SnapshotFileException ex)
        {
            ServerLog.SnapshotRestoreFailed(logger, ex);
            return RpcResult<IReadOnlyList<string>>.Fail(ex.Message);
        }

        using (read)
        {
            // Serialize restores, because a second restore would abort this restore's marker.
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

    /// <summary>Opens a snapshot as an archive stream, or returns an error.</summary>
    private async Task<(PackingStream? Archive, string? Error)> PackAsync(SnapshotMeta snapshot)
    {
        string step = "failed to open snapshot: ";
        Stream? state = null;
        try
        {
            state = new ArchivedState(snapshots.Open(snapshot));
            await using var trial = new ArchivedState(snapshots.Open(snapshot));
            step = PackingStream.Failed;
            // Read the snapshot through once, because the archive starts with its size, and a later error could not be reported.
            await _reads.RunAsync(() => trial.CopyTo(Stream.Null));
            return (new PackingStream(snapshot with { Size = trial.BytesRead }, state, logger), null);
        }
        catch (Exception ex) when (ex is IOException or UnauthorizedAccessException or InvalidDataException)
        {
            if (state is not null) await state.DisposeAsync();
            ServerLog.SnapshotSaveFailed(logger, ex);
            return (null, step + GoErrors.Reason(ex));
        }
    }

    private async ValueTask<RpcResult<IReadOnlyList<string>>> InstallAsync(ReadSnapshot read, CancellationToken cancellation)
    {
        int levelBefore = levels.Level;
        List<string> omissions = [];
        var peerings = new RestoredPeerings();
        RpcResult<int> level = await RequireLevelAsync(read.State, peerings, omissions);
        if (level.Error is { } rejection) return RpcResult<IReadOnlyList<string>>.Fail(rejection);
        bool pausesPeerings = level.Value >= ClusterPeering.Level && peerings.AreForeignTo(server.Store.Current);
        read.State.Position = 0;
        var compatibility = new SnapshotCompatibility();
        await using var state = new DowngradedState(read.State, level.Value, compatibility.Observe);
        // The level and the fences outlast a restore. They are read while Raft installs the state, when no other write can change them.
        await using var leveled = new StateWithMetadata(
            state, StateWithMetadata.CreateLevelEntries(() => levels.Level),
            output => server.Store.WriteResults.WriteFences(output, state.ResultClock));
        await using var complete = new StateWithMetadata(leveled,
        [
            RestoreMarker.CreatePlaceholder(read.Meta.Index),
            StateWithMetadata.CreateEntry(
                SystemMetadataEntry.OlderServers, OlderServers.Read(server.Store.Current).WithThisRelease().Format()),
            .. pausesPeerings ? [RestoredPeerings.CreatePause(read.Meta.Index)] : (SystemMetadataEntry[])[],
        ]);
        object lineage = server.Store.Current.Lineage;
        string? error, failure = null;
        try
        {
            error = await ReplaceStateAsync();
        }
        finally
        {
            // The leader routines belong to one lineage, which a restore replaces even if it is then rolled back.
            if (server.Store.Current.Lineage != lineage) failure = await reestablishLeadership(cancellation);
        }

        if ((error ?? failure) is { } first) return RpcResult<IReadOnlyList<string>>.Fail(first);
        return RpcResult<IReadOnlyList<string>>.Ok(
            levels.Level > levelBefore ? [.. ListWarnings(), StateFeature.DescribeRaise(levels.Level)] : ListWarnings());

        async ValueTask<string?> ReplaceStateAsync()
        {
            _readiness.IsRestoring = true;
            try
            {
                // Raft would append a write that is already authorized to the restored state.
                if (server.WriteOrder is { } order) await order.DrainAsync();
                if (await server.Consensus.RestoreAsync(read.Meta, adopt?.Invoke(complete) ?? complete, cancellation) is { } unrestored)
                    return RestoreFailed + unrestored;
                foreach (string warning in ListWarnings()) SnapshotLog.RestoreWarning(logger, warning);
                ServerLog.SnapshotRestored(logger, read.Meta.Id, read.Meta.Index);
                // The marker's commit proves that a quorum has the restored state. It is needed even if the caller has cancelled.
                return await new RestoreMarker(server.Store, new CommandProposer(server.Consensus)).CommitAsync(read.Meta.Index);
            }
            finally
            {
                _readiness.IsRestoring = false;
            }
        }

        IReadOnlyList<string> ListWarnings()
        {
            List<string> warnings = [.. omissions, .. state.Warnings, .. compatibility.Findings];
            if (compatibility.UsesPeering && !server.Config.Connect.PeeringEnabled) warnings.Add(SnapshotCompatibility.PeeringDisabled);
            if (pausesPeerings) warnings.Add(peerings.Warning);
            if (KvLimits.DescribeShortage(server.KvQuota.Measure(server.Store.Current), server.KvQuota.Limit) is { } shortage)
                warnings.Add(shortage);
            return warnings;
        }
    }

    /// <summary>Raises the cluster's state level to that of a snapshot's content, as for any other write.</summary>
    /// <param name="omissions">Receives the reason that Consul's peerings are left out.</param>
    /// <returns>The level to convert the state to, which is lower if the level is not raised for describing fields or peerings.</returns>
    private async ValueTask<RpcResult<int>> RequireLevelAsync(Stream state, RestoredPeerings peerings, List<string> omissions)
    {
        SnapshotLevel content;
        int limit = StateFeature.SupportedLevel;
        try
        {
            if (await _reads.RunAsync(() => RestoreMemory.Check(state, server.Store.Current, MemoryBudget.Process)) is { } shortage)
                return RpcResult<int>.Fail(shortage);
            var compatibility = new SnapshotCompatibility();
            Action<object> observe = compatibility.Observe;
            content = await _reads.RunAsync(() => SnapshotLevel.Measure(state, limit, observe + peerings.Observe));
            if (compatibility.MayOmitPeerings(content)
                && (await levels.DecideAsync(new LevelRequest(ClusterPeering.Feature))).Error is { } reason)
            {
                if (!RpcErrors.IsStateLevel(reason, ClusterPeering.FeatureName)) return RpcResult<int>.Fail(reason);
                omissions.Add(SnapshotCompatibility.DescribeOmittedPeerings(reason));
                (limit, state.Position) = (SnapshotCompatibility.LevelWithoutPeerings, 0);
                content = await _reads.RunAsync(() => SnapshotLevel.Measure(state, limit));
            }
        }
        catch (Exception ex) when (ex is IOException or InvalidDataException)
        {
            ServerLog.SnapshotRestoreFailed(logger, ex);
            return RpcResult<int>.Fail($"{RestoreFailed}failed to restore snapshot: {GoErrors.Reason(ex)}");
        }

        // Converting the state to a lower level would also rewrite the content that older servers stored, so all of it needs the level.
        bool isStoredAsIs = content.Highest.IsStoredByOlderServers;
        StateFeature required = content.Required with { IsStoredByOlderServers = isStoredAsIs };
        LevelDecision decision = await levels.DecideAsync(new LevelRequest(content.Replicated, IsReplicated: true));
        if (decision.Error is null)
            decision = await levels.DecideAsync(new LevelRequest(required, isStoredAsIs ? default : content.Highest));
        string? error = decision.RaiseFor is { } feature ? (await levels.RaiseAsync(feature, RaiseCause.Restore)).Error : decision.Error;
        if (error is not null) return RpcResult<int>.Fail(error);
        return RpcResult<int>.Ok(isStoredAsIs || content.Highest.Level <= decision.Level ? limit : decision.Level);
    }
}
