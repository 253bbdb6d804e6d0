using Consul.Fast.Consensus;
using Consul.Fast.Consensus.Core;

namespace Consul.Fast.Simulation.Tests.Raft;

/// <summary>Checks the output of a Raft core as it is emitted.</summary>
internal sealed class OutputChecks(SimCluster cluster)
{
    private readonly Dictionary<(ulong Index, ulong Term), (LogEntry Entry, ulong PrevTerm)> _entries = [];
    private readonly Dictionary<(string Server, ulong Term), string> _votes = [];

    public void OnOutput(SimServer server, RaftOutput output)
    {
        CheckEntries(server, output.Entries);
        foreach (PeerReply reply in output.Replies) CheckReply(server, (SimCall)reply.Token, reply.Response);
        foreach (PeerRequest request in output.Requests)
        {
            // A pre-vote request carries a term that may never start.
            if (request.Request is not PreVoteRequest) CheckTerm(server, request.Request.Term);
            if (request.Request is TimeoutNowRequest) CheckHandOver(server, request.Peer.Id);
            if (request.Request is VoteRequest vote) CheckVote(server, vote.Term, vote.Candidate);
        }
    }

    /// <summary>Checks that an installed snapshot is ahead of the state it replaces.</summary>
    public void OnRestore(SimServer server, ulong index)
    {
        bool astray = !cluster.Ledger.IsOfThis(server.Core.SnapshotIndex, server.Core.SnapshotTerm);
        if (index <= server.AppliedIndex && !astray) throw new InvariantException($"{server.Id} goes back to a snapshot of {index}, applied is {server.AppliedIndex}");
    }

    /// <summary>
    /// Forgets a leader's non-durable entries. A single-server leader may reuse their indexes, because no other server saw them.
    /// </summary>
    public void OnWriteFailed(SimServer server)
    {
        if (!server.IsLeader) return;
        for (ulong index = server.Core.DurableIndex + 1; index <= server.Record.LastIndex; index++) _entries.Remove((index, server.Core.Term));
    }

    /// <summary>Forgets the votes of a server that has lost its disk, as the server itself does.</summary>
    public void OnDiskLost(SimServer server)
    {
        foreach ((string, ulong) vote in _votes.Keys.Where(key => key.Server == server.Id).ToArray()) _votes.Remove(vote);
    }

    private void CheckEntries(SimServer server, List<LogEntry> entries)
    {
        ulong prevTerm = 0;
        ulong prevIndex = 0;
        foreach (LogEntry entry in entries)
        {
            // The entry may be replaced within the same output, in which case the log's previous entry is not the one it was appended to.
            if (prevIndex + 1 != entry.Index && !server.Core.TryTermAt(entry.Index - 1, out prevTerm)) prevTerm = 0;
            if (entry.Index == 1) prevTerm = 0;
            OnAppend(server, entry, prevTerm);
            prevTerm = entry.Term;
            prevIndex = entry.Index;
            if (entry.Type == EntryType.Configuration && server.IsLeader && entry.Term == server.Core.Term) CheckChange(server, entry);
        }
    }

    /// <summary>
    /// Checks log matching: an index and term identify one entry with one predecessor, so logs that agree there agree on all earlier
    /// entries.
    /// </summary>
    private void OnAppend(SimServer server, LogEntry entry, ulong prevTerm)
    {
        if (_entries.TryAdd((entry.Index, entry.Term), (entry, prevTerm))) return;
        (LogEntry known, ulong knownPrev) = _entries[(entry.Index, entry.Term)];
        if (known.Type != entry.Type || !known.Data.Span.SequenceEqual(entry.Data.Span))
        {
            throw new InvariantException($"{server.Id} appends another entry {entry.Index} of term {entry.Term}");
        }

        if (knownPrev != prevTerm)
        {
            throw new InvariantException($"{server.Id} appends entry {entry.Index} of term {entry.Term} after term {prevTerm}, not {knownPrev}");
        }
    }

