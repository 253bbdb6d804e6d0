using Consul.Fast.Consensus.Core;

namespace Consul.Fast.Consensus.Node;

/// <summary>Snapshots taken locally, received from a leader, or restored by a user.</summary>
internal sealed partial class RaftLoop
{
    private BeginRestoreItem? _restore;
    private bool _restoring;
    private volatile int _restoreCount;

    /// <summary>The number of user restores that have replaced the state, even if they were rolled back. Thread safe.</summary>
    public int RestoreCount => _restoreCount;

    void IRaftInbox.OnSnapshot(InstallSnapshotRequest request, Stream state, IRaftReply reply) =>
        Post(new SnapshotItem(request, state, reply));

    private void OnSnapshotInstalled(SnapshotInstalledItem installed)
    {
        ((SnapshotItem)installed.Install.Token).Error = installed.Error;
        _core.OnSnapshotInstalled(_clock(), installed.Install, installed.Error is null);
    }

    private void OnSnapshotTaken(SnapshotTakenItem taken)
    {
        SnapshotMeta snapshot = taken.Snapshot;
        ulong keepFrom = _core.GetFirstRetained(_clock(), snapshot.Index, snapshot.Size, taken.TrailingLogs);
        if (keepFrom > _core.FirstIndex)
        {
            Log.Compacting(_parts.Logger, _core.FirstIndex, keepFrom - 1);
            _parts.Writer.TruncateHead(keepFrom - 1);
        }

        _core.OnSnapshotTaken(
            snapshot.Index, snapshot.Term, new ConfigurationPoint(snapshot.Configuration, snapshot.ConfigurationIndex), keepFrom);
    }

    private void BeginRestore(BeginRestoreItem item)
    {
        string? error = _core.CanRestore();
        if (_stop is not null) error = RaftErrors.Shutdown;
        if (error is not null)
        {
            item.Complete(new RestorePosition(null, error));
            return;
        }

        _restoring = true;
        _restore = item;
        _core.HoldCommitted();
        _pending.FailAbove(_core.CommitIndex, RaftErrors.SnapshotRestored);
    }

    /// <summary>
    /// Assigns the snapshot's log position once no write is in flight, because no entry can take a higher index after that.
    /// </summary>
    private void ContinueRestore()
    {
        if (_restore is not { } item || _core.HasWriteInFlight) return;
        _restore = null;
        ulong index = Math.Max(item.AtLeast, _core.LastIndex) + 1;
        item.Complete(new RestorePosition(new SnapshotPosition(index, _core.Term, _core.Latest), null));
    }

    /// <summary>A restore position is valid only while this server is the leader in the term in which it was assigned.</summary>
    private bool IsPositionValid(SnapshotPosition position) => _core.Role == RaftRole.Leader && _core.Term == position.Term;

    private void EndRestore(EndRestoreItem item)
    {
        if (item.Restored && !IsPositionValid(item.Position))
        {
            // The caller rolls back to the old state and then ends the restore again.
            item.Complete(false);
            return;
        }

        if (item.Restored) _core.OnSnapshotRestored(item.Position.Index, item.Position.Term);
        if (item.HasReplacedState) _restoreCount++;
        EndHold();
        item.Complete(true);
    }

    /// <summary>Fails a restore that has no position yet, on leadership loss or shutdown.</summary>
    private void AbandonRestore(string error)
    {
        if (_restore is not { } item) return;
        _restore = null;
        EndHold();
        item.Complete(new RestorePosition(null, error));
    }

    private void EndHold()
    {
        _restoring = false;
        _core.ReleaseCommitted();
    }
}
