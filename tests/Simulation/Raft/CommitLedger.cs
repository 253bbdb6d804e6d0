using Consul.Fast.Consensus;
using Consul.Fast.Consensus.Core;

namespace Consul.Fast.Simulation.Tests.Raft;

/// <summary>
/// Records every entry that any leader committed, across all servers and restarts. Checks that every server commits and applies exactly
/// these entries, and that every later leader has them.
/// </summary>
internal sealed class CommitLedger(SimCluster cluster)
{
    // The entry with log index i is at position i - 1.
    private readonly List<Line> _lines = [];
    private readonly Dictionary<ulong, string> _leaders = [];
    private readonly HashSet<ulong> _termsWithCommits = [];
    private readonly HashSet<ulong> _termsStarted = [1];

    /// <summary>Highest index that any leader has committed.</summary>
    public ulong CommitIndex => (ulong)_lines.Count;

    /// <summary>The number of terms that had a leader.</summary>
    public int Leaders => _leaders.Count;

    /// <summary>Raised when a server wins an election, before it has sent anything as the leader.</summary>
    public event Action<SimServer>? Elected;

    public bool HasCommitOf(ulong term) => _termsWithCommits.Contains(term);

    /// <summary>Returns true if the disk has every committed entry.</summary>
    public bool IsHeldBy(SimDisk disk) => CommitIndex == 0 || disk.Holds(CommitIndex, _lines[^1].Term);

    /// <summary>Checks that a term is won at most once, and that the leader has every entry committed in earlier terms.</summary>
    public void OnLeader(SimServer server)
    {
        ulong term = server.Core.Term;
        if (!_leaders.TryAdd(term, server.Id))
        {
            throw new InvariantException($"{server.Id} wins term {term}, which {_leaders[term]} has won before");
        }

        Elected?.Invoke(server);
        bool astray = !IsOfThis(server.Core.SnapshotIndex, server.Core.SnapshotTerm);
        for (ulong index = astray ? 1 : server.Core.SnapshotIndex + 1; index <= CommitIndex; index++)
        {
            Line line = _lines[(int)index - 1];
            // A user restore replaces everything committed up to its term.
            if (line.CommittedIn >= term || (astray && line.CommittedIn <= server.Core.SnapshotTerm)) continue;
            if (!server.Core.TryTermAt(index, out ulong held) || held != line.Term)
            {
                throw new InvariantException(
                    $"{server.Id} leads term {term} without entry {index} of term {line.Term}, committed in term {line.CommittedIn}");
            }
        }
    }

    /// <summary>
    /// Returns true if the snapshot's last index and term match the ledger. Only a user-restored snapshot can mismatch: until a later entry
    /// is committed, it exists only on the leader and is lost with that leader.
    /// </summary>
    public bool IsOfThis(ulong index, ulong term) => index == 0 || (index <= CommitIndex && _lines[(int)index - 1].Term == term);

    /// <summary>
    /// Checks that all servers apply the same entries, without gaps, and only entries that are committed and on their own disk.
    /// </summary>
    public void OnApply(SimServer server, LogEntry entry)
    {
        if (entry.Index != server.AppliedIndex + 1)
        {
            throw new InvariantException($"{server.Id} applies {entry.Index} after {server.AppliedIndex}");
        }

        if (entry.Index > CommitIndex) throw new InvariantException($"{server.Id} applies entry {entry.Index}, which nobody committed");
        Line line = _lines[(int)entry.Index - 1];
        if (line.Term != entry.Term)
        {
            throw new InvariantException($"{server.Id} applies entry {entry.Index} of term {entry.Term}, committed was one of {line.Term}");
        }

        line.Entry ??= entry;
        if (line.Entry.Type != entry.Type || !line.Entry.Data.Span.SequenceEqual(entry.Data.Span))
        {
            throw new InvariantException($"{server.Id} applies another entry {entry.Index} of term {entry.Term}");
        }

        if (!server.Disk.Holds(entry.Index, entry.Term))
        {
            throw new InvariantException($"{server.Id} applies entry {entry.Index}, which is not on its disk");
        }
    }

