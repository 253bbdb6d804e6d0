using System.Runtime.InteropServices;
using Consul.Fast.Consensus.Core;
using Consul.Fast.Net;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Consensus.Node;

/// <summary>The components that the Raft loop delegates to.</summary>
/// <param name="OnFailed">Receives the exception that stops the loop.</param>
internal sealed record RaftLoopParts(
    LogWriter Writer,
    ApplyLoop Apply,
    SnapshotInstaller Installer,
    IRaftTransport Transport,
    LeadershipNotifier Notifier,
    StatusPublisher StatusPublisher,
    TimeProvider Time,
    RaftMetrics Metrics,
    ILogger Logger,
    Action<Exception> OnFailed);

/// <summary>The loop that owns the core. All inputs to the core and all of its outputs pass through this loop.</summary>
internal sealed partial class RaftLoop : SerialLoop, IRaftInbox, IDisposable
{
    private readonly RaftLoopParts _parts;
    private readonly RaftCore _core;
    private readonly RaftOutput _output;
    private readonly Func<TimeSpan> _clock;
    private readonly string _address;
    private readonly FinishedProposals _finished = new();
    private readonly PendingProposals _pending;
    private readonly Queue<Proposal> _parked = new();
    private readonly List<VerifyItem> _unverified = [];
    private readonly List<VerifyItem> _verifying = [];
    private readonly List<CommittedEntry> _committed = [];
    private readonly DeadlineTimer _timer;
    private readonly LogThrottle _blockedElections;
    private BootstrapItem? _bootstrap;
    private bool _isLeader;

    /// <param name="clock">Monotonic time since the node's epoch.</param>
    public RaftLoop(RaftLoopParts parts, RaftCore core, RaftOutput output, Func<TimeSpan> clock, string address)
    {
        _parts = parts;
        _core = core;
        _output = output;
        _clock = clock;
        _address = address;
        _pending = new PendingProposals(_finished);
        _timer = new DeadlineTimer(this, parts.Time);
        _blockedElections = LogThrottle.OncePer(TimeSpan.FromSeconds(30), parts.Time);
    }

    /// <summary>Requests a snapshot soon. Set once, before anything is posted.</summary>
    public Action? WantSnapshot { get; set; }

    /// <summary>Called when the loop has stopped.</summary>
    public void Dispose() => _timer.Dispose();

    ulong IRaftInbox.Term => _parts.StatusPublisher.Status.Term;

    string? IRaftInbox.CheckAddressee(string addressee, bool isFromLeader) => _core.Addressees.TryAccept(addressee, isFromLeader)
        ? null : $"this address now belongs to server {_core.ServerId}, not to {addressee}";

    void IRaftInbox.OnRequest(RaftRequest request, IRaftReply reply) => PostInline(new RequestItem(request, reply));

    void IRaftInbox.OnResponse(string peerId, string address, RaftRequest request, RaftResponse response) =>
        PostInline(new ResponseItem(peerId, address, request, response));

    void IRaftInbox.OnFailed(string peerId, RaftRequest request) => Post(new ResponseItem(peerId, "", request, null));

    protected override void Dispatch() => RaftThread.Post(this);

    protected override void Process(LoopItem item)
    {
        if (_core.Role == RaftRole.Shutdown)
        {
            Reject(item);
            return;
        }

        switch (item)
        {
            case Proposal proposal:
                Propose(proposal);
                break;
            case WriteSettled write:
                OnWriteSettled(write);
                break;
            case DeadlineItem:
                Tick();
                break;
            case VerifyItem verify:
                _unverified.Add(verify);
                break;
            case RequestItem request:
                OnRequest(request);
                break;
            case ResponseItem response:
                OnResponse(response);
                break;
            case SnapshotItem snapshot:
                _core.OnSnapshotRequest(_clock(), snapshot.Request, snapshot);
                break;
            case SnapshotInstalledItem installed:
                OnSnapshotInstalled(installed);
                break;
            case ConfirmRestoreItem confirm:
                confirm.Complete(IsPositionValid(confirm.Position));
                break;
            case SnapshotTakenItem taken:
                OnSnapshotTaken(taken);
                break;
            case BeginRestoreItem begin:
                BeginRestore(begin);
                break;
            case EndRestoreItem end:
                EndRestore(end);
                break;
            case BootstrapItem bootstrap:
                Bootstrap(bootstrap);
                break;
            case TransferItem transfer:
                Transfer(transfer);
                break;
            case DeclineLeadershipItem decline:
                _core.DeclineLeadership();
                decline.Complete(null);
                break;
            case ForceNewClusterItem force:
                force.Complete(_core.ForceNewCluster(_clock()));
                break;
            case StartItem:
                _core.Start(_clock());
                break;
            case StopItem stop:
                _stop = stop;
                break;
        }
    }

