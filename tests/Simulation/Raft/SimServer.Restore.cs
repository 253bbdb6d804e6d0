using Consul.Fast.Consensus;
using Consul.Fast.Consensus.Core;

namespace Consul.Fast.Simulation.Tests.Raft;

/// <summary>Restores a user snapshot on the leader, and from there on all servers, the same way as the real node.</summary>
internal sealed partial class SimServer
{
    private UserRestore? _restore;
    private bool _restoring;

    /// <param name="state">The state to restore.</param>
    /// <param name="atLeast">The index of the user's snapshot. The restored snapshot gets a higher index.</param>
    public void RestoreState(byte[] state, ulong atLeast, Action<RequestOutcome> done) => Receive(() => EnterTurn(() =>
    {
        if (Core.CanRestore() is not null)
        {
            LeaveTurn();
            done(RequestOutcome.Rejected);
            return;
        }

        _restoring = true;
        _restore = new UserRestore(state, atLeast, done);
        Core.HoldCommitted();
        FailProposals(Core.CommitIndex);
        Pump();
    }));

    /// <summary>Picks the restore index once no write is in flight, because no entry can then take a higher index.</summary>
    private void ContinueRestore()
    {
        if (_restore is not { } restore || Core.HasWriteInFlight) return;
        _restore = null;
        ulong index = Math.Max(restore.AtLeast, Core.LastIndex) + 1;
        Position position = new(index, Core.Term, Core.Latest);
        After(Disturbance(20), () => Applier.RunInTurn(() => Replace(restore, position)));
    }

    private void Replace(UserRestore restore, Position position)
    {
        EarlierState before = Applier.Restore(restore.State, position.Index, position.Term, position.Configuration);
        IsReplacingState = true;
        // Reject reads until a quorum has the new state, because the next leader may still have the old state.
        RejectReads();
        After(Disturbance(5), () =>
        {
            if (!IsGood(position) || _writer.Faulty)
            {
                Undo(restore, before);
                return;
            }

            SnapshotMeta stored = Disk.ReplaceSnapshots(position.Index, position.Term, position.Configuration, restore.State);
            After(TimeSpan.FromMicroseconds(_cluster.DiskRandom.Below(3000)), () =>
            {
                if (IsGood(position))
                {
                    Finish(restore, position);
                    return;
                }

                Disk.Remove(stored);
                Undo(restore, before);
            });
        });
    }

    private void Finish(UserRestore restore, Position position)
    {
        Core.OnSnapshotRestored(position.Index, position.Term);
        EndHold();
        Pump();
        LeaveTurn();
        // Committing the next entry proves that a quorum has the restored snapshot.
        Append(EntryType.Barrier, [], outcome =>
        {
            restore.Done(outcome == RequestOutcome.Rejected ? RequestOutcome.Unknown : outcome);
            After(TimeSpan.Zero, () => MakeReady(position.Term));
        });
    }

    private void Undo(UserRestore restore, EarlierState before)
    {
        Applier.Revert(before);
        EndHold();
        Pump();
        LeaveTurn();
        restore.Done(RequestOutcome.Rejected);
        After(TimeSpan.Zero, () => MakeReady(Core.Term));
    }

    private bool IsGood(Position position) => Core.Role == RaftRole.Leader && Core.Term == position.Term;

    /// <summary>Aborts a restore when leadership is lost before the restore index is chosen.</summary>
    private void AbandonRestore()
    {
        if (_restore is not { } restore) return;
        _restore = null;
        EndHold();
        LeaveTurn();
        restore.Done(RequestOutcome.Rejected);
    }

    private void EndHold()
    {
        _restoring = false;
        IsReplacingState = false;
        Core.ReleaseCommitted();
    }

    private sealed record UserRestore(byte[] State, ulong AtLeast, Action<RequestOutcome> Done);

    private sealed record Position(ulong Index, ulong Term, ConfigurationPoint Configuration);
}