    /// <summary>Checks that applying the same log prefix produces the same state.</summary>
    public void OnState(SimServer server)
    {
        if (server.AppliedIndex == 0) return;
        Line line = _lines[(int)server.AppliedIndex - 1];
        line.State ??= server.Machine.State;
        if (line.State != server.Machine.State) throw new InvariantException($"{server.Id} has another state at {server.AppliedIndex}");
    }

    /// <summary>Checks that a restarted server still has the entries that it had committed. A user restore may replace them.</summary>
    public void OnStart(SimServer server)
    {
        if (server.Core.LastIndex >= server.Record.CommitIndex || cluster.Shape.Restores) return;
        throw new InvariantException(
            $"{server.Id} restarts with entries up to {server.Core.LastIndex}, but had committed {server.Record.CommitIndex}");
    }

    /// <summary>Checks the invariants after each step of a server.</summary>
    public void OnStep(SimServer server)
    {
        RaftCore core = server.Core;
        CheckSelf(server, core);
        CheckStaleReads(server, core);
        if (core.Term > server.Record.Term) CheckNewTerm(server, core);
        if (core.CommitIndex > server.Record.CommitIndex) OnCommit(server, core);
        else if (core.CommitIndex < server.Record.CommitIndex && IsOfThis(server.Record.SnapshotIndex, server.Record.SnapshotTerm)) throw new InvariantException($"{server.Id} takes back its commit index");
        server.Record.Take(core);
    }

    private static void CheckSelf(SimServer server, RaftCore core)
    {
        if (core.CommitIndex > core.DurableIndex) throw new InvariantException($"{server.Id} committed {core.CommitIndex}, durable {core.DurableIndex}");
        if (core.DurableIndex > core.LastIndex) throw new InvariantException($"{server.Id} durable {core.DurableIndex}, last {core.LastIndex}");
        if (server.AppliedIndex > core.CommitIndex && !server.IsReplacingState) throw new InvariantException($"{server.Id} applied {server.AppliedIndex}, committed {core.CommitIndex}");
        if (core.Term < server.Record.Term) throw new InvariantException($"{server.Id} went back to term {core.Term}");
        if (server.Disk.HardState.Term > core.Term) throw new InvariantException($"{server.Id} forgot term {server.Disk.HardState.Term}");
    }

    /// <summary>
    /// Checks that once a restarted server reports its state as complete, stale reads are at least as new as before the restart. A user
    /// restore may roll state back.
    /// </summary>
    private void CheckStaleReads(SimServer server, RaftCore core)
    {
        bool served = core.Witness is { } witness && server.AppliedIndex >= witness.Index;
        // A snapshot is restored into the FSM before it is persisted, and is rolled back if persisting fails.
        if (!served || server.IsReplacingState || server.HearsPast || cluster.Shape.Restores) return;
        if (server.AppliedIndex < server.Record.Shown)
        {
            throw new InvariantException($"{server.Id} shows {server.AppliedIndex} to stale reads, before it was {server.Record.Shown}");
        }

        server.Record.Shown = server.AppliedIndex;
    }

    /// <summary>Checks that every term was started by a candidate.</summary>
    private void CheckNewTerm(SimServer server, RaftCore core)
    {
        bool stands = core.HardState.VoteTerm == core.Term && core.HardState.VotedFor == server.Address;
        if (stands) _termsStarted.Add(core.Term);
        else if (!_termsStarted.Contains(core.Term)) throw new InvariantException($"{server.Id} is in term {core.Term}, which no candidate began");
    }