    protected override void EndRound()
    {
        TimeSpan now = _clock();
        _core.Epoch = _parts.Time.GetUtcNow().UtcDateTime - now;
        VerifyArrived(now);
        // One flush can unblock more work: a committed configuration allows the next change to start.
        do
        {
            RetryParked();
            _core.Flush(now);
            // A transfer ends the lease, which readers must see before the successor gets its request.
            _parts.StatusPublisher.LeaseEnd = _core.LeaseEnd;
            CarryOut();
        }
        while (HasParkedTurn());
        CompleteVerified();
        CompleteTransfer();
        ContinueRestore();
        ContinueStop();
        _parts.StatusPublisher.Publish(_core);
        HandToApply();
        if (_core.NextDeadline is { } deadline) _timer.Arm(now, deadline);
    }

    protected override IThreadPoolWorkItem? TakeDeferredWork()
    {
        // This may be the log writer's thread or a caller's thread, so other callers' continuations must not run on it.
        _finished.Dispatch();
        return null;
    }

    protected override void OnException(Exception exception)
    {
        Log.LoopFailed(_parts.Logger, exception);
        _parts.OnFailed(exception);
        Shutdown();
    }

    private void Tick()
    {
        TimeSpan now = _clock();
        _core.OnTickDelayed(now, _timer.Processed(now));
        _core.OnTick(now);
        _parts.Metrics.SampleContacts(_core, now);
    }

    private void CarryOut()
    {
        if (_output.IsEmpty) return;
        foreach (RaftNotice notice in _output.Notices) Publish(notice);
        ulong ledUpTo = Math.Min(_output.LedUpTo, _output.FirstCommitted + (ulong)_output.Committed.Count - 1);
        int led = _output.Committed.Count == 0 || ledUpTo < _output.FirstCommitted ? 0 : (int)(ledUpTo - _output.FirstCommitted + 1);
        TakeCommitted(0, led);
        foreach (RaftRole role in _output.Roles) OnRoleChanged(role);
        if (_output.WriteId != 0) _parts.Writer.Enqueue(_output);
        TakeCommitted(led, _output.Committed.Count);
        if (_output.Install is { } install) _parts.Installer.Begin(install);
        if (_output.WantSnapshot) WantSnapshot?.Invoke();
        if (_output.CancelInstall) _parts.Installer.Cancel();
        foreach ((object token, RaftResponse response) in _output.Replies)
            ((IRaftReply)token).Reply(response, response is TimeoutNowResponse { IsDeclined: true } ? RaftErrors.TransferDeclined : null);
        foreach (PeerRequest request in _output.Requests) _parts.Transport.Send(request);
        _output.Clear();
    }

    private void TakeCommitted(int start, int end)
    {
        for (int i = start; i < end; i++)
        {
            ulong index = _output.FirstCommitted + (ulong)i;
            Proposal? proposal = _pending.TakeCommitted(index);
            if (proposal is not null) _parts.Metrics.CommitTime.Record((_clock() - proposal.Appended).TotalMilliseconds);
            _committed.Add(new CommittedEntry(index, _output.Committed[i], proposal));
        }
    }

    private void HandToApply()
    {
        if (_committed.Count == 0) return;
        _parts.Metrics.CommitNumLogs.Record(_committed.Count);
        _parts.Apply.Enqueue(CollectionsMarshal.AsSpan(_committed));
        _committed.Clear();
    }

    private void OnWriteSettled(WriteSettled write)
    {
        _bootstrap?.Complete(write.Error is null ? null : $"failed to bootstrap: {write.Error}");
        _bootstrap = null;
        if (write.Error is null)
        {
            _core.OnWritten(_clock(), write.Id);
            return;
        }

        _core.OnWriteFailed(_clock(), write.Generation);
        _pending.FailAbove(_core.DurableIndex, $"failed to commit log: {write.Error}");
    }

