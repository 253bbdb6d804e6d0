using Consul.Fast.Gossip.Core.Messages;
using Consul.Fast.Gossip.Membership;

namespace Consul.Fast.Gossip.Core.Members;

/// <summary>
/// One known node. Limited to 48 bytes, because a process that simulates a pool of n nodes holds n squared slots. The failure detector and
/// the Serf layer remove a node at different times, and the slot lives until both have.
/// </summary>
internal struct MemberSlot
{
    public const int None = -1;

    /// <summary>Null for a free slot.</summary>
    public NodeIdentity Identity;

    /// <summary>The Lamport time of the node's last intent, or 0 if none has been seen.</summary>
    public ulong StatusLTime;

    /// <summary>When <see cref="State"/> last changed. For a failed or left member, this is when it failed or left.</summary>
    public TimeSpan Since;

    public uint Incarnation;

    /// <summary>The handle of the node's active suspicion.</summary>
    public int Suspicion;

    /// <summary>The handle of the node's coordinate.</summary>
    public int Coordinate;

    /// <summary>The next slot in the same hash bucket, or in the free list.</summary>
    public int Next;

    /// <summary>The handle of the queued broadcast about the node.</summary>
    public int Broadcast;

    /// <summary>The node's state in the failure detector. Valid only if <see cref="IsListed"/> is set.</summary>
    public NodeState State;

    /// <summary>The node's status in the Serf layer, or None if that layer does not know the node.</summary>
    public StatusByte Status;

    /// <summary>Whether the failure detector has a record of the node.</summary>
    public bool IsListed;

    public readonly bool IsDeadOrLeft => State is NodeState.Dead or NodeState.Left;
}

/// <summary><see cref="MemberStatus"/> in one byte.</summary>
internal enum StatusByte : byte
{
    None = MemberStatus.None,
    Alive = MemberStatus.Alive,
    Leaving = MemberStatus.Leaving,
    Left = MemberStatus.Left,
    Failed = MemberStatus.Failed,
}
