namespace Consul.Fast.Consensus.Core;

/// <summary>Decides how much of the log a snapshot replaces.</summary>
internal sealed partial class RaftCore
{
    /// <summary>The log may grow by this much for a peer that catches up, or by the snapshot's size if that is larger.</summary>
    private const long CatchUpBytes = 256 << 20;

    /// <summary>No entries are retained for a peer that has been silent for this long.</summary>
    private static readonly TimeSpan CatchUpSilenceMax = TimeSpan.FromSeconds(30);

    /// <summary>The total size of the entries that this server has appended as the leader.</summary>
    private long _appendedBytes;

    /// <summary>
    /// Returns the oldest entry to retain after a new snapshot. A peer that is catching up from an earlier snapshot needs the entries after
    /// that snapshot. Without them it would need the new snapshot, and might never catch up.
    /// </summary>
    public ulong GetFirstRetained(TimeSpan now, ulong snapshotIndex, long snapshotBytes, ulong trailingLogs)
    {
        if (LastIndex <= trailingLogs) return FirstIndex;
        ulong first = Math.Min(snapshotIndex, LastIndex - trailingLogs) + 1;
        foreach (Peer peer in _peers)
        {
            if (peer.CatchUp is not { } start || now - peer.LastContact > CatchUpSilenceMax) continue;
            if (_appendedBytes - start.AppendedBytes > Math.Max(CatchUpBytes, snapshotBytes)) continue;
            // The peer's last entry is retained too, because the next request carries its term.
            ulong last = Math.Max(start.Index, peer.MatchIndex);
            if (last + 1 >= FirstIndex) first = Math.Min(first, last);
        }

        return Math.Max(first, FirstIndex);
    }

    /// <summary>Gets the term of an entry in the log, or of the last entry in the snapshot that the peer received.</summary>
    private bool TryGetPreviousTerm(Peer peer, ulong index, out ulong term)
    {
        if (peer.CatchUp is not { } start || start.Index != index) return _log.TryTermAt(index, out term);
        term = start.Term;
        return true;
    }
}
