using Consul.Fast.Gossip.Core.Members;
using Consul.Fast.Gossip.Core.Messages;

namespace Consul.Fast.Gossip.Core.Swim;

// Nodes that are cut off suspect healthy members, which cannot hear them and so cannot refute. Their verdicts arrive when the network
// heals. Each node therefore challenges a suspect before it considers the suspect dead: it pings the suspect directly, and an ack ends the
// suspicion. The challenges run within the suspicion timeout, so they do not delay the detection of a failure.
internal sealed partial class SwimCore
{
    /// <summary>
    /// Limits the challenges without an ack per challenge interval. Datagrams to dead hosts fill the socket's send buffer while the
    /// kernel tries to resolve their addresses, and thousands of hosts may fail together.
    /// </summary>
    private const int UnackedChallengesMax = 16;

    /// <summary>The slots of the challenged suspects, by sequence number.</summary>
    private readonly Dictionary<uint, int> _challenged = [];
    private int _unackedChallenges;
    private TimeSpan _unackedResetAt;

    /// <summary>When the last ack or nack arrived, which shows that another node could hear this node.</summary>
    private TimeSpan _lastHeardAt;

    /// <summary>Handles another node's claim that a member is dead or has left. The claim takes effect when the challenges fail.</summary>
    private void Verify(in Dead dead)
    {
        int slot = _members.Find(dead.Node.Span);
        if (!_context.Swim.ChallengeSuspects || slot is MemberSlot.None or SelfSlot)
        {
            ApplyDead(dead);
            return;
        }

        if (_members[slot].Suspicion == MemberSlot.None) OnSuspect(new Suspect(dead.Incarnation, dead.Node, dead.From));
        ref MemberSlot member = ref _members[slot];
        if (member.Suspicion == MemberSlot.None || dead.Incarnation < member.Incarnation) return;
        Suspicion suspicion = _suspicions[member.Suspicion];
        member.Incarnation = dead.Incarnation;
        suspicion.Expire(GetName(dead.From), _context.Now);
        _context.Timers.Move(suspicion.Timer, suspicion.NextDue);
    }

    private void Challenge(Suspicion suspicion)
    {
        if (_context.Now >= _unackedResetAt) (_unackedChallenges, _unackedResetAt) = (0, _context.Now + suspicion.ChallengeInterval);
        bool canSend = _unackedChallenges < UnackedChallengesMax;
        suspicion.CountChallenge(_context.Now, canSend);
        if (!canSend) return;
        _unackedChallenges++;
        uint seqNo = suspicion.SeqNo ??= ++_seqNo;
        _challenged[seqNo] = suspicion.Slot;
        ref MemberSlot member = ref _members[suspicion.Slot];
        Ping ping = PingTo(member.Identity, seqNo);
        SendPingToSuspect(member, ping);
        if (_tcpOnly.Contains(member.Identity.Name)) OpenStreamPing(member.Identity, ping, _context.Now + suspicion.ChallengeInterval);
    }

    private void OnChallengeAck(uint seqNo)
    {
        if (!_challenged.TryGetValue(seqNo, out int slot)) return;
        ref MemberSlot member = ref _members[slot];
        _unackedChallenges = Math.Max(0, _unackedChallenges - 1);
        EndSuspicion(ref member);
        _outbox.Cancel(slot);
        member.State = NodeState.Alive;
        member.Since = _context.Now;
    }
}
