using Consul.Fast.Consensus;
using Consul.Fast.Consensus.Core;

namespace Consul.Fast.Simulation.Tests.Raft;

/// <summary>A server's state after its previous step, kept for the invariant checks.</summary>
internal sealed class ServerRecord
{
    public RaftRole Role { get; private set; }

    public ulong Term { get; private set; }

    public ulong CommitIndex { get; private set; }

    public ulong LastIndex { get; private set; }

    public ulong SnapshotIndex { get; private set; }

    public ulong SnapshotTerm { get; private set; }

    public ConfigurationPoint Latest { get; private set; } = ConfigurationPoint.None;

    /// <summary>The highest index that a stale read could have observed, across restarts.</summary>
    public ulong Shown { get; set; }

    /// <summary>The highest index that the server lost with a disk. A leader may still believe that the server has it.</summary>
    public ulong LostIndex { get; private set; }

    /// <summary>Records the state that the server recovered from disk on startup.</summary>
    public void OnStart(SimServer server) => Take(server.Core);

    /// <summary>Releases the server from what it has committed and served.</summary>
    public void OnDiskLost(ulong lastIndex) => (LostIndex, CommitIndex, Shown) = (Math.Max(LostIndex, lastIndex), 0, 0);

    public void Take(RaftCore core)
    {
        Role = core.Role;
        Term = core.Term;
        CommitIndex = core.CommitIndex;
        LastIndex = core.LastIndex;
        SnapshotIndex = core.SnapshotIndex;
        SnapshotTerm = core.SnapshotTerm;
        Latest = core.Latest;
    }
}

/// <summary>Thrown when an invariant is violated.</summary>
internal sealed class InvariantException(string message) : Exception(message);
