using Consul.Fast.Gossip.Core.Members;
using Consul.Fast.Gossip.Core.Messages;

namespace Consul.Fast.Gossip.Core.Swim;

internal sealed partial class SwimCore
{
    /// <summary>Upper bound on the fan-out of a gossip round, regardless of configuration.</summary>
    private const int FanOutMax = 64;

    /// <summary>
    /// Runs a gossip round: sends the queued broadcasts to a few random nodes, including recently dead nodes, which may still be alive.
    /// </summary>
    public void OnGossipTick()
    {
        _context.Output.Record(GossipMetric.GossipRound);
        Span<int> picks = stackalloc int[Math.Min(FanOutMax, _context.Swim.GossipNodes)];
        int count = PickRandom(picks, new GossipTargetFilter(_context.Now, _context.Swim.GossipToTheDeadTime));
        foreach (int slot in picks[..count])
        {
            if (!_outbox.Take(0)) break;
            NodeIdentity target = _members[slot].Identity;
            Urgency urgency = _outbox.TookRefutation ? Urgency.Refutation : Urgency.Gossip;
            bool hasChecksum = target.Vsn.PMax >= ChecksumVersion;
            _context.Output.BeginPacket(new PacketHead(target.Address, target.Name, urgency, hasChecksum));
            EndPacket(hasPiggyback: true);
        }

        _outbox.OnGossipDone();
    }

    private readonly struct GossipTargetFilter(TimeSpan now, TimeSpan deadFor) : INodeFilter
    {
        public bool Accepts(in MemberSlot member) => member.State switch
        {
            NodeState.Alive or NodeState.Suspect => true,
            NodeState.Dead => now - member.Since <= deadFor,
            _ => false,
        };
    }
}
