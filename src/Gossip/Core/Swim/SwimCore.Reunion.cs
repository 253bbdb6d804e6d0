using Consul.Fast.Gossip.Core.Members;
using Consul.Fast.Gossip.Core.Messages;

namespace Consul.Fast.Gossip.Core.Swim;

// Runs extra push/pulls after a node restarts at a new address. Nodes that moved together learn only each other's old addresses, so their
// gossip to each other is lost, and they would be declared dead before the next periodic push/pull.
internal sealed partial class SwimCore
{
    /// <summary>The interval doubles each round, so the last round runs 15 probe intervals after the rejoin.</summary>
    private const int RejoinRounds = 4;

    /// <summary>In a small pool, all members but one may have moved; in a large pool, a single peer is enough.</summary>
    private const int RejoinPeersMax = 3;

    private bool _isReunited;
    private int _rejoinRound;

    /// <summary>Starts a push/pull with a few members, any of which may have moved.</summary>
    public void OnRejoinTick()
    {
        Span<int> picks = stackalloc int[Formulas.IsLarge(_members.ListCount) ? 1 : RejoinPeersMax];
        int count = PickRandom(picks, default(OnlyAlive));
        foreach (int slot in picks[..count])
        {
            NodeIdentity peer = _members[slot].Identity;
            OpenPushPull(peer.Address, peer.Name, isJoin: false);
        }

        if (++_rejoinRound < RejoinRounds) ScheduleRejoin();
    }

    /// <summary>
    /// Detects that a peer still has this node's previous address, refutes it and schedules extra push/pulls. Does so only once per run,
    /// because a second node with the same name and identity would keep refuting back.
    /// </summary>
    private void CheckOwnAddress(in PushNodeState node, GossipAddress address)
    {
        if (_isReunited || address == OwnAddress || !_context.IsMyName(node.Name)) return;
        if (!_context.Policy.IsSameNode(_members[SelfSlot].Identity.Meta, node.Meta)) return;
        _isReunited = true;
        if (!_isLeaving) Overrule(node.Incarnation);
        ScheduleRejoin();
    }

    private void ScheduleRejoin()
    {
        TimeSpan delay = Formulas.PushPullInterval(_context.Swim.ProbeInterval, _members.ListCount) * (1 << _rejoinRound);
        _context.Timers.Add(_context.Now + delay, TimerKind.Rejoin);
    }
}
