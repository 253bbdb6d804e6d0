using Consul.Fast.Consensus;

namespace Consul.Fast.Daemon.Tests.Server.Import;

/// <summary>A log entry of the model: a client's write, a list of voters, or neither.</summary>
internal sealed record ModelEntry(ulong Term, int? Write = null, string[]? Voters = null);

/// <summary>
/// A reference model of a Raft server, for both products. An election and the replication to one follower are single steps, so that a
/// short run leaves logs with uncommitted entries, deposed leaders and different configurations.
/// </summary>
internal sealed class ModelReplica(string id, IEnumerable<ModelEntry> log)
{
    private readonly Dictionary<string, int> _matches = [];

    public string Id => id;

    public List<ModelEntry> Log { get; private set; } = [.. log];

    public ulong Term { get; set; }

    public bool IsLeader { get; set; }

    /// <summary>The number of entries that this leader has committed.</summary>
    public int Committed { get; private set; }

    public (ulong Term, ulong Index) End => (Log.Count == 0 ? 0 : Log[^1].Term, (ulong)Log.Count);

    public string[] Voters => Log.FindLast(static entry => entry.Voters is not null)?.Voters ?? [];

    public ClusterConfiguration Configuration => CreateConfiguration(Voters);

    /// <summary>Raft changes one voter at a time, after the leader has committed an entry of its term.</summary>
    public bool MayChangeVoters => IsLeader && Committed > Log.FindLastIndex(static entry => entry.Voters is not null);

    public static ClusterConfiguration CreateConfiguration(IEnumerable<string> voters) =>
        new([.. voters.Select(static voter => new RaftServer(Suffrage.Voter, voter, $"{voter}:8300"))]);

    /// <returns>Whether this server has won.</returns>
    public bool Campaign(IEnumerable<ModelReplica> reachable)
    {
        if (!Voters.Contains(id)) return false;
        ModelReplica[] voters = [.. reachable.Where(other => Voters.Contains(other.Id))];
        Term = Math.Max(End.Term, voters.Append(this).Max(static voter => voter.Term)) + 1;
        foreach (ModelReplica voter in voters) (voter.Term, voter.IsLeader) = (Term, false);
        IsLeader = voters.Count(voter => voter.End.CompareTo(End) <= 0) + 1 > Voters.Length / 2;
        if (!IsLeader) return false;
        _matches.Clear();
        Committed = 0;
        Log.Add(new ModelEntry(Term));
        return true;
    }

    /// <summary>Sends the log to some followers, and returns the writes that are acknowledged as a result.</summary>
    public int[] Replicate(IEnumerable<ModelReplica> followers)
    {
        foreach (ModelReplica follower in followers)
        {
            if (follower.Term > Term) IsLeader = false;
            if (!IsLeader) return [];
            (follower.Term, follower.IsLeader, follower.Log) = (Term, false, [.. Log]);
            _matches[follower.Id] = Log.Count;
        }

        _matches[id] = Log.Count;
        int quorumEnd = Voters.Select(voter => _matches.GetValueOrDefault(voter)).OrderDescending().ElementAt(Voters.Length / 2);
        if (quorumEnd <= Committed) return [];
        int[] writes = [.. Log[Committed..quorumEnd].Select(static entry => entry.Write).OfType<int>()];
        Committed = quorumEnd;
        if (MayChangeVoters && !Voters.Contains(id)) IsLeader = false;
        return writes;
    }
}
