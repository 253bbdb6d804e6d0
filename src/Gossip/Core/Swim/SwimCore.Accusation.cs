using Consul.Fast.Gossip.Core.Broadcasts;
using Consul.Fast.Gossip.Core.Members;
using Consul.Fast.Gossip.Core.Messages;

namespace Consul.Fast.Gossip.Core.Swim;

internal sealed partial class SwimCore
{
    /// <summary>Handles a suspect message, from this or another node, about a node that failed a probe.</summary>
    public void OnSuspect(in Suspect suspect)
    {
        int slot = _members.Find(suspect.Node.Span);
        if (slot == MemberSlot.None) return;
        ref MemberSlot member = ref _members[slot];
        if (!member.IsListed || suspect.Incarnation < member.Incarnation) return;
        if (member.Suspicion != MemberSlot.None)
        {
            Confirm(ref member, slot, suspect);
            return;
        }

        // This node still acks challenges after it has left, so it repeats its departure for a sender that missed it.
        if (slot == SelfSlot && member is { IsDeadOrLeft: true, Broadcast: MemberSlot.None })
            _outbox.Announce(BroadcastKind.Dead, slot, suspect.Incarnation, _context.Name);
        if (member.State != NodeState.Alive) return;
        if (slot == SelfSlot)
        {
            Refute(suspect.Incarnation, suspect.From);
            return;
        }

        _context.Output.Record(GossipMetric.SuspectApplied);
        _outbox.Announce(BroadcastKind.Suspect, slot, suspect.Incarnation, GetName(suspect.From));
        member.Incarnation = suspect.Incarnation;
        member.State = NodeState.Suspect;
        member.Since = _context.Now;
        StartSuspicion(ref member, slot, suspect.From);
        GrantClaim(slot);
    }

    /// <summary>Handles a dead message, which declares a node dead or announces a graceful leave.</summary>
    public void OnDead(in Dead dead)
    {
        if (IsVoluntary(dead)) ApplyDead(dead);
        else Verify(dead);
    }

    /// <summary>Challenges a suspect, or declares it dead once its deadline has passed without a refutation or an ack.</summary>
    public void OnSuspicionTimer(int handle)
    {
        Suspicion suspicion = _suspicions[handle];
        if (_context.Now < suspicion.Deadline)
        {
            Challenge(suspicion);
            suspicion.Timer = _context.Timers.Add(suspicion.NextDue, TimerKind.Suspicion, handle);
            return;
        }

        suspicion.Timer = TimerHeap.None;
        ref MemberSlot member = ref _members[suspicion.Slot];
        NodeIdentity identity = member.Identity;
        bool isOwn = suspicion.DeclaredBy is null;
        if (isOwn) _context.Warn(WarningKind.DeclaredFailed, identity.Name, identity.Address);
        if (isOwn && suspicion.LacksConfirmations) _context.Output.Record(GossipMetric.DegradedTimeout);
        // A node that no other node has heard may be cut off itself. It spreads only the suspicion, because memberlist would accept its
        // dead message without a challenge.
        bool isCutOff = isOwn && _context.Swim.ChallengeSuspects && _lastHeardAt < member.Since;
        Dead dead = new(member.Incarnation, identity.Name, suspicion.DeclaredBy ?? _context.Name);
        ApplyDead(dead, isCutOff ? BroadcastKind.Suspect : BroadcastKind.Dead);
    }

    private static bool IsVoluntary(in Dead dead) => dead.From.Span.SequenceEqual(dead.Node.Span);

    private void ApplyDead(in Dead dead, BroadcastKind broadcast = BroadcastKind.Dead)
    {
        int slot = _members.Find(dead.Node.Span);
        if (slot == MemberSlot.None) return;
        ref MemberSlot member = ref _members[slot];
        if (!member.IsListed || dead.Incarnation < member.Incarnation) return;
        EndSuspicion(ref member);
        if (member.IsDeadOrLeft) return;
        if (slot == SelfSlot && !_isLeaving)
        {
            Refute(dead.Incarnation, dead.From);
            return;
        }

        _context.Output.Record(GossipMetric.DeadApplied);
        bool isVoluntary = IsVoluntary(dead);
        byte[] from = isVoluntary ? member.Identity.Name : GetName(dead.From);
        NoticeKind notice = slot == SelfSlot ? NoticeKind.Departure : NoticeKind.None;
        _outbox.Announce(broadcast, slot, dead.Incarnation, from, new Notice(notice));
        member.Incarnation = dead.Incarnation;
        member.State = isVoluntary ? NodeState.Left : NodeState.Dead;
        member.Since = _context.Now;
        _upper.OnLeave(slot);
        GrantClaim(slot);
    }

    /// <summary>Applies an unresponsive node's pending claim to a new address, if there is one.</summary>
    private void GrantClaim(int slot)
    {
        if (!_claims.TryTake(_members[slot].Identity.Name, _context.Now, out Alive claim)) return;
        // Keep the suspect broadcast alongside the alive message, because other nodes accept the move only if they also suspect the old
        // address.
        if (_members[slot].State == NodeState.Suspect) _outbox.Detach(slot);
        OnAlive(claim);
    }

    private void Confirm(ref MemberSlot member, int slot, in Suspect suspect)
    {
        Suspicion suspicion = _suspicions[member.Suspicion];
        if (!suspicion.Confirm(NodeIdentity.ComputeHash(suspect.From.Span))) return;
        _context.Timers.Move(suspicion.Timer, suspicion.NextDue);
        _outbox.Announce(BroadcastKind.Suspect, slot, suspect.Incarnation, GetName(suspect.From));
    }

    private void StartSuspicion(ref MemberSlot member, int slot, ReadOnlyMemory<byte> accuser)
    {
        int nodes = _members.ListCount;
        int expected = _context.Swim.SuspicionMult - 2;
        // With too few nodes to confirm, waiting for confirmations would only add delay. This node and the suspect cannot confirm.
        if (nodes - 2 < expected) expected = 0;
        TimeSpan min = Formulas.SuspicionMin(_context.Swim.SuspicionMult, nodes, _context.Swim.ProbeInterval);
        TimeSpan max = min * _context.Swim.SuspicionMaxTimeoutMult;
        member.Suspicion = _suspicions.Rent();
        Suspicion suspicion = _suspicions[member.Suspicion];
        suspicion.Start(slot, NodeIdentity.ComputeHash(accuser.Span), Math.Max(0, expected), _context.Now, min, max);
        if (_context.Swim.ChallengeSuspects) suspicion.RequireChallenges(_context.Swim.ProbeTimeout, member.Identity.Hash);
        suspicion.Timer = _context.Timers.Add(suspicion.NextDue, TimerKind.Suspicion, member.Suspicion);
    }

    private void EndSuspicion(ref MemberSlot member)
    {
        if (member.Suspicion == MemberSlot.None) return;
        Suspicion suspicion = _suspicions[member.Suspicion];
        int timer = suspicion.Timer;
        _context.Timers.Remove(ref timer);
        suspicion.Timer = timer;
        if (suspicion.SeqNo is { } seqNo) _challenged.Remove(seqNo);
        _suspicions.Return(member.Suspicion);
        member.Suspicion = MemberSlot.None;
    }

    /// <summary>
    /// Returns the name as an array that is safe to retain, reusing the member's own array if the name belongs to a member.
    /// </summary>
    private byte[] GetName(ReadOnlyMemory<byte> name)
    {
        int slot = _members.Find(name.Span);
        return slot == MemberSlot.None ? name.ToArray() : _members[slot].Identity.Name;
    }
}
