using Consul.Fast.Gossip.Core.Members;
using Consul.Fast.Gossip.Core.Messages;
using Consul.Fast.Gossip.Core.Swim;

namespace Consul.Fast.Gossip.Core.Serf;

internal sealed partial class SerfCore
{
    /// <summary>Members to erase once they have had time to refute.</summary>
    private readonly List<PendingPrune> _prunes = [];

    /// <summary>How long a member may stay in the leaving status: several times the duration of a leave in a large pool.</summary>
    private static readonly TimeSpan s_leavingMax = TimeSpan.FromSeconds(60);

    private readonly List<LeavingMember> _leaving = [];

    /// <param name="raw">The message as received, which is rebroadcast if it is new.</param>
    public void OnJoinIntent(in JoinIntent intent, ReadOnlyMemory<byte> raw)
    {
        if (Apply(intent)) _outbox.Announce(_outbox.Intents, raw.ToArray());
    }

    /// <param name="raw">The message as received, which is rebroadcast if it is new.</param>
    public void OnLeaveIntent(in LeaveIntent intent, ReadOnlyMemory<byte> raw)
    {
        if (Apply(intent)) _outbox.Announce(_outbox.Intents, raw.ToArray());
    }

    /// <summary>Broadcasts a join intent with the given Lamport time.</summary>
    public void BroadcastJoin(ulong ltime)
    {
        JoinIntent intent = new(ltime, _context.Name);
        _clock.Witness(ltime);
        Apply(intent);
        _context.Scratch.ResetWrittenCount();
        _context.Codec.Encode(intent, _context.Scratch);
        _outbox.Announce(_outbox.Intents, _context.Scratch.WrittenSpan.ToArray());
    }

    /// <summary>Erases the members whose prune delay has elapsed, unless they turned out to be alive.</summary>
    public void OnPruneTimeout()
    {
        for (int i = _prunes.Count - 1; i >= 0; i--)
        {
            if (_prunes[i].At > _context.Now) continue;
            int slot = _members.Find(_prunes[i].Name);
            _prunes.RemoveAt(i);
            if (slot != MemberSlot.None && HasDeparted(_members[slot])) Erase(slot);
        }
    }

    /// <summary>
    /// Returns whether a member can be erased. The failure detector must also consider it gone: a node that is alive there but erased here
    /// would never reappear, because no further join would be reported for it.
    /// </summary>
    private static bool HasDeparted(in MemberSlot member) =>
        member.Status is StatusByte.Leaving or StatusByte.Left && (!member.IsListed || member.IsDeadOrLeft);

    /// <returns>True if the intent is new.</returns>
    private bool Apply(in JoinIntent intent)
    {
        _clock.Witness(intent.LTime);
        int slot = _members.Find(intent.Node.Span);
        if (slot == MemberSlot.None || _members[slot].Status == StatusByte.None)
        {
            return _intents.TryAdd(intent.Node.Span, new Intent(IsLeave: false, intent.LTime, _context.Now));
        }

        ref MemberSlot member = ref _members[slot];
        if (intent.LTime <= member.StatusLTime) return false;
        member.StatusLTime = intent.LTime;
        if (member.Status == StatusByte.Leaving)
        {
            member.Status = StatusByte.Alive;
            _context.Output.StatusChanged(View(slot));
        }

        return true;
    }

    /// <returns>True if the intent is new.</returns>
    private bool Apply(in LeaveIntent intent)
    {
        _clock.Witness(intent.LTime);
        int slot = _members.Find(intent.Node.Span);
        if (slot == MemberSlot.None || _members[slot].Status == StatusByte.None)
        {
            return _intents.TryAdd(intent.Node.Span, new Intent(IsLeave: true, intent.LTime, _context.Now));
        }

        ref MemberSlot member = ref _members[slot];
        if (intent.LTime <= member.StatusLTime) return false;
        if (slot == SwimCore.SelfSlot && State == PoolState.Alive)
        {
            BroadcastJoin(_clock.Time);
            return false;
        }

        // Update the time even if the status is unchanged. Otherwise, two late intents could be rebroadcast through the pool forever.
        member.StatusLTime = intent.LTime;
        if (member.Status == StatusByte.Alive)
        {
            BeginLeaving(ref member);
            _context.Output.StatusChanged(View(slot));
        }
        else if (member.Status == StatusByte.Failed)
        {
            RemoveFromLists(slot);
            member.Status = StatusByte.Left;
            _left.Add(slot);
            Notify(MemberChange.Leave, slot);
        }

        if (intent.Prune) Prune(slot);
        return true;
    }

    private void Prune(int slot)
    {
        if (slot == SwimCore.SelfSlot) return;
        if (_members[slot].Status != StatusByte.Leaving)
        {
            Erase(slot);
            return;
        }

        TimeSpan at = _context.Now + _context.Serf.BroadcastTimeout + _context.Serf.LeavePropagateDelay;
        _prunes.Add(new PendingPrune(_members[slot].Identity.Name, at));
        _context.Timers.Add(at, TimerKind.Prune);
    }

    /// <summary>
    /// Reverts members to alive if they are still alive a minute after their leave intent. Their refutation may have reached only other
    /// nodes, and is not repeated.
    /// </summary>
    private void RevertStaleLeaves()
    {
        for (int i = _leaving.Count - 1; i >= 0; i--)
        {
            LeavingMember leaving = _leaving[i];
            int slot = _members.Find(leaving.Name);
            bool isLeaving = slot != MemberSlot.None && slot != SwimCore.SelfSlot && _members[slot].Status == StatusByte.Leaving;
            bool isLate = _context.Now - leaving.Since >= s_leavingMax;
            bool stays = isLeaving && isLate && _members[slot] is { IsListed: true, State: NodeState.Alive };
            if (stays)
            {
                _members[slot].Status = StatusByte.Alive;
                _context.Output.StatusChanged(View(slot));
            }

            if (stays || !isLeaving) _leaving.RemoveAt(i);
        }
    }

    private readonly record struct LeavingMember(byte[] Name, TimeSpan Since);

    private readonly record struct PendingPrune(byte[] Name, TimeSpan At);
}
