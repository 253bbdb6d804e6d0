using Consul.Fast.Net.GoCompat;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Consensus.Node;

/// <summary>
/// Replaces the cluster's state with a user snapshot, on the leader. Followers receive it through InstallSnapshot, because their logs end
/// below its index. If the leader loses leadership during the restore, it rolls the restore back.
/// </summary>
internal sealed class UserRestore(RaftLoop loop, ApplyLoop apply, ISnapshotStore store, SnapshotLock turns, ILogger logger)
{
    /// <returns>Null on success, otherwise the error.</returns>
    public async ValueTask<string?> RunAsync(SnapshotMeta meta, Stream state, CancellationToken cancellation)
    {
        using IDisposable turn = await turns.EnterAsync(cancellation).ConfigureAwait(false);
        BeginRestoreItem begin = new(meta.Index);
        loop.Post(begin);
        RestorePosition begun = await begin.Task.ConfigureAwait(false);
        if (begun.Position is not { } position) return begun.Error;
        string? error = await ReplaceAsync(position, state).ConfigureAwait(false);
        if (error is null) Log.UserSnapshotRestored(logger, position.Index);
        else Log.UserRestoreFailed(logger, error);
        return error;
    }

    private async Task<string?> ReplaceAsync(SnapshotPosition position, Stream state)
    {
        StateReplacement replacement = new(apply, store, position);
        string? error = null;
        try
        {
            if (!await replacement.RunAsync(state, () => IsStillWantedAsync(position), CancellationToken.None).ConfigureAwait(false) ||
                !await EndAsync(position, replacement, restored: true).ConfigureAwait(false))
            {
                error = RaftErrors.LeadershipLost;
                await replacement.UndoAsync().ConfigureAwait(false);
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or InvalidDataException)
        {
            error = $"failed to restore snapshot: {GoErrors.Reason(e)}";
        }
        finally
        {
            // Also runs after an exception. No entries are applied until the old state has been restored.
            if (!replacement.IsDone || error is not null) await EndAsync(position, replacement, restored: false).ConfigureAwait(false);
        }

        return error;
    }

    private ValueTask<bool> IsStillWantedAsync(SnapshotPosition position)
    {
        ConfirmRestoreItem confirm = new(position);
        loop.Post(confirm);
        return new(confirm.Task);
    }

    private Task<bool> EndAsync(SnapshotPosition position, StateReplacement replacement, bool restored)
    {
        EndRestoreItem end = new(position, restored, replacement.HasReplacedState);
        loop.Post(end);
        return end.Task;
    }
}
