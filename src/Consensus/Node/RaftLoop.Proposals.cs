using System.Runtime.InteropServices;
using Consul.Fast.Consensus.Core;

namespace Consul.Fast.Consensus.Node;

/// <summary>Proposals, leadership verification and graceful shutdown.</summary>
internal sealed partial class RaftLoop
{
    private StopItem? _stop;
    private TransferItem? _transfer;

    private bool HoldsProposals => _restoring || _core.IsTransferring;

    private void Propose(Proposal proposal)
    {
        // A hold may have ended earlier in this round, and this proposal must not overtake the held proposals.
        RetryParked();
        if (_stop is not null) Finish(proposal, RaftErrors.Shutdown);
        else if (_core.Role != RaftRole.Leader) Finish(proposal, RaftErrors.NotLeader);
        else if (HoldsProposals || !TryAppend(proposal)) _parked.Enqueue(proposal);
    }

    /// <summary>Appends or rejects a proposal. Returns false if the proposal must wait.</summary>
    private bool TryAppend(Proposal proposal)
    {
        // The command may be based on the state that was replaced or rolled back, and delete what the other one needs.
        if (proposal.Type == EntryType.Command && proposal.RestoreCount != _restoreCount)
        {
            Finish(proposal, RaftErrors.SnapshotRestored);
            return true;
        }

        TimeSpan now = _clock();
        ulong index = 0;
        if (proposal.Change is { } change)
        {
            ChangeOutcome outcome = _core.ChangeConfiguration(now, change, out index, out string? error);
            if (outcome == ChangeOutcome.Wait) return false;
            if (outcome == ChangeOutcome.Rejected)
            {
                Finish(proposal, error!);
                return true;
            }
        }
        else if (proposal.Chunks is { } chunks)
        {
            foreach (Chunk chunk in chunks) index = _core.Propose(now, proposal.Type, chunk.Data, chunk.Extensions);
        }
        else
        {
            index = _core.Propose(now, proposal.Type, proposal.Data);
        }

        _pending.Add(proposal, index, now);
        return true;
    }

    private bool HasParkedTurn() =>
        !HoldsProposals && _parked.Count > 0 && _core.Role == RaftRole.Leader &&
        (_parked.Peek().Change is null || _core.CanChangeConfiguration);

    /// <summary>
    /// Appends parked proposals. Membership changes wait for the previous change, and all proposals wait for a restore or a transfer.
    /// </summary>
    private void RetryParked()
    {
        if (HoldsProposals) return;
        for (int left = _parked.Count; left > 0; left--)
        {
            Proposal proposal = _parked.Dequeue();
            if (_core.Role != RaftRole.Leader) Finish(proposal, RaftErrors.NotLeader);
            else if (!TryAppend(proposal)) _parked.Enqueue(proposal);
        }
    }

    /// <summary>
    /// Starts one verification round for all requests that arrived together. A heartbeat sent for the first request alone would not be
    /// valid for the others.
    /// </summary>
    private void VerifyArrived(TimeSpan now)
    {
        if (_unverified.Count == 0) return;
        ulong round = _core.VerifyLeader(now);
        foreach (VerifyItem item in _unverified) item.Round = round;
        if (round == 0) VerifyItem.Complete(RaftErrors.NotLeader, CollectionsMarshal.AsSpan(_unverified));
        else _verifying.AddRange(_unverified);
        _unverified.Clear();
    }

    private void CompleteVerified()
    {
        int done = 0;
        while (done < _verifying.Count && _verifying[done].Round <= _core.VerifiedRound) done++;
        VerifyItem.Complete(error: null, CollectionsMarshal.AsSpan(_verifying)[..done]);
        _verifying.RemoveRange(0, done);
    }

    private void Transfer(TransferItem item)
    {
        // The previous transfer may have ended earlier in this round.
        CompleteTransfer();
        string? error = _restoring
            ? "cannot transfer leadership while a snapshot is being restored"
            : _core.TransferLeadership(_clock(), item.ServerId);
        if (error is not null) item.Complete(error);
        else _transfer = item;
    }

    /// <summary>
    /// Completes a finished transfer. It succeeded if this server is no longer the leader, regardless of which server is.
    /// </summary>
    private void CompleteTransfer()
    {
        if (_transfer is not { } item || _core.IsTransferring) return;
        _transfer = null;
        item.Complete(_core.Role == RaftRole.Leader ? _core.TransferError : null);
    }

    private void ContinueStop()
    {
        if (_stop is not { } stop || _core.Role == RaftRole.Shutdown) return;
        if (!stop.AtOnce && (_pending.Count > 0 || _core.HasWriteInFlight)) return;
        Shutdown();
    }

    private void Shutdown()
    {
        _core.Stop();
        CarryOut();
        FailEverything(RaftErrors.Shutdown);
        _bootstrap?.Complete(RaftErrors.Shutdown);
        _transfer?.Complete(RaftErrors.Shutdown);
        _stop?.Complete(true);
        _parts.StatusPublisher.Publish(_core);
    }

    private void FailEverything(string error)
    {
        _pending.FailAbove(0, error);
        // These requests are not in the log, so their callers may safely retry them on the next leader.
        string rejection = error == RaftErrors.Shutdown ? error : RaftErrors.NotLeader;
        while (_parked.TryDequeue(out Proposal? parked)) Finish(parked, rejection);
        VerifyItem.Complete(rejection, [.. _verifying, .. _unverified]);
        _verifying.Clear();
        _unverified.Clear();
        AbandonRestore(error);
    }

    /// <summary>Rejects an item that arrives after shutdown.</summary>
    private void Reject(LoopItem item)
    {
        switch (item)
        {
            case Proposal proposal:
                Finish(proposal, RaftErrors.Shutdown);
                break;
            case VerifyItem verify:
                VerifyItem.Complete(RaftErrors.Shutdown, verify);
                break;
            case CallItem<string?> call:
                call.Complete(RaftErrors.Shutdown);
                break;
            case BeginRestoreItem begin:
                begin.Complete(new RestorePosition(null, RaftErrors.Shutdown));
                break;
            case EndRestoreItem end:
                end.Complete(!end.Restored);
                break;
            case CallItem<bool> call:
                call.Complete(false);
                break;
            case RequestItem request:
                request.ReplyTo.Reply(CreateRejection(request.Request), RaftErrors.Shutdown);
                break;
            case SnapshotItem snapshot:
                snapshot.Error = RaftErrors.Shutdown;
                snapshot.Reply(CreateRejection(snapshot.Request));
                break;
            case SnapshotInstalledItem installed:
                OnSnapshotInstalled(installed);
                CarryOut();
                break;
        }
    }

    private RaftResponse CreateRejection(RaftRequest request) => request switch
    {
        VoteRequest => new VoteResponse(_core.Term, Granted: false),
        PreVoteRequest => new PreVoteResponse(_core.Term, Granted: false),
        TimeoutNowRequest => new TimeoutNowResponse(0),
        InstallSnapshotRequest => new InstallSnapshotResponse(_core.Term, Success: false),
        _ => new AppendResponse(_core.Term, _core.LastIndex, Success: false),
    };

    private void Finish(Proposal proposal, string error) => _finished.Add(proposal, new ProposalResult(0, null, error));
}
