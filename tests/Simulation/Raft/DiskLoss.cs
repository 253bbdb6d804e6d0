using Consul.Fast.Consensus;
using Consul.Fast.Net;

namespace Consul.Fast.Simulation.Tests.Raft;

/// <summary>
/// Simulates disks that are lost, or that return to an earlier copy. Raft assumes that this never happens, so a disk is replaced only if
/// other voters know everything that its server has promised. Every invariant must then still hold.
/// </summary>
internal sealed class DiskLoss(SimCluster cluster, SeededRandom random)
{
    private readonly List<DiskImage[]> _copies = [];

    /// <summary>Copies every disk, as a backup of running machines does.</summary>
    public void CopyAll() => _copies.Add([.. cluster.Servers.Select(static server => server.Disk.Copy())]);

    /// <summary>Empties the disk of a server that is down, or returns it to a copy. Does nothing if Raft could not tolerate that.</summary>
    public void TryReplace(SimServer server)
    {
        if (!IsTolerable(server)) return;
        // The newest copy from before the server's term makes it stand in that term again.
        DiskImage[]? copy = random.Below(4) switch
        {
            0 => null,
            1 when _copies.Count > 0 => _copies[(int)random.Below((ulong)_copies.Count)],
            _ => _copies.FindLast(images => images[server.Number].HardState.Term < server.Disk.HardState.Term),
        };
        server.ReplaceDisk(copy?[server.Number] ?? DiskImage.Empty);
    }

    /// <summary>
    /// Empties the disk of a server that is down, if one other server has its term and every committed entry. Does nothing while a running
    /// server could still count on what this one forgets: a candidate on its vote, or a deposed leader on its ignorance of the later term.
    /// </summary>
    public bool TryWipe(SimServer server)
    {
        ulong term = server.Disk.HardState.Term;
        bool hasSurvivor = cluster.Servers.Any(other =>
            other != server && other.Disk.HardState.Term >= term && cluster.Ledger.IsHeldBy(other.Disk));
        bool isCountedOn = cluster.Servers.Any(other =>
            other.IsUp && (other.Core.Role == RaftRole.Candidate || (other.IsLeader && other.Core.Term < term)));
        if (!hasSurvivor || isCountedOn) return false;
        server.Wipe();
        return true;
    }

    /// <summary>
    /// Returns true if the server's last entry is of its newest term, and a quorum without the server has that entry. Every election then
    /// needs a voter that has all entries which the server acknowledged, and that knows the result of every election in which it voted.
    /// </summary>
    private bool IsTolerable(SimServer server)
    {
        (ulong index, ulong term) = server.Disk.LastEntry;
        if (term != server.Disk.HardState.Term) return false;
        int holders = cluster.Servers.Take(cluster.Shape.Voters)
            .Count(other => other != server && other.Disk.HardState.Term >= term && other.Disk.Holds(index, term));
        return holders > cluster.Shape.Voters / 2;
    }
}