    private void OnCommit(SimServer server, RaftCore core)
    {
        // A user-restored snapshot is treated as committed locally, but commits cluster-wide only with the next entry.
        if (core.CommitIndex == core.SnapshotIndex && cluster.Shape.Restores && !IsOfThis(core.SnapshotIndex, core.SnapshotTerm)) return;
        ulong known = CommitIndex;
        for (ulong index = Math.Min(server.Record.CommitIndex, known) + 1; index <= core.CommitIndex; index++)
        {
            if (!core.TryTermAt(index, out ulong term))
            {
                if (index <= core.SnapshotIndex && index <= known) continue;
                if (index < core.SnapshotIndex && cluster.Shape.Restores)
                {
                    _lines.Add(new Line(0, server.Record.Term));
                    continue;
                }

                throw new InvariantException($"{server.Id} commits entry {index}, which it does not have");
            }

            if (index > known)
            {
                _lines.Add(new Line(term, server.Record.Term));
            }
            else if (_lines[(int)index - 1].Term == 0)
            {
                // A leader from before the restore learns late that this entry was committed in its term and then replaced.
                _lines[(int)index - 1] = new Line(term, server.Record.Term);
            }
            else if (_lines[(int)index - 1].Term != term && index > server.Record.CommitIndex)
            {
                throw new InvariantException($"{server.Id} commits entry {index} of term {term}, committed was one of {_lines[(int)index - 1].Term}");
            }
        }

        if (server.Record.Role == RaftRole.Leader) _termsWithCommits.Add(_lines[(int)core.CommitIndex - 1].Term);
        if (core.CommitIndex <= known) return;
        CheckRightToCommit(server, core);
        CheckLeases(server);
    }

    /// <summary>
    /// Checks that no deposed leader, running or paused, still has its lease when a later leader commits. A voter that has just restarted
    /// has forgotten the lease that it granted.
    /// </summary>
    private void CheckLeases(SimServer leader)
    {
        if (cluster.Servers.Any(server => cluster.Time.Now - server.StartedAt < cluster.Shape.Timings.Heartbeat)) return;
        foreach (SimServer other in cluster.Servers.Where(other => other.IsLeader && other.Core.Term < leader.Record.Term))
        {
            if (other.Clock.Now < other.Core.LeaseEnd) throw new InvariantException($"{leader.Id} commits during the lease of {other.Id}");
        }
    }

    /// <summary>
    /// Checks that a newly committed entry was committed by the leader of the entry's term, and is durable on a quorum of its voters.
    /// </summary>
    private void CheckRightToCommit(SimServer server, RaftCore core)
    {
        ulong index = core.CommitIndex;
        ulong term = _lines[(int)index - 1].Term;
        if (server.Record.Role != RaftRole.Leader) throw new InvariantException($"{server.Id} commits entry {index} and no leader did");
        if (term != server.Record.Term) throw new InvariantException($"{server.Id} commits entry {index} of term {term} by counting, in term {server.Record.Term}");
        int voters = 0;
        int holders = 0;
        foreach (RaftServer member in core.Latest.Configuration.Servers)
        {
            if (member.Suffrage != Suffrage.Voter) continue;
            voters++;
            if (HasStored(cluster.Find(member.Id)!)) holders++;
        }

        if (holders < (voters / 2) + 1)
        {
            throw new InvariantException($"{server.Id} commits entry {index} of term {term}, on the disks of {holders} of {voters} voters");
        }

        // The leader cannot know that a server has lost an entry since it acknowledged it.
        bool HasStored(SimServer other) => other.Disk.Holds(index, term) || (cluster.Shape.WipesDisks && index <= other.Record.LostIndex);
    }

    private sealed class Line(ulong term, ulong committedIn)
    {
        public ulong Term => term;

        /// <summary>The term of the leader that committed the entry.</summary>
        public ulong CommittedIn => committedIn;

        public LogEntry? Entry { get; set; }

        /// <summary>The FSM state after applying the entry, which must be the same on every server.</summary>
        public ulong? State { get; set; }
    }
}