    /// <summary>
    /// Checks that configuration changes happen one at a time, affect at most one voter, and wait for a commit in the leader's own term.
    /// </summary>
    private void CheckChange(SimServer server, LogEntry entry)
    {
        ServerRecord before = server.Record;
        if (before.Latest.Index > before.CommitIndex)
        {
            throw new InvariantException($"{server.Id} changes the configuration at {entry.Index}, the one of {before.Latest.Index} is not committed");
        }

        if (!cluster.Ledger.HasCommitOf(entry.Term))
        {
            throw new InvariantException($"{server.Id} changes the configuration before it committed anything in term {entry.Term}");
        }

        ConfigurationCodec.TryDecode(entry, out ClusterConfiguration next);
        HashSet<string> voters = [.. before.Latest.Configuration.Servers.Where(s => s.Suffrage == Suffrage.Voter).Select(s => s.Id)];
        voters.SymmetricExceptWith(next.Servers.Where(s => s.Suffrage == Suffrage.Voter).Select(s => s.Id));
        if (voters.Count > 1) throw new InvariantException($"{server.Id} changes {voters.Count} voters at once");
    }

    private void CheckReply(SimServer server, SimCall call, RaftResponse response)
    {
        switch (response)
        {
            case VoteResponse { Granted: true }:
                CheckTerm(server, response.Term);
                VoteRequest vote = (VoteRequest)call.Request;
                CheckVote(server, vote.Term, vote.Candidate);
                break;
            case AppendResponse { Success: true }:
                CheckTerm(server, response.Term);
                AppendRequest append = (AppendRequest)call.Request;
                if (!append.Heartbeat) CheckStored(server, append, call.Delivered as AppendRequest);
                break;
            case InstallSnapshotResponse { Success: true }:
                CheckTerm(server, response.Term);
                break;
            case TimeoutNowResponse { IsDeclined: false } when server.IsStopping && !server.IsLeader:
                throw new InvariantException($"{server.Id} accepts a leadership transfer although it is stopping");
        }
    }

    /// <summary>Checks that the target of a leadership transfer is a voter and has all of the leader's entries.</summary>
    private void CheckHandOver(SimServer server, string targetId)
    {
        if (!server.Core.Latest.Configuration.IsVoter(targetId)) throw new InvariantException($"{server.Id} hands over to {targetId}, not a voter");
        // An older peer or a wiped server may have acknowledged the entries in the target's name.
        if (cluster.Shape is { HasOlderPeers: true } or { WipesDisks: true, ReusesAddresses: true }) return;
        ulong term = server.Core.LastTerm;
        SimServer target = cluster.Find(targetId)!;
        if (!target.Disk.HeldOnce(server.Core.LastIndex, term) && server.Core.LastIndex > target.Record.LostIndex)
        {
            throw new InvariantException($"{server.Id} hands over to {targetId}, which lacks entry {server.Core.LastIndex} of term {term}");
        }
    }

    private static void CheckStored(SimServer server, AppendRequest request, AppendRequest? delivered)
    {
        ulong term = delivered?.Entries is { Count: > 0 } entries ? entries[^1].Term : request.PrevTerm;
        if (request.LastIndex == 0 || request.LastIndex <= server.Core.CommitIndex || server.Disk.HeldOnce(request.LastIndex, term)) return;
        throw new InvariantException($"{server.Id} says that it stored entry {request.LastIndex} of term {term}, which never was on its disk");
    }

    /// <summary>Checks that a server votes for one candidate per term, even across crashes, and only after the vote is durable.</summary>
    private void CheckVote(SimServer server, ulong term, string candidate)
    {
        HardState durable = server.Disk.HardState;
        if (durable.Term == term && (durable.VoteTerm != term || durable.VotedFor != candidate))
        {
            throw new InvariantException($"{server.Id} votes for {candidate} in term {term}, on its disk is {durable}");
        }

        if (!_votes.TryAdd((server.Id, term), candidate) && _votes[(server.Id, term)] != candidate)
        {
            throw new InvariantException($"{server.Id} votes for {candidate} and {_votes[(server.Id, term)]} in term {term}");
        }
    }

    /// <summary>Checks that the term is durable before a server makes any promise in it. A rejection promises nothing.</summary>
    private static void CheckTerm(SimServer server, ulong term)
    {
        if (server.Disk.HardState.Term < term)
        {
            throw new InvariantException($"{server.Id} speaks in term {term}, on its disk is {server.Disk.HardState.Term}");
        }
    }
}
