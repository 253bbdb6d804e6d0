using Consul.Fast.Gossip.Core.Members;
using Consul.Fast.Net;

namespace Consul.Fast.Gossip.Core.Broadcasts;

/// <summary>The message type of a queued broadcast.</summary>
internal enum BroadcastKind : byte
{
    Alive,
    Suspect,
    Dead,

    /// <summary>A Serf message, stored in encoded form.</summary>
    User,
}

/// <summary>The notification to raise when a broadcast reaches its retransmit limit or is invalidated.</summary>
internal enum NoticeKind : byte
{
    None,
    LeaveIntent,
    Departure,
    Update,
    ForcedLeave,
}

/// <param name="Argument">Distinguishes multiple waits of the same kind.</param>
internal readonly record struct Notice(NoticeKind Kind, int Argument = 0);

/// <summary>A queued message, pooled by <see cref="BroadcastPool"/>. A membership message is re-encoded for each packet.</summary>
internal sealed class Broadcast
{
    public BroadcastKind Kind;

    /// <summary>The notification to raise when the broadcast finishes.</summary>
    public Notice Notice;

    /// <summary>The owning queue, to which the broadcast returns after each transmission.</summary>
    public BroadcastQueue Queue = null!;

    /// <summary>The subject of a membership message, as of when it was queued. Null for a Serf message.</summary>
    public NodeIdentity? Subject;

    /// <summary>The member slot that references this broadcast, so that a newer message can invalidate it. None once detached.</summary>
    public int Slot;

    public uint Incarnation;

    /// <summary>The sender of a suspect or dead message.</summary>
    public byte[] From = [];

    /// <summary>The Serf type byte and body.</summary>
    public byte[] Bytes = [];

    /// <summary>Whether this is a refutation by the local node, which is sent before all other broadcasts.</summary>
    public bool IsUrgent;

    /// <summary>The encoded size, including the type byte.</summary>
    public int Size;

    /// <summary>The number of transmissions so far.</summary>
    public int Transmits;

    /// <summary>Increases with each queued broadcast. Among broadcasts of equal size, the newest is sent first.</summary>
    public long Id;

    /// <summary>The index in the pool.</summary>
    public int Handle;

    /// <summary>The next entry in the pool's free list.</summary>
    public int NextFree;

    /// <summary>Whether the broadcast is in the pool's free list.</summary>
    public bool IsFree;
}

/// <summary>The pool of one core's broadcasts, addressed by index. Free broadcasts are reused before new ones are allocated.</summary>
internal sealed class BroadcastPool
{
    private Broadcast[] _all = [];
    private int _used;
    private int _free = MemberSlot.None;

    public Broadcast this[int handle] => _all[handle];

    public Broadcast Rent()
    {
        if (_free != MemberSlot.None)
        {
            Broadcast reused = _all[_free];
            _free = reused.NextFree;
            reused.IsFree = false;
            return reused;
        }

        if (_used == _all.Length) Array.Resize(ref _all, Math.Max(8, _used * 2));
        Broadcast made = new() { Handle = _used, Slot = MemberSlot.None };
        _all[_used++] = made;
        return made;
    }

    public void Return(Broadcast broadcast)
    {
        // Two later messages would share the broadcast, and one would be sent with the other's contents.
        Invariant.Check(!broadcast.IsFree, $"gossip broadcast {(uint)broadcast.Handle} freed twice");
        broadcast.IsFree = true;
        broadcast.Notice = default;
        broadcast.Subject = null;
        broadcast.Slot = MemberSlot.None;
        broadcast.From = [];
        broadcast.Bytes = [];
        broadcast.IsUrgent = false;
        broadcast.Transmits = 0;
        broadcast.NextFree = _free;
        _free = broadcast.Handle;
    }
}
