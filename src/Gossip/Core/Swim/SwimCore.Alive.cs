using Consul.Fast.Gossip.Core.Broadcasts;
using Consul.Fast.Gossip.Core.Members;
using Consul.Fast.Gossip.Core.Messages;

namespace Consul.Fast.Gossip.Core.Swim;

internal sealed partial class SwimCore
{
    /// <summary>
    /// Handles an alive message from a packet, from a push/pull or, if <paramref name="isOwn"/> is set, from this node itself.
    /// </summary>
    public void OnAlive(in Alive alive, bool isOwn = false, Notice notice = default)
    {
        int slot = _members.Find(alive.Node.Span);
        bool isListed = slot != MemberSlot.None && _members[slot].IsListed;
        bool isSelf = isListed && slot == SelfSlot;
        if (isSelf && _isLeaving) return;
        if (isSelf && !isOwn) IsNameTaken = alive.Addr != OwnAddress;
        // Fast path for the most common case: a stale message that would change nothing.
        if (isListed && !isSelf && alive.Incarnation <= _members[slot].Incarnation && alive.Addr == _members[slot].Identity.Address) return;
        if (!IsSane(alive)) return;
        if (!isOwn && !_context.Policy.Admits(alive))
        {
            _context.Warn(WarningKind.AliveRejected, alive.Node, alive.Addr);
            return;
        }

        bool isMoved = false;
        if (!isListed)
        {
            if (!AllowsAddress(alive)) return;
            slot = Create(alive, slot);
        }
        else if (alive.Addr != _members[slot].Identity.Address && !TryMove(alive, slot, out isMoved))
        {
            return;
        }

        Apply(alive, slot, isOwn, isMoved, notice);
    }

    private static bool IsSane(in Alive alive) =>
        alive.Vsn is { IsPresent: true, PMin: > 0, PMax: > 0 } vsn && vsn.PMin <= vsn.PMax
        && alive.Meta.Length <= Alive.MetaMax && !alive.Addr.IsEmpty && alive.Node.Length > 0;

    private void Apply(in Alive alive, int slot, bool isOwn, bool isMoved, Notice notice)
    {
        ref MemberSlot member = ref _members[slot];
        bool isSelf = slot == SelfSlot;
        if (!isSelf && !isMoved && alive.Incarnation <= member.Incarnation) return;
        if (isSelf && alive.Incarnation < member.Incarnation) return;
        EndSuspicion(ref member);
        NodeIdentity before = member.Identity;
        bool wasAway = member.IsDeadOrLeft;
        if (isSelf && !isOwn)
        {
            // After a restart, peers may have this node's name with different tags at the same incarnation. That record must be refuted.
            bool same = alive.Incarnation == member.Incarnation && alive.Vsn == before.Vsn && alive.Meta.Span.SequenceEqual(before.Meta);
            if (!same) Refute(alive.Incarnation, ReadOnlyMemory<byte>.Empty);
            return;
        }

        _context.Output.Record(GossipMetric.AliveApplied);
        member.Identity = before.Updated(alive);
        member.Incarnation = alive.Incarnation;
        if (member.State != NodeState.Alive)
        {
            member.State = NodeState.Alive;
            member.Since = _context.Now;
        }

        _outbox.Announce(BroadcastKind.Alive, slot, alive.Incarnation, [], notice);
        if (wasAway) _upper.OnJoin(slot);
        else if (isMoved || !ReferenceEquals(before.Meta, member.Identity.Meta)) _upper.OnUpdate(slot);
    }

    /// <summary>
    /// Creates the record for a new node. It starts as dead with incarnation 0, so that any following message supersedes it.
    /// </summary>
    private int Create(in Alive alive, int slot)
    {
        if (slot == MemberSlot.None) slot = _members.Add(NodeIdentity.From(alive));
        ref MemberSlot member = ref _members[slot];
        member.Identity = member.Identity.Updated(alive);
        member.State = NodeState.Dead;
        member.Incarnation = 0;
        member.Since = _context.Now;
        _members.AddToProbeList(slot, _context.Random);
        PlanProbe();
        return slot;
    }

    /// <summary>
    /// Handles a known name at a new address. The move is allowed if the old node left or has been dead long enough. The same node may move
    /// as soon as its old address is unresponsive; until then, its claim is retained.
    /// </summary>
    private bool TryMove(in Alive alive, int slot, out bool isMoved)
    {
        isMoved = false;
        if (!AllowsAddress(alive)) return false;
        ref MemberSlot member = ref _members[slot];
        TimeSpan reclaim = _context.Swim.DeadNodeReclaimTime;
        bool canReclaim = reclaim > TimeSpan.Zero && _context.Now - member.Since > reclaim;
        bool isSameNode = slot != SelfSlot && _context.Policy.IsSameNode(member.Identity.Meta, alive.Meta);
        isMoved = member.State == NodeState.Left || (member.State == NodeState.Dead && canReclaim)
            || (member.State != NodeState.Alive && isSameNode);
        if (isMoved) return true;
        if (isSameNode) _claims.Keep(alive, _context.Now);
        _upper.OnConflict(slot, alive);
        return false;
    }

    private bool AllowsAddress(in Alive alive)
    {
        if (_context.Swim.Allows(alive.Addr)) return true;
        _context.Warn(WarningKind.AddressRejected, alive.Node, alive.Addr);
        return false;
    }

    /// <summary>Refutes a suspicion or incorrect data by broadcasting an alive message with a higher incarnation.</summary>
    private void Refute(uint accused, ReadOnlyMemory<byte> accuser)
    {
        _awareness.Apply(1);
        Overrule(accused);
        _context.Warn(WarningKind.Refuted, accuser);
    }

    /// <summary>Raises the local incarnation above the given incarnation, and broadcasts it.</summary>
    private void Overrule(uint incarnation)
    {
        _incarnation = Math.Max(Next(_incarnation), Next(incarnation));
        _members[SelfSlot].Incarnation = _incarnation;
        _outbox.Announce(BroadcastKind.Alive, SelfSlot, _incarnation, [], urgent: true);
    }
}