    private void OnRoleChanged(RaftRole role)
    {
        bool isLeader = role == RaftRole.Leader;
        _parts.Metrics.EnterRole(role);
        _parts.Writer.IsLeader = isLeader;
        switch (role)
        {
            case RaftRole.Leader:
                Log.EnteringLeader(_parts.Logger, _address, _core.Term);
                break;
            case RaftRole.Candidate:
                Log.EnteringCandidate(_parts.Logger, _address, _core.Term);
                break;
            case RaftRole.Follower:
                Log.EnteringFollower(_parts.Logger, _address, _core.Leader);
                break;
        }

        if (isLeader == _isLeader) return;
        _isLeader = isLeader;
        if (!isLeader) FailEverything(role == RaftRole.Shutdown ? RaftErrors.Shutdown : RaftErrors.LeadershipLost);
        // Listeners may read the status, so publish it first.
        _parts.StatusPublisher.Publish(_core);
        _parts.Notifier.Notify(isLeader);
    }

    private void Publish(RaftNotice notice)
    {
        switch (notice.Kind)
        {
            case RaftNoticeKind.HeartbeatTimeout:
                _parts.Metrics.HeartbeatTimeout.Record(1);
                Log.HeartbeatTimeout(_parts.Logger, notice.Subject);
                break;
            case RaftNoticeKind.ElectionTimeout:
                Log.ElectionTimeout(_parts.Logger);
                break;
            case RaftNoticeKind.ElectionBlocked when _blockedElections.ShouldLog():
                Log.ElectionBlocked(_parts.Logger, notice.Subject);
                break;
            case RaftNoticeKind.ElectionWon:
                Log.ElectionWon(_parts.Logger, notice.Number);
                break;
            case RaftNoticeKind.QuorumLost:
                Log.QuorumLost(_parts.Logger);
                break;
            case RaftNoticeKind.DiskHangs:
                Log.DiskHangs(_parts.Logger);
                break;
            case RaftNoticeKind.DiskSlow:
                Log.DiskSlow(_parts.Logger, notice.Number);
                break;
            case RaftNoticeKind.ReplicationBlocked:
                Log.ReplicationBlocked(_parts.Logger);
                break;
            case RaftNoticeKind.PeerAdded:
                Log.PeerAdded(_parts.Logger, notice.Subject);
                break;
            case RaftNoticeKind.PeerRemoved:
                Log.PeerRemoved(_parts.Logger, notice.Subject, notice.Number);
                break;
            case RaftNoticeKind.Diverged:
                Log.Diverged(_parts.Logger, notice.Subject);
                break;
        }
    }

    private void OnRequest(RequestItem item)
    {
        TimeSpan now = _clock();
        switch (item.Request)
        {
            case AppendRequest append:
                _core.OnAppendRequest(now, append, item.ReplyTo);
                break;
            case VoteRequest vote:
                _core.OnVoteRequest(now, vote, item.ReplyTo);
                break;
            case PreVoteRequest vote:
                _core.OnPreVoteRequest(now, vote, item.ReplyTo);
                break;
            case TimeoutNowRequest handOver:
                _core.OnTimeoutNow(now, handOver, item.ReplyTo);
                break;
            default:
                throw new ArgumentException($"{item.Request.GetType().Name} is not delivered as a request");
        }
    }

    private void OnResponse(ResponseItem item)
    {
        if (item.Response is { } response) _core.OnResponse(_clock(), item.PeerId, item.Address, item.Request, response);
        else _core.OnRequestFailed(_clock(), item.PeerId, item.Request);
    }

    private void Bootstrap(BootstrapItem item)
    {
        if (!_core.TryBootstrap(_clock(), item.Configuration))
        {
            item.Complete("bootstrap only works on new clusters");
            return;
        }

        Log.Bootstrapped(_parts.Logger, Describe(item.Configuration));
        _bootstrap = item;
    }

    public static string Describe(ClusterConfiguration configuration) =>
        "[" + string.Join(", ", configuration.Servers.Select(s => $"{{Suffrage:{s.Suffrage} ID:{s.Id} Address:{s.Address}}}")) + "]";
}

/// <summary>Starts the Raft core.</summary>
internal sealed class StartItem : LoopItem;
