namespace Consul.Fast.Storage.Import.Core;

/// <summary>How far a Consul server's Raft data reaches. Positions rank as in an election, and then by the newer snapshot.</summary>
/// <param name="Term">The term of the last entry.</param>
/// <param name="Index">The index of the last entry.</param>
/// <param name="SnapshotIndex">The index of the latest snapshot, or 0.</param>
public readonly record struct ConsulPosition(ulong Term, ulong Index, ulong SnapshotIndex) : IComparable<ConsulPosition>
{
    public static bool operator <(ConsulPosition left, ConsulPosition right) => left.CompareTo(right) < 0;

    public static bool operator >(ConsulPosition left, ConsulPosition right) => left.CompareTo(right) > 0;

    public static bool operator <=(ConsulPosition left, ConsulPosition right) => left.CompareTo(right) <= 0;

    public static bool operator >=(ConsulPosition left, ConsulPosition right) => left.CompareTo(right) >= 0;

    public int CompareTo(ConsulPosition other) => (Term, Index, SnapshotIndex).CompareTo((other.Term, other.Index, other.SnapshotIndex));
}
