using Consul.Fast.Consensus;

namespace Consul.Fast.Simulation.Tests.Raft;

/// <summary>The outcome of a client request.</summary>
internal enum RequestOutcome
{
    /// <summary>The request had no effect and never will.</summary>
    Rejected,

    /// <summary>The request may have taken effect, or may still take effect.</summary>
    Unknown,

    Done,

    /// <summary>A compare-and-set found a different value.</summary>
    Mismatched,
}

/// <summary>Handles proposals, consistent reads and other requests the same way as the real node.</summary>
internal sealed partial class SimServer
{
    private readonly Dictionary<ulong, Action<RequestOutcome>> _proposals = [];
    private readonly List<PendingRead> _reads = [];

    /// <summary>The send time of the newest request that each peer accepted.</summary>
    private readonly Dictionary<string, TimeSpan> _accepted = [];
    private bool _ready;

    /// <summary>Bootstraps the initial configuration, which must include this server.</summary>
    public void Bootstrap(ClusterConfiguration configuration) => Step((core, now) => core.TryBootstrap(now, configuration));

    public void Propose(SimCommand command, Action<RequestOutcome> done) =>
        Receive(() => Append(EntryType.Command, command.Encode(), done));

    /// <summary>Performs a consistent read, which verifies leadership with a quorum after the read arrives.</summary>
    public void Read(int register, Action<RequestOutcome, ulong> done) => Receive(() =>
    {
        ulong round = _ready ? Core.VerifyLeader(Clock.Now) : 0;
        if (round == 0)
        {
            done(RequestOutcome.Rejected, 0);
            return;
        }

        _reads.Add(new PendingRead(round, Clock.Now, register, done));
        Pump();
    });

    public void OnAccepted(string peerId, TimeSpan sentAt)
    {
        if (sentAt > _accepted.GetValueOrDefault(peerId)) _accepted[peerId] = sentAt;
    }

    /// <summary>Requests a configuration change. Silently ignored if a change is not currently possible.</summary>
    public void Change(ConfigurationChange change) =>
        Step((core, now) =>
        {
            if (!_restoring) core.ChangeConfiguration(now, change, out _, out _);
        });

    /// <summary>Requests a leadership transfer to the target, or to any server if the target is null.</summary>
    public void HandOver(string? target) =>
        Step((core, now) =>
        {
            if (!_restoring) core.TransferLeadership(now, target);
        });

    private void Append(EntryType type, byte[] data, Action<RequestOutcome> done)
    {
        // During a restore or a transfer, a real server queues proposals instead of rejecting them.
        ulong index = _restoring ? 0 : Core.Propose(Clock.Now, type, data);
        if (index == 0)
        {
            done(RequestOutcome.Rejected);
            return;
        }

        _proposals[index] = done;
        Pump();
    }

    private Action<bool>? TakeWaiter(ulong index) => _proposals.Remove(index, out Action<RequestOutcome>? done)
        ? applied => done(applied ? RequestOutcome.Done : RequestOutcome.Mismatched)
        : null;

    private void OnRole(RaftRole role)
    {
        _ready = false;
        if (role == RaftRole.Leader)
        {
            if (_cluster.IsChecked) _cluster.Ledger.OnLeader(this);
            After(TimeSpan.Zero, () => MakeReady(Core.Term));
            return;
        }

        FailProposals(0);
        RejectReads();
        AbandonRestore();
    }

    /// <summary>Appends a barrier. A new leader serves reads only after applying all entries from earlier terms.</summary>
    private void MakeReady(ulong term)
    {
        if (!IsLeader || Core.Term != term) return;
        Append(EntryType.Barrier, [], outcome =>
        {
            if (outcome == RequestOutcome.Done) _ready = IsLeader && Core.Term == term;
            else After(TimeSpan.FromMilliseconds(100), () => MakeReady(term));
        });
    }

    private void RejectReads()
    {
        _ready = false;
        foreach (PendingRead read in _reads) read.Done(RequestOutcome.Rejected, 0);
        _reads.Clear();
    }

    private void CompleteVerified()
    {
        while (_reads.Count > 0 && _reads[0].Round <= Core.VerifiedRound)
        {
            PendingRead read = _reads[0];
            _reads.RemoveAt(0);
            CheckConfirmed(read);
            read.Done(RequestOutcome.Done, Machine[read.Register]);
        }
    }

    private void CheckConfirmed(PendingRead read)
    {
        string[] voters = [.. Core.Latest.Configuration.Servers.Where(server => server.Suffrage == Suffrage.Voter).Select(server => server.Id)];
        int requestCount = voters.Count(id => id == Id || (_accepted.TryGetValue(id, out TimeSpan sentAt) && sentAt >= read.RequestedAt));
        if (requestCount <= voters.Length / 2)
            throw new InvariantException($"{Id} answers a read that {requestCount} of {voters.Length} voters have confirmed since it came");
    }

    private void FailProposals(ulong above)
    {
        foreach (ulong index in _proposals.Keys.Where(i => i > above).Order().ToArray())
        {
            _proposals.Remove(index, out Action<RequestOutcome>? done);
            done!(RequestOutcome.Unknown);
        }
    }

    private void ForgetRequests()
    {
        _proposals.Clear();
        _reads.Clear();
        _accepted.Clear();
        _ready = false;
    }

    private readonly record struct PendingRead(ulong Round, TimeSpan RequestedAt, int Register, Action<RequestOutcome, ulong> Done);
}
